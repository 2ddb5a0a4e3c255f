using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>
/// A cursor over the tokens of a statement. DuckDB gives syntax trees only for SELECT, so other statements are cut into their expressions
/// and subqueries here. DuckDB still parses those, as parts of the SELECT that the statement is lowered to.
/// </summary>
internal sealed partial class SqlTokens
{
    private readonly string _sql;
    private readonly List<Token> _tokens = [];
    private int _next;

    public SqlTokens(string sql)
    {
        _sql = sql;
        var depth = 0;
        for (var at = SkipBlanks(sql, 0); at < sql.Length; at = SkipBlanks(sql, _tokens[^1].End))
        {
            var text = sql.Substring(at, LengthAt(sql, at));
            var isName = _tokens is [.., { Keyword: "." }];
            var keyword = isName && text != "*" ? "" : text.ToUpperInvariant();
            var isAlias = _tokens is [.., { Keyword: "AS" }];
            if (keyword is ")" or "]" or "}" || (keyword == "END" && !isAlias)) depth--;
            _tokens.Add(new Token(at, at + text.Length, depth, keyword));
            if (keyword is "(" or "[" or "{" || (keyword == "CASE" && !isAlias)) depth++;
        }

        while (_tokens is [.., { Keyword: ";" }]) _tokens.RemoveAt(_tokens.Count - 1);
    }

    public bool AtEnd => _next >= _tokens.Count;

    /// <summary>Whether a name comes next.</summary>
    public bool AtName => !AtEnd && _sql[_tokens[_next].Start] is var first && (first is '"' or '_' or > '\x7f' || char.IsLetter(first));

    /// <summary>How many parentheses are open at the next token; -1 after the last.</summary>
    public int Depth => AtEnd ? -1 : _tokens[_next].Depth;

    /// <summary>The offset after the last token that was consumed.</summary>
    public int Offset => _next == 0 ? 0 : _tokens[_next - 1].End;

    /// <summary>The offset of the next token.</summary>
    public int NextOffset => AtEnd ? _sql.Length : _tokens[_next].Start;

    /// <summary>The next token as it is written.</summary>
    public string NextText => AtEnd ? "" : _sql[_tokens[_next].Start.._tokens[_next].End];

    /// <summary>The tables that parsers have consumed.</summary>
    public List<TableReference> Tables { get; } = [];

    /// <summary>Where the tokens of SQL are.</summary>
    public static List<(int Start, int End)> Spans(string sql)
    {
        var spans = Scan(sql).ToList();
        while (spans.Count > 0 && sql[spans[^1].Start] == ';') spans.RemoveAt(spans.Count - 1);
        return spans;
    }

    /// <summary>Where the tokens are, with the final semicolons. An unterminated string or comment runs to the end.</summary>
    public static IEnumerable<(int Start, int End)> Scan(string sql)
    {
        for (var start = SkipBlanks(sql, 0); start < sql.Length;)
        {
            var end = start + LengthAt(sql, start);
            yield return (start, end);
            start = SkipBlanks(sql, end);
        }
    }

    /// <summary>Whether the first token of SQL is one of some keywords. It reads no further.</summary>
    public static bool StartsWith(string sql, params string[] keywords) =>
        Scan(sql).Take(1).Any(token => keywords.Contains(sql[token.Start..token.End], StringComparer.OrdinalIgnoreCase));

    /// <summary>Whether SQL has a keyword or parameter among its tokens.</summary>
    public static bool Contains(string sql, string token) => new SqlTokens(sql)._tokens.Exists(own => SqlNames.Same(own.Keyword, token));

    /// <summary>Whether SQL has a name among its tokens.</summary>
    public static bool Mentions(string sql, string name)
    {
        for (var tokens = new SqlTokens(sql); !tokens.AtEnd;)
        {
            if (!tokens.AtName) tokens.Skip();
            else if (SqlNames.Same(tokens.Name(""), name)) return true;
        }

        return false;
    }

    /// <summary>The next token, or one after or before it, in upper case; empty if there is none.</summary>
    public string Peek(int ahead = 0) => (uint)(_next + ahead) < _tokens.Count ? _tokens[_next + ahead].Keyword : "";

    /// <summary>Whether these keywords, separated by spaces, come next.</summary>
    public bool At(string keywords) => keywords.Split(' ').Index().All(word => Peek(word.Index) == word.Item);

    /// <summary>Consumes keywords if they come next.</summary>
    public bool Accept(string keywords)
    {
        if (!At(keywords)) return false;
        _next += keywords.Split(' ').Length;
        return true;
    }

    public void Skip() => _next++;

    /// <summary>Continues with the first token at or after an offset.</summary>
    public void MoveTo(int offset) => _next = _tokens.TakeWhile(token => token.Start < offset).Count();

    public void Expect(string keywords)
    {
        if (!Accept(keywords)) throw Unexpected(keywords);
    }

    /// <summary>Consumes an identifier. A string counts as one, because files are named so.</summary>
    public string Name(string what)
    {
        if (!AtName && !Peek().StartsWith('\'')) throw Peek() == "`" ? SqlParser.Backticks(Position) : Unexpected(what);
        var token = _tokens[_next++];
        var text = _sql[token.Start..token.End];
        return text is ['"' or '\'', .. var inner, var quote] && quote == text[0]
            ? inner.Replace($"{quote}{quote}", $"{quote}", StringComparison.Ordinal) : text;
    }

    public string ColumnName() => Name("a column name");

    /// <summary>Consumes identifiers that are joined by dots.</summary>
    public QualifiedName QualifiedName()
    {
        var parts = new List<NamePart>();
        while (true)
        {
            var start = NextOffset;
            parts.Add(new NamePart(Name("a table name"), start, Offset));
            if (!Accept(".")) return new QualifiedName(parts);
            if (AtName) continue;
            _next--;
            return new QualifiedName(parts);
        }
    }

    /// <summary>Consumes the name of a table, and returns its dataset.</summary>
    /// <param name="role">What the statement does with it.</param>
    /// <param name="takesAlias">Whether an alias may follow.</param>
    public string TableName(TableRole role = TableRole.Existing, bool takesAlias = false)
    {
        var name = QualifiedName();
        if (At("-") || At(".")) throw Error($"Put a table name that contains '{Peek()}' in double quotes.");
        Tables.Add(new TableReference(name, role) { LacksAlias = takesAlias && !TableScanner.IsAtAlias(this) });
        return name.Dataset;
    }

    /// <summary>Consumes a list in parentheses.</summary>
    public List<T> List<T>(Func<T> item)
    {
        Expect("(");
        var items = Items(item);
        Expect(")");
        return items;
    }

    /// <summary>Consumes items that are separated by commas.</summary>
    public List<T> Items<T>(Func<T> item)
    {
        var items = new List<T>();
        do items.Add(item());
        while (Accept(","));
        return items;
    }

    /// <summary>
    /// Consumes at least one token, up to the first of some keywords on this level, the end of the level, or a semicolon.
    /// </summary>
    public SqlFragment Until(string what, params string[] keywords)
    {
        var first = _next;
        var depth = AtEnd ? 0 : _tokens[first].Depth;
        if (Peek() is ")" or "]" or "}") throw Unexpected(what);
        while (!AtEnd && _tokens[_next].Depth >= depth && Peek() != ";" && !(_tokens[_next].Depth == depth && IsStop())) _next++;
        if (_next == first) throw Unexpected(what);
        if (_tokens[_next - 1].Keyword is ['\'' or '"', ..] text && text.Count(text[0].Equals) % 2 == 1)
        {
            _next--;
            throw Error("Invalid SQL: this quote is never closed.");
        }

        return new SqlFragment(_sql[_tokens[first].Start.._tokens[_next - 1].End], _tokens[first].Start);

        // The FROM of IS DISTINCT FROM starts no clause.
        bool IsStop() => keywords.Any(At) && !(Peek() == "FROM" && _next > 0 && _tokens[_next - 1].Keyword == "DISTINCT");
    }

    /// <summary>The first of some keywords outside all parentheses; null if there is none.</summary>
    public string? FirstOf(params string[] keywords) => _tokens.Find(t => t.Depth == 0 && keywords.Contains(t.Keyword))?.Keyword;

    public SqlException Unexpected(string expected) =>
        Error($"Invalid SQL: expected {expected}, but found {(AtEnd ? "the end" : $"'{Shorten(_tokens[_next])}'")}.");

    public SqlException Error(string message, string? code = null) => new(SqlErrorKind.Syntax, message, Position) { Code = code };

    /// <summary>The error for valid SQL that Pipeline does not have.</summary>
    public SqlException Unsupported(string what, string remedy) =>
        Error($"{what[..Math.Min(what.Length, 80)].TrimEnd()} is not supported. {remedy}", ErrorCodes.NotSupported);

    private SqlPosition Position => SqlFragment.PositionAt(_sql, AtEnd ? _sql.TrimEnd().Length : _tokens[_next].Start);

    private string Shorten(Token token) => _sql.Substring(token.Start, Math.Min(40, token.End - token.Start));

    private static int SkipBlanks(string sql, int at)
    {
        while (at < sql.Length)
        {
            var rest = sql.AsSpan(at);
            if (char.IsWhiteSpace(rest[0]) || rest[0] == '\uFEFF') at++;
            else if (rest.StartsWith("--")) at += rest.IndexOfAny('\n', '\r') is >= 0 and var end ? end : rest.Length;
            else if (rest.StartsWith("/*")) at += CommentLength(rest);
            else break;
        }

        return at;
    }

    // Block comments nest.
    private static int CommentLength(ReadOnlySpan<char> text)
    {
        for (int at = 0, depth = 0; at + 1 < text.Length; at++)
        {
            if (text[at..].StartsWith("/*")) (depth, at) = (depth + 1, at + 1);
            else if (text[at..].StartsWith("*/")) (depth, at) = (depth - 1, at + 1);
            if (depth == 0) return at + 1;
        }

        return text.Length;
    }

    // An unterminated string runs to the end.
    private static int LengthAt(string sql, int at)
    {
        if (sql[at] == '$' && DollarQuote().Match(sql, at) is { Success: true } tag)
        {
            var end = sql.IndexOf(tag.Value, at + tag.Length, StringComparison.Ordinal);
            return end >= 0 ? end + tag.Length - at : sql.Length - at;
        }

        var lexemes = Lexeme().EnumerateMatches(sql, at);
        lexemes.MoveNext();
        return lexemes.Current.Length;
    }

    [GeneratedRegex(@"\G\$(?:[^\W\d]\w*)?\$")]
    private static partial Regex DollarQuote();

    [GeneratedRegex("""\G(?>[eE]'(?>[^'\\]+|\\.|'')*'?|'(?>[^']+|'')*'?|"(?>[^"]+|"")*"?|\d+(?:\.\d*)?|[\w$]+|.)""", RegexOptions.Singleline)]
    private static partial Regex Lexeme();

    private sealed record Token(int Start, int End, int Depth, string Keyword);
}
