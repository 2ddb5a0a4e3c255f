using System.Text;
using System.Text.RegularExpressions;
using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary>LIKE, SIMILAR TO and the functions of regular expressions.</summary>
internal static partial class PatternFunctions
{
    private static readonly SqlType s_texts = SqlType.ArrayOf(SqlType.Text);

    public static void AddTo(Overloads table)
    {
        table.Add("~~ ~~* !~~ !~~*(text, text, text?)", Like);
        table.Add("~ ~* !~ !~*(text, text)", call => Search(call, call.Name.EndsWith('*') ? "i" : ""), Traits.Differs);
        table.Add("regexp_like(text, text, text?)", call => Search(call, call.Constant(2, "")), Traits.Differs);
        table.Add("similar_to(text, text, text?)", SimilarTo);
        table.Add("substring(text, text)", call => FirstMatch(call, firstGroupOnly: true));
        table.Add("regexp_match(text, text, text?)", call => FirstMatch(call, firstGroupOnly: false));
        table.Add("regexp_matches(text, text, text?)", AllMatches, Traits.ReturnsSet);
        table.Add("regexp_substr(text, text)", call => Value.Text($"list_extract({Occurrences(call[0], Extractor(call, 2), 0)}, 1)"));
        table.Add("regexp_count(text, text)", call =>
            Value.Cast($"len({Occurrences(call[0], Repeated(Extractor(call, 2)), 0)})", SqlType.Int4));
        table.Add("regexp_replace(text, text, text, text?)", Replace, Traits.Differs);
        table.Add("regexp_split_to_array(text, text, text?)", Split, Traits.Differs);
        table.Add("regexp_split_to_table(text, text, text?)", Split, Traits.ReturnsSet);
    }

    // The default escape character is the backslash. DuckDB has none, and is much faster without one.
    private static Value Like(Call call)
    {
        var keyword = (call.Name[0] == '!' ? "NOT " : "") + (call.Name[^1] == '*' ? "ILIKE" : "LIKE");
        var escape = call.Constant(2, @"\");
        var isPlain = escape.Length == 0 || call[1].Constant?.Contains(escape, StringComparison.Ordinal) == false;
        if (isPlain) return Value.Bool($"({call[0]} {keyword} {call[1]})");
        if (escape is "%" or "_" || (call.Name[^1] == '*' && char.IsLetter(escape[0])))
            throw Errors.Unsupported($"ESCAPE '{escape}'", "Choose a character that is no wildcard or letter.");
        if (call.Count == 2) call.Context.Differs("In LIKE, a backslash escapes the next character");
        return Value.Bool($"({call[0]} {keyword} {call[1]} ESCAPE {SqlText.Literal(escape)})");
    }

    private static Value Search(Call call, string flags)
    {
        var pattern = call[1].IsConstant ? new RegexPattern(call.Constant(1, ""), flags).Sql : Computed(call[1], flags);
        return Value.Bool($"({(call.Name[0] == '!' ? "NOT " : "")}regexp_matches({call[0]}, {pattern}))");
    }

    // A pattern from a column cannot be translated, so it may only have the syntax that both engines share.
    private static string Computed(Value pattern, string flags) => Let(pattern, x => Errors.FailIf(
        $@"regexp_matches({x}, '\\[0-9A-Za-ce-z]|\[[:.=]|\(\?[^:]')",
        "A computed regular expression with classes or options is not supported. Use a constant.",
        $"{new RegexPattern("", flags).Sql} || {x}"));

    private static Value SimilarTo(Call call)
    {
        call.Context.Differs("In SIMILAR TO, % and _ are wildcards");
        var escape = call.Constant(2, @"\");
        var pattern = call.Constant(1, "");
        if (escape.Length > 1) throw Errors.Invalid("The escape string must be one character.");
        var regex = new StringBuilder();
        var isInClass = false;
        for (var i = 0; i < pattern.Length; i++)
        {
            var c = pattern[i];
            if (escape.Contains(c) && i + 1 < pattern.Length) regex.Append(pattern[++i] == '"' ? "" : $@"\{pattern[i]}");
            else if (c == '\\' || (!isInClass && c is '.' or '^' or '$')) regex.Append('\\').Append(c);
            else if (!isInClass && c is '%' or '_') regex.Append(c == '%' ? ".*" : ".");
            else regex.Append(c);
            if (c == '[' || (c == ']' && i > 0 && pattern[i - 1] is not (':' or '[' or '^'))) isInClass = c == '[';
        }

        return Value.Bool($"regexp_full_match({call[0]}, {new RegexPattern(regex.ToString(), "").Sql})");
    }

    private static RegexPattern Extractor(Call call, int flagsAt)
    {
        var pattern = new RegexPattern(call.Constant(1, "x"), call.Constant(flagsAt, ""));
        return pattern.FindsSameText ? pattern : throw Errors.Unsupported(
            $"{call.Name}() with a pattern that can match in several ways",
            "Start each alternative and each optional group with its own character, and do not mix greedy and lazy quantifiers.");
    }

    private static RegexPattern Repeated(RegexPattern pattern) => !pattern.MatchesEmpty ? pattern
        : throw Errors.Unsupported("Finding all matches of a pattern that can match an empty string", "Write + in place of *.");

    private static string Occurrences(Value text, RegexPattern pattern, int group) => $"regexp_extract_all({text}, {pattern.Sql}, {group})";

    private static IEnumerable<int> GroupsOf(RegexPattern pattern) => pattern.Groups == 0 ? [0] : Enumerable.Range(1, pattern.Groups);

    private static string GroupsAt(Value text, RegexPattern pattern, string match) =>
        $"[{string.Join(", ", GroupsOf(pattern).Select(group => $"list_extract({Occurrences(text, pattern, group)}, {match})"))}]";

    private static Value FirstMatch(Call call, bool firstGroupOnly)
    {
        var pattern = Extractor(call, 2);
        if (firstGroupOnly) return Value.Text($"list_extract({Occurrences(call[0], pattern, GroupsOf(pattern).First())}, 1)");
        return new Value(Let(call[0], x => $"CASE WHEN regexp_matches({x}, {pattern.Sql}) THEN {GroupsAt(x, pattern, "1")} END"), s_texts);
    }

    private static Value AllMatches(Call call)
    {
        var pattern = Extractor(call, 2);
        var lists = Let(call[0], x => $"list_zip({string.Join(", ", GroupsOf(pattern).Select(group => Occurrences(x, pattern, group)))})");
        if (pattern.IsGlobal) Repeated(pattern);
        else lists = $"list_slice({lists}, 1, 1)";
        return Map(Value.Text(lists), match =>
            new Value($"[{string.Join(", ", GroupsOf(pattern).Select((_, i) => $"struct_extract({match}, {i + 1})"))}]", s_texts));
    }

    private static Value Replace(Call call)
    {
        var pattern = Extractor(call, 3);
        var replacement = call[2].Constant is { } text ? SqlText.Literal(Backslash().Replace(text, Rewrite))
            : Let(call[2], x => Errors.FailIf($@"contains({x}, '\')", "A computed replacement with a backslash is not supported.", x.Sql));
        if (pattern.IsGlobal) Repeated(pattern);
        return Value.Text($"regexp_replace({call[0]}, {pattern.Sql}, {replacement}{(pattern.IsGlobal ? ", 'g'" : "")})");

        string Rewrite(Match escape) => escape.Value switch
        {
            @"\&" => @"\0",
            [_, >= '1' and <= '9' and var group] => group - '0' <= pattern.Groups ? escape.Value : "",
            _ => @"\\",
        };
    }

    private static Value Split(Call call)
    {
        if (call[1].Constant == "") return new Value($"string_split({call[0]}, '')", s_texts);
        var pattern = Repeated(Extractor(call, 2));
        // DuckDB would match ^ again after each separator.
        if (pattern.IsAnchored) throw Errors.Unsupported($"{call.Name}() with ^ in its pattern", "Use regexp_replace() first.");
        return new Value($"regexp_split_to_array({call[0]}, {pattern.Sql})", s_texts);
    }

    [GeneratedRegex(@"\\[1-9&\\]?")]
    private static partial Regex Backslash();
}
