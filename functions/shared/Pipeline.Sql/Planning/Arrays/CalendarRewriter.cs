using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>
/// Makes the times of other calendars work as timestamps do. They are strings that sort as times: <c>2050-02-30 12:00:00</c>.
/// So what they are compared with is written in that form, and functions for their parts become substrings.
/// </summary>
internal sealed partial class CalendarRewriter(TreeEditor editor)
{
    private const string Midnight = " 00:00:00";

    private static readonly string[] s_pickers = ["min", "max", "any_value", "first", "last", "arg_min", "arg_max", "lag", "lead"];

    // Where each part stands in the string, from 1.
    private static readonly (string Part, char Specifier, int Start, int Length)[] s_parts =
    [
        ("year", 'Y', 1, 4), ("month", 'm', 6, 2), ("day", 'd', 9, 2),
        ("hour", 'H', 12, 2), ("minute", 'M', 15, 2), ("second", 'S', 18, 2),
    ];

    private readonly Dictionary<JsonObject, CalendarValue> _times = [];

    /// <summary>Rewrites the query.</summary>
    /// <exception cref="SqlException">A time is compared with a string that is no date.</exception>
    public void Rewrite(ArrayBinder binder)
    {
        var columns = binder.References.SelectMany(array => array.Columns).Where(column => column.IsCalendarText).ToList();
        if (columns.Count == 0) return;
        foreach (var (node, column) in binder.Bound.Where(bound => bound.Value.IsCalendarText))
            _times[node] = new CalendarValue(IsCanonical: true, column.HasOtherDates);
        var named = columns.DistinctBy(column => column.Name, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(column => column.Name, column => column.HasOtherDates, StringComparer.OrdinalIgnoreCase);
        var nodes = editor.Query.Everything().Reverse().ToList();
        // An alias passes a time on to the enclosing query, and that to the next.
        for (var known = -1; known < _times.Count + named.Count;)
        {
            known = _times.Count + named.Count;
            foreach (var node in binder.Indirect.Where(node => !_times.ContainsKey(node)
                && named.ContainsKey(node.Texts("column_names")[^1])))
                _times[node] = new CalendarValue(IsCanonical: false, named[node.Texts("column_names")[^1]]);
            foreach (var node in nodes.Where(node => !_times.ContainsKey(node))) FindTime(node);
            foreach (var (node, time) in _times.Where(one => one.Key.Text("alias") != ""))
                named.TryAdd(node.Text("alias"), time.HasOtherDates);
        }

        foreach (var node in nodes) RewriteNode(node);
    }

    private static List<JsonObject> OperandsOf(JsonObject node) => node.Text("class") switch
    {
        "COMPARISON" => [node.Object("left")!, node.Object("right")!],
        "BETWEEN" => [node.Object("input")!, node.Object("lower")!, node.Object("upper")!],
        "OPERATOR" when node.Type() is "COMPARE_IN" or "COMPARE_NOT_IN" => [.. node.Objects("children")],
        _ => [],
    };

    private static string? UnitOf(JsonObject argument) => argument.ConstantText()?.ToLowerInvariant().TrimEnd('s');

    private static string Substring(string time, int start, int length) =>
        $"substr({time}, {SqlText.Number(start)}, {SqlText.Number(length)})";

    private static string? PartOf(string? part, string time)
    {
        if (part == "quarter") return $"(CAST({Substring(time, 6, 2)} AS BIGINT) + 2) // 3";
        return Array.Find(s_parts, one => one.Part == (part == "dayofmonth" ? "day" : part)) is { Length: > 0 } found
            ? $"CAST({Substring(time, found.Start, found.Length)} AS BIGINT)" : null;
    }

    private static string? Truncate(string? unit, string time)
    {
        const string Earliest = "0000-01-01" + Midnight;
        if (Array.Find(s_parts, one => one.Part == unit) is not { Length: > 0 } part) return null;
        var length = part.Start + part.Length - 1;
        return $"{Substring(time, 1, length)} || {SqlText.Literal(Earliest[length..])}";
    }

    private static string? Format(string? format, string time)
    {
        var pieces = Specifier().Split(format ?? "").Where(piece => piece.Length > 0).Select(piece => piece switch
        {
            ['%', var letter] when Array.Find(s_parts, one => one.Specifier == letter) is { Length: > 0 } part =>
                Substring(time, part.Start, part.Length),
            ['%', ..] => null,
            _ => SqlText.Literal(piece),
        }).ToList();
        return pieces.Count == 0 || pieces.Contains(null) ? null : string.Join(" || ", pieces);
    }

    private static string? Canonical(string written)
    {
        if (Time().Match(written.Trim()) is not { Success: true } match) return null;
        var fraction = $".{match.Groups["fraction"].Value}".TrimEnd('0').TrimEnd('.');
        return $"{Digits("year", 4)}-{Digits("month")}-{Digits("day")} {Digits("hour")}:{Digits("minute")}:{Digits("second")}{fraction}";

        string Digits(string group, int length = 2) => match.Groups[group].Value.PadLeft(length, '0');
    }

    // Finds whether an expression makes a time of another.
    private void FindTime(JsonObject node)
    {
        var (function, arguments) = (node.Text("function_name"), node.Objects("children").ToList());
        if (s_pickers.Contains(function) && arguments is [var picked, ..] && _times.TryGetValue(picked, out var same))
            _times[node] = same with { IsCanonical = false };
        else if (function is "date_trunc" or "datetrunc" && arguments is [_, var whole] && _times.TryGetValue(whole, out var truncated))
            _times[node] = truncated with { IsCanonical = true };
        else if (node.IsExpression("CAST") && _times.GetValueOrDefault(node.Object("child")!) is { HasOtherDates: true }
            && TypeOf(node) == "DATE")
            _times[node] = new CalendarValue(IsCanonical: false, HasOtherDates: true);
    }

    private void RewriteNode(JsonObject node)
    {
        if (OperandsOf(node) is var operands && operands.Exists(_times.ContainsKey))
        {
            var needsDate = node.Type() is "COMPARE_EQUAL" or "COMPARE_NOTEQUAL" or "COMPARE_IN" or "COMPARE_NOT_IN";
            foreach (var operand in operands) MakeComparable(operand, needsDate);
        }
        else if (ReplacementOf(node) is { } replacement)
        {
            editor.Replace(node, replacement);
        }
    }

    private string? ReplacementOf(JsonObject node)
    {
        if (node.IsExpression("CAST")) return _times.ContainsKey(node) ? Substring(TextOf(node.Object("child")!), 1, 10) : null;
        if (!node.IsExpression("FUNCTION")) return null;
        return (node.Text("function_name"), node.Objects("children").ToList()) switch
        {
            (var part, [var time]) when _times.ContainsKey(time) => PartOf(part, TextOf(time)),
            ("date_part" or "datepart", [var part, var time]) when _times.ContainsKey(time) => PartOf(UnitOf(part), TextOf(time)),
            ("date_trunc" or "datetrunc", [var unit, var time]) when _times.ContainsKey(time) => Truncate(UnitOf(unit), TextOf(time)),
            ("strftime", [var time, var format]) when _times.ContainsKey(time) => Format(format.ConstantText(), TextOf(time)),
            _ => null,
        };
    }

    private void MakeComparable(JsonObject operand, bool needsDate)
    {
        var type = operand.IsExpression("CAST") && !_times.ContainsKey(operand) ? TypeOf(operand) : null;
        var written = (type is "DATE" or "TIMESTAMP" ? operand.Object("child") : operand).ConstantText();
        if (written is null)
        {
            // A number is no date, and DuckDB says so.
            if (!operand.IsExpression("CONSTANT") && _times.GetValueOrDefault(operand) is not { IsCanonical: true })
                editor.Replace(operand, TextOf(operand));
        }
        else if (Canonical(written) is { } time)
        {
            editor.Replace(operand, SqlText.Literal(type == "DATE" ? time[..10] + Midnight : time));
        }
        else if (needsDate)
        {
            throw new SqlException(SqlErrorKind.Binding, "A time is compared with a string that is no date. Write it as '2050-02-30'.");
        }
    }

    // A time, a date, or a timestamp, in the form of a time.
    private string TextOf(JsonObject expression)
    {
        var sql = editor.Print(expression);
        if (_times.GetValueOrDefault(expression) is { IsCanonical: true }) return $"({sql})";
        return $"regexp_replace(replace(CAST({sql} AS VARCHAR), '+00', ''), '^(.{{10}})$', '\\1{Midnight}')";
    }

    private string TypeOf(JsonObject cast) => CastType().Match(editor.Print(cast)).Groups[1].Value.ToUpperInvariant();

    [GeneratedRegex("""
        ^(?<year>[0-9]{1,4}) - (?<month>[0-9]{1,2}) - (?<day>[0-9]{1,2})
        ([\ T] (?<hour>[0-9]{1,2}) : (?<minute>[0-9]{2}) (: (?<second>[0-9]{2}) (\.(?<fraction>[0-9]+))?)?)? (Z|\+00(:00)?)?$
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Time();

    [GeneratedRegex("(%.?)")]
    private static partial Regex Specifier();

    [GeneratedRegex(@" AS ""?(\w+)""?\)$")]
    private static partial Regex CastType();

    /// <summary>An expression that is a time of such a calendar.</summary>
    /// <param name="IsCanonical">Whether it is known to be a whole string. It may otherwise be a date, or a timestamp of that name.</param>
    /// <param name="HasOtherDates">Whether a cast to DATE would fail on some of its values.</param>
    private sealed record CalendarValue(bool IsCanonical, bool HasOtherDates);
}
