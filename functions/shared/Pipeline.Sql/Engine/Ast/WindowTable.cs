using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>
/// A window in FROM: Flink's <c>TABLE(TUMBLE(TABLE t, DESCRIPTOR(time), size))</c>, or RisingWave's <c>TUMBLE(t, time, size)</c>. Both
/// count their windows from 1970.
/// </summary>
/// <param name="Function">tumble, hop or cumulate.</param>
/// <param name="Table">The table, as it is written.</param>
/// <param name="Time">Its time column, as it is written.</param>
/// <param name="Step">The slide or the step, in microseconds; the size for tumble.</param>
/// <param name="Size">The size, in microseconds.</param>
/// <param name="Offset">The offset, in microseconds.</param>
internal sealed partial record WindowTable(string Function, string Table, string Time, long Step, long Size, long Offset)
{
    private const long Second = 1_000_000;
    private const string Column = """(?:\w+|"[^"]+")(?:\s*\.\s*(?:\w+|"[^"]+"))*""";

    private static readonly Dictionary<string, long> s_units = new(StringComparer.OrdinalIgnoreCase)
    {
        ["millisecond"] = 1_000,
        ["second"] = Second,
        ["minute"] = 60 * Second,
        ["hour"] = 3_600 * Second,
        ["day"] = 86_400 * Second,
        ["week"] = 7 * 86_400 * Second,
    };

    public static bool IsFunction(string name) => name.ToUpperInvariant() is "TUMBLE" or "HOP" or "CUMULATE";

    /// <summary>Consumes one. If none comes next, it returns null, and leaves the tokens anywhere.</summary>
    public static WindowTable? Read(SqlTokens tokens)
    {
        var isWrapped = tokens.Accept("TABLE (");
        var function = tokens.Peek().ToLowerInvariant();
        if (!IsFunction(function) || tokens.Peek(1) != "(") return null;
        tokens.Skip();
        tokens.Skip();
        tokens.Accept("TABLE");
        var arguments = new List<string>();
        do
        {
            if (tokens.Peek() is "" or ")" or ",") return null;
            arguments.Add(tokens.Until("an argument", ",").Text);
        }
        while (tokens.Accept(","));
        if (!tokens.Accept(isWrapped ? ") )" : ")") || arguments is not [var table, var time, _, ..]) return null;

        var lengths = arguments.Skip(2).Select(Microseconds).ToList();
        if (function == "tumble") lengths.Insert(0, lengths[0]);
        if (lengths.Count == 2) lengths.Add(0);
        var column = TimeColumn().Match(time);
        return lengths is [> 0 and { } step, > 0 and { } size, { } offset] && column.Success
            ? new WindowTable(function, table, Unqualified(column.Groups["name"].Value, table), step, size, offset) : null;
    }

    /// <summary>The same windows as an item of GROUP BY.</summary>
    /// <param name="alias">The table's alias; null for none.</param>
    public string GroupItem(string? alias)
    {
        var period = Function == "cumulate" ? Size : Step;
        var offset = (((Offset - WindowCall.Origin) % period) + period) % period;
        List<string> arguments = [alias is null ? Time : $"{alias}.{Time}", Interval(Step)];
        if (Function != "tumble") arguments.Add(Interval(Size));
        if (offset != 0) arguments.Add(Interval(offset));
        return $"{Function}({string.Join(", ", arguments)})";
    }

    /// <summary>A subquery with each row once for each of its windows.</summary>
    public string Subquery()
    {
        var (step, size) = (Interval(Step), Interval(Size));
        var start = Function == "hop" ? Series($"{Floor($"{Time} - {size}", step)} + {step}", Time, step) : Floor(Time, size);
        var end = $"window_start + {size}";
        if (Function == "cumulate") end = Series($"{Floor(Time, step)} + {step}", end, step);
        return $"(SELECT *, {end} AS window_end FROM (SELECT *, {start} AS window_start FROM {Table}))";

        string Floor(string time, string length) => $"time_bucket({length}, {time}, TIMESTAMP '1970-01-01' + {Interval(Offset)})";
        static string Series(string first, string last, string step) => $"unnest(generate_series({first}, {last}, {step}))";
    }

    // Any other qualifier stays, for the binder to resolve or to report.
    private static string Unqualified(string time, string table)
    {
        var (column, tokens) = (new SqlTokens(time), new SqlTokens(table));
        if (column.Peek(1) != "." || !tokens.AtName) return time;
        var name = column.QualifiedName();
        return name.IsColumnOf(tokens.QualifiedName()) ? time[name.Parts[^1].Start..] : time;
    }

    private static string Interval(long microseconds) => microseconds % Second == 0
        ? $"INTERVAL '{SqlText.Number(microseconds / Second)} seconds'" : $"INTERVAL '{SqlText.Number(microseconds / 1_000)} milliseconds'";

    private static long? Microseconds(string interval) =>
        Length().Match(interval) is { Success: true } match && s_units.TryGetValue(match.Groups["unit"].Value, out var unit)
            ? long.Parse(match.Groups["count"].ValueSpan, CultureInfo.InvariantCulture) * unit : null;

    [GeneratedRegex(@"\A(?:interval\s*)?'?\s*(?<count>-?[0-9]{1,7})\s*'?\s*(?<unit>[a-z]+?)s?\s*'?\z", RegexOptions.IgnoreCase)]
    private static partial Regex Length();

    [GeneratedRegex($@"\A(?:descriptor\s*\(\s*(?<name>{Column})\s*\)|(?<name>{Column}))\z", RegexOptions.IgnoreCase)]
    private static partial Regex TimeColumn();
}
