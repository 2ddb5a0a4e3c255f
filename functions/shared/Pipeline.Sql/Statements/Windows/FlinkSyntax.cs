using System.Text;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>Translates the parts of Flink SQL that DuckDB has under another spelling. Lines keep their numbers.</summary>
internal sealed partial class FlinkSyntax
{
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;

    private static readonly Dictionary<string, string> s_dateFields = new()
    {
        ["yyyy"] = "%Y",
        ["yy"] = "%y",
        ["MMMM"] = "%B",
        ["MMM"] = "%b",
        ["MM"] = "%m",
        ["M"] = "%-m",
        ["dd"] = "%d",
        ["d"] = "%-d",
        ["DDD"] = "%j",
        ["EEEE"] = "%A",
        ["EEE"] = "%a",
        ["HH"] = "%H",
        ["H"] = "%-H",
        ["hh"] = "%I",
        ["h"] = "%-I",
        ["a"] = "%p",
        ["mm"] = "%M",
        ["m"] = "%-M",
        ["ss"] = "%S",
        ["s"] = "%-S",
        ["SSS"] = "%g",
        ["SSSSSS"] = "%f",
    };

    private readonly List<string> _tokens;
    private readonly HashSet<string> _processingTimes;
    private readonly Dictionary<int, string> _replaced = [];

    private FlinkSyntax(List<string> tokens)
    {
        _tokens = tokens;
        _processingTimes = Enumerable.Range(0, tokens.Count).Where(at => Is(at, "proctime", "(", ")"))
            .Select(at => NameAt(at + (Is(at + 3, "as") ? 4 : 3))).Append(StoredTable.Enqueued).Where(name => name != "")
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>The query in DuckDB's dialect, as far as it can be translated.</summary>
    public static string Translate(string sql, IReadOnlyList<TableSchema> references)
    {
        var spans = Tokenize(sql);
        var syntax = new FlinkSyntax(spans.ConvertAll(span => sql[span.Start..span.End]));
        for (var at = 0; at < spans.Count; at++) syntax.Translate(at, references);
        var (translated, copied) = (new StringBuilder(), 0);
        foreach (var (at, replacement) in syntax._replaced.OrderBy(token => token.Key))
        {
            translated.Append(sql, copied, spans[at].Start - copied).Append(replacement);
            copied = spans[at].End;
        }

        return WindowTables.Translate(translated.Append(sql, copied, sql.Length - copied).ToString());
    }

    // An identifier in backticks is one token.
    private static List<(int Start, int End)> Tokenize(string sql)
    {
        var spans = new List<(int Start, int End)>();
        foreach (var (start, end) in SqlTokens.Spans(sql))
        {
            if (spans is [.., var last] && start < last.End) continue;
            spans.Add((start, Backticks().Match(sql, start) is { Success: true } name ? start + name.Length : end));
        }

        return spans;
    }

    private void Translate(int at, IReadOnlyList<TableSchema> references)
    {
        if (_replaced.ContainsKey(at)) return;
        if (_tokens[at] is ['`', .. var name, '`'])
            _replaced[at] = SqlText.Name(name.Replace("``", "`", StringComparison.Ordinal));
        else if (Is(at, "proctime", "(", ")"))
            (_replaced[at], _replaced[at + 1], _replaced[at + 2]) = (StoredTable.Enqueued, "", "");
        else if (Is(at, "for", "system_time", "as", "of") && references.Any(table => table.Name.Equals(NameAt(at - 1), AnyCase)))
            RemoveLookupTime(at);
        else if (ArgumentsOf(at, "date_format") is [var comma, var end] && end == comma + 2 && DatePattern(comma + 1) is { } pattern)
            (_replaced[at], _replaced[comma + 1]) = ("strftime", pattern);
        else if (ArgumentsOf(at, "split_index") is [var first, var second, var last])
        {
            // The index starts at 0, and the result is null for a negative one or an empty string.
            (_replaced[at], _replaced[first]) = ("list_extract(string_split(nullif", ", ''),");
            (_replaced[second], _replaced[last]) = ("), 1 + nullif(greatest(", ", -1), -1))");
        }
    }

    // A join sees a reference table as it is when the event is processed. Its versions at other times are unknown.
    private void RemoveLookupTime(int at)
    {
        var end = at + (Is(at + 5, ".") || Is(at + 4, "proctime", "(", ")") ? 6 : 4);
        if (!Is(at + 4, "proctime", "(", ")") && !_processingTimes.Contains(NameAt(end))) return;
        foreach (var token in Enumerable.Range(at, end - at + 1)) _replaced[token] = new string(' ', _tokens[token].Length);
    }

    // The commas between the arguments of a call, and its closing parenthesis; null if no such call starts there.
    private List<int>? ArgumentsOf(int at, string function)
    {
        if (!Is(at, function, "(") || SqlFunctions.Find(function) is not null) return null;
        var (ends, depth) = (new List<int>(), 0);
        for (var i = at + 2; i < _tokens.Count; i++)
        {
            depth += _tokens[i] switch { "(" or "[" or "{" => 1, ")" or "]" or "}" => -1, _ => 0 };
            if (depth < 0) return [.. ends, i];
            if (depth == 0 && _tokens[i] == ",") ends.Add(i);
        }

        return null;
    }

    // A constant Java pattern as one of strftime; null if it has a field without an equivalent.
    private string? DatePattern(int at)
    {
        if (_tokens[at] is not ['\'', .. var literal, '\'']) return null;
        var parts = DateParts().Matches(Unescape(literal)).Select(part => part.Value switch
        {
            "''" => "'",
            ['\'', .. var text, '\''] => Unescape(text).Replace("%", "%%", StringComparison.Ordinal),
            "%" => "%%",
            var field => char.IsAsciiLetter(field[0]) ? s_dateFields.GetValueOrDefault(field) : field,
        }).ToList();
        return parts.Contains(null) ? null : SqlText.Literal(string.Concat(parts));

        static string Unescape(string text) => text.Replace("''", "'", StringComparison.Ordinal);
    }

    private bool Is(int at, params string[] words) => at + words.Length <= _tokens.Count
        && words.Index().All(word => _tokens[at + word.Index].Equals(word.Item, AnyCase));

    private string NameAt(int at) => _tokens.ElementAtOrDefault(at)?.Trim('`', '"') ?? "";

    [GeneratedRegex(@"\G`(?>[^`]+|``)+`")]
    private static partial Regex Backticks();

    [GeneratedRegex(@"''|'(?:[^']|'')*'|([A-Za-z])\1*|[\s\S]")]
    private static partial Regex DateParts();
}
