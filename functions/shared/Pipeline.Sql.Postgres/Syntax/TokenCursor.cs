using System.Collections.Frozen;
using System.Text;

namespace Pipeline.Sql.Postgres;

/// <summary>The position of the parsers in a statement's tokens.</summary>
internal sealed class TokenCursor
{
    private static readonly FrozenSet<string> s_reserved = Words(
        "all and any array as asc asymmetric both case cast check collate column constraint create cross default desc distinct do else end "
        + "except false fetch for foreign from full grant group having ilike in inner intersect into is isnull join lateral leading left "
        + "like limit natural not notnull null offset on only or order outer overlaps placing primary references returning right select "
        + "similar some symmetric table tablesample then to trailing true union unique using variadic when where window with");

    private readonly string _sql;
    private readonly List<Token> _tokens;
    private readonly Dictionary<int, int> _closing = [];

    public TokenCursor(string sql)
    {
        _sql = sql;
        _tokens = new Lexer(sql).ReadAll();
        var open = new Stack<int>();
        foreach (var (index, token) in _tokens.Index())
        {
            if (token.Symbol is "(" or "[") open.Push(index);
            else if (token.Symbol is ")" or "]" && open.TryPop(out var opening)) _closing[opening] = index;
            if (open.Count > SqlParser.MaxDepth) throw SqlNesting.TooDeep();
        }
    }

    /// <summary>The number of the next token.</summary>
    public int Index { get; set; }

    public int Count => _tokens.Count;

    /// <summary>Whether the name of a new column has lost its capitals.</summary>
    public bool HasFoldedAlias { get; private set; }

    /// <summary>Whether FOR UPDATE or FOR SHARE has been parsed.</summary>
    public bool HasLockingClause { get; set; }

    /// <summary>The types that were parsed, by the number of their first token.</summary>
    public Dictionary<int, (TypeName Type, int End)> Types { get; } = [];

    public bool AtEnd => Index >= _tokens.Count;

    /// <summary>Whether a name comes next that is no reserved word.</summary>
    public bool AtName => Peek().IsName && !s_reserved.Contains(Symbol());

    public static FrozenSet<string> Words(string words) => words.Split(' ').ToFrozenSet(StringComparer.Ordinal);

    public Token Peek(int ahead = 0) =>
        Index + ahead < _tokens.Count ? _tokens[Index + ahead] : new Token(TokenKind.End, "", _sql.Length, _sql.Length);

    public string Symbol(int ahead = 0) => Peek(ahead).Symbol;

    public Token Next() => AtEnd ? throw Unexpected("more") : _tokens[Index++];

    /// <summary>How far ahead the token is that follows a token, or the parentheses that this opens.</summary>
    public int After(int ahead) => _closing.GetValueOrDefault(Index + ahead, Index + ahead) + 1 - Index;

    /// <summary>Whether these symbols, separated by spaces, come next.</summary>
    public bool At(string symbols)
    {
        var ahead = 0;
        foreach (var range in symbols.AsSpan().Split(' '))
        {
            if (!symbols.AsSpan(range).SequenceEqual(Symbol(ahead++))) return false;
        }

        return true;
    }

    public bool Accept(string symbols)
    {
        if (!At(symbols)) return false;
        Index += symbols.AsSpan().Count(' ') + 1;
        return true;
    }

    /// <summary>Consumes the first of some choices that comes next; null if none does.</summary>
    public string? AcceptAny(params ReadOnlySpan<string> choices)
    {
        foreach (var choice in choices)
        {
            if (Accept(choice)) return choice;
        }

        return null;
    }

    public void Expect(string symbols)
    {
        if (!Accept(symbols)) throw Unexpected(symbols.ToUpperInvariant());
    }

    /// <summary>Checks that nothing comes next, or one of some clauses.</summary>
    public void ExpectEnd(params string[] clauses)
    {
        if (!AtEnd && !clauses.Any(At)) throw Unexpected("the end of the statement");
    }

    /// <summary>Rejects a feature if its keywords come next.</summary>
    public void Reject(string symbols, string remedy)
    {
        if (At(symbols)) throw Errors.Unsupported(symbols.ToUpperInvariant(), remedy);
    }

    public string Name() => Peek().IsName ? Next().Text : throw Unexpected("a name");

    /// <summary>Consumes the name of a new column.</summary>
    public string Alias()
    {
        HasFoldedAlias |= Peek() is { Kind: TokenKind.Word } word && !_sql.AsSpan(word.Start).StartsWith(word.Text);
        return Name();
    }

    /// <summary>Consumes items with commas between them.</summary>
    public List<T> List<T>(Func<T> item)
    {
        List<T> items = [item()];
        // DuckDB allows a comma after the last item.
        while (Accept(",") && Symbol() is not (")" or "]" or "}" or "from" or "order" or "having") && !AtEnd) items.Add(item());
        return items;
    }

    public T InParentheses<T>(Func<T> content)
    {
        Expect("(");
        var result = content();
        Expect(")");
        return result;
    }

    public List<T> ListInParentheses<T>(Func<T> item) => InParentheses(() => List(item));

    /// <summary>Consumes a token, or parentheses with their content, and returns the SQL.</summary>
    public string Skip()
    {
        if (AtEnd) throw Unexpected("more");
        var start = Index;
        Index += After(0);
        return Text(start, Index);
    }

    /// <summary>The SQL of a range of tokens, with names folded and without comments.</summary>
    public string Text(int start, int end)
    {
        var text = new StringBuilder();
        for (var i = start; i < end; i++)
        {
            var needsSpace = i > start && (_tokens[i].Start > _tokens[i - 1].End || _tokens[i].Kind == TokenKind.String);
            text.Append(needsSpace ? " " : "").Append(_tokens[i].Sql);
        }

        return text.ToString();
    }

    public SqlException Unexpected(string expected)
    {
        var token = Peek();
        var found = AtEnd ? "the end" : $"'{_sql.Substring(token.Start, Math.Min(40, token.End - token.Start))}'";
        return new SqlException(
            SqlErrorKind.Syntax, $"Invalid SQL: expected {expected}, but found {found}.", SqlFragment.PositionAt(_sql, token.Start));
    }
}
