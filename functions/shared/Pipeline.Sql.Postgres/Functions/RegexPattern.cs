using System.Text;
using System.Text.RegularExpressions;

namespace Pipeline.Sql.Postgres;

/// <summary>
/// A regular expression of PostgreSQL as one of RE2, which DuckDB uses. Both engines agree on whether a string matches. But PostgreSQL
/// takes the longest match and RE2 the first that it tries: for <c>a|ab</c>, they find "ab" and "a". So a pattern may extract text only
/// if the next character decides each choice between groups or alternatives.
/// </summary>
internal sealed partial class RegexPattern
{
    private const int MaxGroups = 100;
    private const string Letters = @"\p{L}";
    private const string Spaces = @"\t-\r \x{1680}\x{2000}-\x{2006}\x{2008}-\x{200a}\x{2028}\x{2029}\x{205f}\x{3000}";

    private readonly string _pattern;
    private readonly StringBuilder _translated = new();
    private readonly List<string> _atoms = [];
    private readonly List<char?> _repeatedGroupStarts = [];
    private readonly HashSet<bool> _greediness = [];
    private readonly bool _ignoresCase;
    private bool _hasAmbiguousAlternatives;
    private int _at;

    public RegexPattern(string pattern, string flags)
    {
        var embedded = EmbeddedFlags().Match(pattern);
        _pattern = pattern[embedded.Length..];
        foreach (var flag in flags + embedded.Groups[1].Value)
        {
            if (flag is 'i' or 'c') _ignoresCase = flag == 'i';
            else if (flag == 'g') IsGlobal = true;
            else if (flag != 's') throw Unsupported($"The flag {flag}");
        }

        MatchesEmpty = Alternatives().MatchesEmpty;
        if (_at < _pattern.Length) throw Unbalanced();
    }

    /// <summary>The pattern as a string literal, with its flags.</summary>
    public string Sql => SqlText.Literal($"(?s{(_ignoresCase ? "i" : "")}){_translated}");

    public bool IsGlobal { get; }

    public bool MatchesEmpty { get; }

    public bool IsAnchored { get; private set; }

    public int Groups { get; private set; }

    /// <summary>Whether both engines find the same text for it and its groups.</summary>
    public bool FindsSameText => Trimming().IsMatch(_pattern)
        || (!_hasAmbiguousAlternatives && _greediness.Count < 2 && _repeatedGroupStarts.Distinct().All(IsUnique));

    private static SqlException Unsupported(string feature) =>
        Errors.Unsupported($"{feature} in a regular expression", "Use characters, classes, groups and quantifiers.");

    private static SqlException Unbalanced() => Errors.Invalid("The regular expression has an unbalanced parenthesis or bracket.");

    private Shape Alternatives()
    {
        SqlNesting.EnsureStack();
        List<Shape> branches = [Sequence()];
        while (Accept("|")) branches.Add(Sequence());
        if (branches is [var only]) return only;
        _greediness.Add(true);
        // In sorted order, a prefix of any other is a prefix of the next.
        var prefixes = branches.Select(branch => branch.Prefix.ToUpperInvariant()).Order(StringComparer.Ordinal).ToList();
        _hasAmbiguousAlternatives |= prefixes.Zip(prefixes.Skip(1)).Any(pair =>
            pair.Second.StartsWith(pair.First, StringComparison.Ordinal));
        return new Shape(branches.Exists(branch => branch.MatchesEmpty), "");
    }

    private Shape Sequence()
    {
        var matchesEmpty = true;
        var prefix = new StringBuilder();
        var isInPrefix = true;
        while (_at < _pattern.Length && _pattern[_at] is not ('|' or ')'))
        {
            var isGroup = _pattern[_at] == '(';
            var atom = isGroup ? Group() : Atom();
            var quantifier = Quantifier().Match(_pattern, _at);
            var isOptional = quantifier.Groups["optional"].Success;
            if (quantifier.Success && Accept(quantifier.Value) && !quantifier.Groups["fixed"].Success)
            {
                _greediness.Add(!quantifier.Groups["lazy"].Success);
                if (isGroup) _repeatedGroupStarts.Add(atom.Prefix is [var first, ..] ? first : null);
            }

            if (isInPrefix && !isOptional) prefix.Append(atom.Prefix);
            isInPrefix &= !isGroup && !quantifier.Success && atom.Prefix.Length > 0;
            matchesEmpty &= isOptional || atom.MatchesEmpty;
        }

        return new Shape(matchesEmpty, prefix.ToString());
    }

    private Shape Group()
    {
        Accept("(");
        if (!Accept("?:") && ++Groups > MaxGroups) throw Unsupported($"Having more than {MaxGroups} groups");
        if (Accept("?")) throw Unsupported("A lookahead, lookbehind or option");
        var inner = Alternatives();
        return Accept(")") ? inner : throw Unbalanced();
    }

    private Shape Atom()
    {
        var text = AtomText().Match(_pattern, _at) is { Success: true } match ? match.Value : throw Unbalanced();
        _at += text.Length;
        _translated.Append(text switch
        {
            @"\Z" => @"\z",
            @"\A" => text,
            ['\\', 'w' or 's'] => $"[{Member(text)}]",
            ['\\', 'W' or 'S'] => $"[^{Member(text.ToLowerInvariant())}]",
            ['[', .. var members] => $"[{MemberText().Replace(members, member => Member(member.Value))}",
            _ => Member(text),
        });
        IsAnchored |= text is "^" or @"\A";
        if (text is "^" or "$" or @"\A" or @"\Z") return new Shape(MatchesEmpty: true, "");
        _atoms.Add(text);
        var isLiteral = text is [not '.'] || (text is ['\\', var escaped] && !char.IsLetter(escaped));
        return new Shape(MatchesEmpty: false, isLiteral ? text[^1..] : "");
    }

    private static string Member(string text) => text switch
    {
        @"\w" or "[:word:]" => $@"{Letters}\p{{Nd}}_",
        @"\s" or "[:space:]" => Spaces,
        "[:alpha:]" => Letters,
        "[:alnum:]" => $@"{Letters}\p{{Nd}}",
        "[:upper:]" => @"\p{Lu}",
        "[:lower:]" => @"\p{Ll}",
        "[:punct:]" => @"\p{P}\p{S}",
        "[:digit:]" or "[:xdigit:]" or "[:blank:]" or "[:ascii:]" or ['\\', 'd' or 'D' or 'n' or 'r' or 't' or 'f' or 'v'] => text,
        ['\\', 'u', _, ..] => $@"\x{{{text[2..]}}}",
        ['\\', var escaped] when !char.IsLetterOrDigit(escaped) => $@"\x{{{(int)escaped:x}}}",
        [_] => text,
        _ => throw Unsupported(text),
    };

    private bool IsUnique(char? start) => start is { } c && _atoms.Count(atom => MayMatch(atom, c)) == 1;

    private static bool MayMatch(string atom, char c)
    {
        try
        {
            return atom.Contains("[:", StringComparison.Ordinal)
                || Regex.IsMatch($"{c}", atom, RegexOptions.IgnoreCase | RegexOptions.Singleline);
        }
        catch (RegexParseException)
        {
            return true;
        }
    }

    private bool Accept(string text)
    {
        if (!_pattern.AsSpan(_at).StartsWith(text)) return false;
        _translated.Append(text);
        _at += text.Length;
        return true;
    }

    [GeneratedRegex(@"^\(\?([a-z]+)\)")]
    private static partial Regex EmbeddedFlags();

    // The usual way to trim, such as ^\s+|\s+$.
    [GeneratedRegex(@"^\^((?:\\.|\[[^\]]+\]|[^\\\[])\+?)\|\1\$\z")]
    private static partial Regex Trimming();

    [GeneratedRegex(@"\G(?:(?<optional>[*?]|\{0+(?:,[0-9]*)?\})|(?<fixed>\{[0-9]+\})|\+|\{[0-9]+,[0-9]*\})(?<lazy>\?)?")]
    private static partial Regex Quantifier();

    [GeneratedRegex(@"\G(?:\[(?>\^?\]?(?:\[[:.=][^\]]{0,30}\]|\\.|[^\]])*)\]|\\u[0-9a-fA-F]{4}|\\.|[^\[\\])", RegexOptions.Singleline)]
    private static partial Regex AtomText();

    [GeneratedRegex(@"\[[:.=][^\]]{0,30}\]|\\u[0-9a-fA-F]{4}|\\.", RegexOptions.Singleline)]
    private static partial Regex MemberText();

    /// <summary>What is known of a part: whether it can match an empty string, and the text that each match starts with.</summary>
    private sealed record Shape(bool MatchesEmpty, string Prefix);
}
