using System.Globalization;

namespace Pipeline.Sql;

/// <summary>Parses SCHEDULE and FRESHNESS. Their strings are checked later: SQL whose values were erased must still parse.</summary>
internal sealed class TimingParser(SqlTokens tokens)
{
    /// <summary>Consumes the clauses of a CREATE or a COPY INTO; null if there are none.</summary>
    public TimingClauses? Clauses()
    {
        TimingClauses? clauses = null;
        while (tokens.Peek() is "SCHEDULE" or "FRESHNESS") clauses = Set(clauses ?? new TimingClauses());
        return clauses;
    }

    /// <summary>Consumes the actions of an ALTER; null if it has others.</summary>
    /// <param name="isTable">Whether it is ALTER TABLE, where <c>DROP schedule</c> drops a column. UNSET works for both kinds.</param>
    public TimingClauses? Actions(bool isTable)
    {
        if (!IsAtAction(isTable)) return null;
        var clauses = new TimingClauses();
        do
        {
            if (!IsAtAction(isTable)) throw tokens.Unexpected("SET or UNSET, and SCHEDULE or FRESHNESS");
            var sets = tokens.At("SET");
            tokens.Skip();
            clauses = sets ? Set(clauses) : Unset(clauses);
        }
        while (tokens.Accept(","));
        return clauses;
    }

    private bool IsAtAction(bool isTable) =>
        tokens.Peek(1) is "SCHEDULE" or "FRESHNESS" && (tokens.Peek() is "SET" or "UNSET" || (tokens.At("DROP") && !isTable));

    private TimingClauses Set(TimingClauses clauses) => ReadSubject(clauses) == "SCHEDULE"
        ? clauses with { Schedule = Schedule() }
        : clauses with { Freshness = Text("a duration in single quotes, such as '2 hours'") };

    private TimingClauses Unset(TimingClauses clauses) =>
        ReadSubject(clauses) == "SCHEDULE" ? clauses with { DropsSchedule = true } : clauses with { DropsFreshness = true };

    private string ReadSubject(TimingClauses earlier)
    {
        var subject = tokens.Peek();
        var isRepeated = subject == "SCHEDULE"
            ? earlier.Schedule is not null || earlier.DropsSchedule
            : earlier.Freshness is not null || earlier.DropsFreshness;
        if (isRepeated) throw tokens.Error($"{subject} is given twice. Remove one.");
        tokens.Skip();
        return subject;
    }

    private ScheduleClause Schedule()
    {
        tokens.Accept("CRON");
        var cron = tokens.Accept("EVERY") ? Every() : Text("a cron expression such as '0 6 * * *', or EVERY 1 HOUR");
        var zone = tokens.Accept("AT TIME ZONE") ? Text("a time zone such as 'Europe/Berlin'") : ScheduleClause.DefaultTimeZone;
        return new ScheduleClause(cron, zone);
    }

    // Cron's steps start again each hour or day, so other intervals would be uneven.
    private string Every()
    {
        if (int.TryParse(tokens.Peek(), NumberStyles.None, CultureInfo.InvariantCulture, out var count)) tokens.Skip();
        else count = 1;
        var step = count == 1 ? "*" : $"*/{SqlText.Number(count)}";
        var cron = (tokens.Peek().TrimEnd('S'), count) switch
        {
            ("MINUTE", > 0 and < 60) when 60 % count == 0 => $"{step} * * * *",
            ("MINUTE", 60) => "0 * * * *",
            ("HOUR", > 0 and < 24) when 24 % count == 0 => $"0 {step} * * *",
            ("HOUR", 24) or ("DAY", 1) => "0 0 * * *",
            _ => throw tokens.Error("EVERY takes MINUTES that divide an hour, HOURS that divide a day, or 1 DAY. "
                + "For other times, write a cron expression, as in SCHEDULE '0 6 * * MON'."),
        };
        tokens.Skip();
        return cron;
    }

    private string Text(string what) => tokens.Peek().StartsWith('\'') ? tokens.Name(what) : throw tokens.Unexpected(what);
}
