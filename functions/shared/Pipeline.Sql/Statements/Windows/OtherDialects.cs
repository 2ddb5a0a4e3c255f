using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>Recognises Flink SQL and Stream Analytics in a query that was rejected, and shows how to write the same here.</summary>
internal static partial class OtherDialects
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.NonBacktracking;
    private const string Name = """(?:[\w.]+|"[^"]*"|`[^`]*`|\[[^\]]*\])""";

    private const string Pattern = "MATCH_RECOGNIZE is not supported. For any pattern, write a KeyedProcessFunction in C#. "
        + "Or look back from the pattern's last event with OVER; for three "
        + "failures and then a success: SELECT k, {0} FROM events QUALIFY kind = 'ok' AND count(*) FILTER (kind = 'fail') "
        + "OVER (PARTITION BY k ORDER BY {0} ROWS BETWEEN 3 PRECEDING AND 1 PRECEDING) = 3";

    private static readonly (string Pattern, Func<Match, string, string> Advice)[] s_spellings =
    [
        ($@"\b(?<f>tumble|hop|cumulate|session)\s*\(\s*(?:data\s*=>\s*)?table\s+(?<table>{Name})(?:\s+partition\s+by\s+[^;]*?)?\s*,\s*"
            + $@"(?:timecol\s*=>\s*)?descriptor\s*\(\s*(?<time>{Name})\s*\)(?<rest>(?:[^()]|\([^()]*\))*)\)", (m, _) => TableFunction(m)),
        (@"\b(?:tumble|hop|session)_(?<edge>start|end|rowtime|proctime)\s*\(",
            (m, _) => $"Write window_{(Is(m, "edge", "start") ? "start" : "end")} instead of {m.Value.TrimEnd('(').Trim()}(…)"),
        (@"\b(?<f>tumbling|hopping|sliding|session)(?:window)?\s*\((?<rest>\s*(?:duration\s*\([^()]*\)|"
            + @"(?:day|hour|minute|second|millisecond|microsecond|dd?|hh|mi|n|ss?|ms|mcs)\s*,\s*\d)(?:[^()]|\([^()]*\))*)\)", Window),
        (@"\bsystem\s*\.\s*timestamp\b", (_, time) => $"Write window_end instead of System.Timestamp(), or {time} without a window"),
        ($@"\btimestamp\s+by\s+(?<time>{Name})",
            (m, _) => $"Remove TIMESTAMP BY, and set \"eventTime\": \"{m.Groups["time"].Value.Trim('"', '`', '[', ']')}\" in the spec"),
        (@"\bwatermark\s+for\b", (_, _) =>
            "Remove WATERMARK FOR, and set \"eventTime\" and \"watermark\": { \"delay\": \"5s\" } in the spec"),
        (@"\bfor\s+system_time\s+as\s+of\b", (_, time) =>
            "Remove FOR SYSTEM_TIME AS OF. A plain JOIN looks up a dataset in \"tables\". For the "
            + $"version at an event's time, write FROM events e ASOF LEFT JOIN rates r ON r.k = e.k AND e.{time} >= r.{time}"),
        (@"\bmatch_recognize\s*\(", (_, time) => Pattern.Replace("{0}", time, StringComparison.Ordinal)),
        (@"\bEventEnqueuedUtcTime\b", (m, _) => $"Write enqueued_time instead of {m.Value}"),
        (@"\bdate_format\s*\(", (_, time) =>
            $"DATE_FORMAT takes a constant pattern of common fields. Otherwise write strftime({time}, '%Y-%m-%d')"),
        (@"\bdatediff\s*\(\s*\w+\s*,\s*(?<a>\w+)\s*,\s*(?<b>\w+)\s*\)\s*between\b", (m, time) =>
            "Instead of DATEDIFF, bound a join's times: "
            + $"{m.Groups["b"].Value}.{time} BETWEEN {m.Groups["a"].Value}.{time} AND {m.Groups["a"].Value}.{time} + INTERVAL '5 minutes'"),
        (@"\blimit\s+duration\s*\(", (_, time) =>
            $"Instead of LIMIT DURATION, order by time: lag(v) OVER (PARTITION BY k ORDER BY {time})"),
        (@"\binsert\s+into\b|\binto\s+\S+\s+from\b", (_, _) => "Remove INTO: the query is one SELECT, and \"sinks\" lists its outputs"),
    ];

    private static readonly Lazy<Regex[]> s_patterns = new(() => [.. s_spellings.Select(s => new Regex(s.Pattern, Options))]);

    /// <summary>The error to report in place of another; null if the query has nothing from these dialects.</summary>
    /// <param name="sql">The query.</param>
    /// <param name="timeColumn">The stream's event time.</param>
    /// <param name="error">Why it was rejected.</param>
    public static SqlException? Explain(string sql, string timeColumn, SqlException error)
    {
        if (error.Kind == SqlErrorKind.TooLarge) return null;
        var inert = StringsAndComments().Matches(sql);
        var found = s_patterns.Value.SelectMany((pattern, i) => pattern.Matches(sql).Select(match => (Match: match, s_spellings[i].Advice)))
            .Where(f => !inert.Any(text => f.Match.Index >= text.Index && f.Match.Index < text.Index + text.Length))
            .OrderBy(f => f.Match.Index).Take(20).ToList();
        if (found.Count == 0) return null;
        var time = Identifier(found.Select(f => f.Match.Groups["time"]).FirstOrDefault(g => g.Success)?.Value ?? timeColumn);
        var advice = string.Join(". ", found.Select(f => f.Advice(f.Match, time)).Distinct());
        var before = sql.AsSpan(0, found[0].Match.Index);
        var position = new SqlPosition(before.Count('\n') + 1, before.Length - before.LastIndexOf('\n'));
        return new SqlException(error.Kind, $"The query uses Flink or Stream Analytics syntax. {advice}.", position, error);
    }

    private static string TableFunction(Match match)
    {
        var function = match.Groups["f"].Value.ToLowerInvariant();
        var lengths = string.Join(", ",
            match.Groups["rest"].Value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(argument => argument.Split("=>", StringSplitOptions.TrimEntries))
            .OrderBy(named =>
                named.Length == 1 ? 0 : named[0].ToUpperInvariant() switch { "SIZE" => 1, "OFFSET" or "`OFFSET`" => 2, _ => 0 })
            .Select(named => named[^1]));
        return $"Instead of TABLE({function.ToUpperInvariant()}(…)), write FROM {Identifier(match.Groups["table"].Value)} and group by "
            + $"{function}({Identifier(match.Groups["time"].Value)}, {lengths}) in place of window_start and window_end, "
            + "which you can still select";
    }

    // The unit comes first, once or for each length: HoppingWindow(minute, 10, 5), Hopping(Duration(hour, 1), Hop(minute, 5)).
    private static string Window(Match match, string time)
    {
        var (unit, lengths) = ("second", new List<string>());
        foreach (var word in Words().Matches(match.Groups["rest"].Value).Select(m => m.Value.ToLowerInvariant()))
        {
            if (char.IsAsciiLetter(word[0])) unit = Unit(word) ?? unit;
            else lengths.Add($"'{word} {unit}{(word == "1" ? "" : "s")}'");
        }

        var (function, arguments) = (match.Groups["f"].Value.ToLowerInvariant(), lengths) switch
        {
            ("hopping", [var size, var hop, .. var offset]) => ("hop", [hop, size, .. offset]),
            ("tumbling", _) => ("tumble", lengths),
            (var other, _) => (other == "hopping" ? "hop" : other, lengths.Take(1).ToList()),
        };
        return $"Instead of {match.Value[..match.Value.IndexOf('(', StringComparison.Ordinal)].Trim()}(…), group by "
            + $"{function}({time}, {string.Join(", ", arguments)}){(function == "session" ? ", which has no maximum duration" : "")}";
    }

    private static string? Unit(string word) => word switch
    {
        "day" or "dd" or "d" => "day",
        "hour" or "hh" => "hour",
        "minute" or "mi" or "n" => "minute",
        "second" or "ss" or "s" => "second",
        "millisecond" or "ms" => "millisecond",
        "microsecond" or "mcs" => "microsecond",
        _ => null,
    };

    private static string Identifier(string written) =>
        written.Trim('"', '`', '[', ']') is var name && name.All(c => char.IsLetterOrDigit(c) || c is '_' or '.')
            ? name
            : SqlText.Name(name);

    private static bool Is(Match match, string group, string word) =>
        match.Groups[group].Value.Equals(word, StringComparison.OrdinalIgnoreCase);

    [GeneratedRegex(@"-?\d+|[a-z]+", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Words();

    [GeneratedRegex("""'[^']*'|"[^"]*"|--[^\n]*|/\*[\s\S]*?\*/""", Options)]
    private static partial Regex StringsAndComments();
}
