namespace Pipeline.Sql;

/// <summary>What a statement says about its target's schedule and freshness target. What it does not mention stays as it is.</summary>
internal sealed record TimingClauses
{
    /// <summary>The new schedule.</summary>
    public ScheduleClause? Schedule { get; init; }

    /// <summary>The new freshness target, as it is written.</summary>
    public string? Freshness { get; init; }

    public bool DropsSchedule { get; init; }

    public bool DropsFreshness { get; init; }
}

/// <summary><c>SCHEDULE '0 6 * * *' AT TIME ZONE 'Europe/Berlin'</c>.</summary>
internal sealed record ScheduleClause(string Cron, string TimeZone)
{
    public const string DefaultTimeZone = "UTC";

    public string ToSql() =>
        $"SCHEDULE {SqlText.Literal(Cron)}{(TimeZone == DefaultTimeZone ? "" : $" AT TIME ZONE {SqlText.Literal(TimeZone)}")}";
}
