namespace Pipeline.Sql.Postgres;

/// <summary>
/// Parses queries in PostgreSQL's grammar, with DuckDB's additions. DuckDB's own parser cannot serve: its trees do not tell
/// <c>numeric</c> from <c>numeric(18,3)</c> or <c>~</c> from SIMILAR TO, and it gives the JSON operators another precedence.
/// </summary>
internal sealed class QueryParser
{
    private readonly TokenCursor _tokens;
    private readonly List<string> _visibleCtes = [];
    private readonly Dictionary<string, int> _cteReads = [];

    public QueryParser(TokenCursor tokens)
    {
        _tokens = tokens;
        Expressions = new ExpressionParser(tokens, this);
        From = new FromParser(tokens, this);
    }

    public ExpressionParser Expressions { get; }

    public FromParser From { get; }

    /// <summary>The tables that the statement names, without its CTEs.</summary>
    public List<TableName> Tables { get; } = [];

    public void AddRead(TableName table)
    {
        if (table.Parts is [var name] && _visibleCtes.Contains(name)) _cteReads[name] = _cteReads.GetValueOrDefault(name) + 1;
        else Tables.Add(table);
    }

    /// <summary>Whether a query starts at a token.</summary>
    public bool AtQuery(int ahead = 0)
    {
        for (; _tokens.Symbol(ahead) == "("; ahead++)
        {
            var next = _tokens.Peek(_tokens.After(ahead));
            var continuesQuery =
                next.Symbol is ")" or "union" or "intersect" or "except" or "order" or "limit" or "offset" or "fetch" or "with";
            if (!continuesQuery && next.Kind != TokenKind.End) return false;
        }

        return _tokens.Symbol(ahead) switch
        {
            "select" or "with" or "table" or "from" => true,
            "values" => _tokens.Symbol(ahead + 1) == "(",
            "pivot" or "unpivot" or "describe" or "summarize" =>
                _tokens.Peek(ahead + 1) is { IsName: true } or { Kind: TokenKind.String } or { Symbol: "(" },
            _ => false,
        };
    }

    public bool AtSubquery() => _tokens.At("(") && AtQuery(1);

    public Query ParseSubquery() => _tokens.InParentheses(Parse);

    public Query Parse()
    {
        SqlNesting.EnsureStack();
        var outerCtes = _visibleCtes.Count;
        var query = ParseAfter(ParseWith());
        _visibleCtes.RemoveRange(outerCtes, _visibleCtes.Count - outerCtes);
        return query;
    }

    /// <summary>The rest of a query whose WITH clause has been read.</summary>
    public Query ParseAfter(WithClause? with)
    {
        var query = Intersections();
        while (_tokens.Symbol() is "union" or "except") query = new SetOperation(SetOperator(), query, Intersections());
        if (_tokens.At("order by"))
        {
            if (query.HasClauses || query is ValuesQuery) query = AsSubquery(query);
            query = query with { OrderBy = Expressions.ParseOrderBy() };
        }

        ParseLocking();
        query = Limited(query);
        ParseLocking();
        if (with is null) return query;
        return (query.With is null ? query : AsSubquery(query)) with { With = with };
    }

    // All clauses mean the same here: the COMMIT checks every table of the statement.
    private void ParseLocking()
    {
        while (_tokens.Accept("for"))
        {
            if (_tokens.AcceptAny("update", "no key update", "share", "key share") is null) throw _tokens.Unexpected("UPDATE or SHARE");
            if (_tokens.Accept("of")) _tokens.List(_tokens.Name);
            if (_tokens.At("nowait") || _tokens.At("skip locked"))
                throw Errors.Unsupported("NOWAIT or SKIP LOCKED", "Nobody waits for a lock here: the later COMMIT fails. Remove that.");
            _tokens.HasLockingClause = true;
        }
    }

    public WithClause? ParseWith()
    {
        if (!_tokens.Accept("with")) return null;
        var isRecursive = _tokens.Accept("recursive");
        var earlierTables = Tables.Count;
        var ctes = _tokens.List(() => CommonTable(isRecursive));
        var read = Tables.Skip(earlierTables).Where(table => table.Parts.Count == 1).Select(table => table.Parts[0]);
        if (isRecursive && read.Intersect(ctes.Select(cte => cte.Alias.Name)).FirstOrDefault() is { } early)
            throw Errors.Unsupported($"Reading \"{early}\" before WITH RECURSIVE defines it", "Move its definition up.");
        return new WithClause(isRecursive, ctes);
    }

    public SelectItem ParseSelectItem()
    {
        if (_tokens.Symbol(1) == ":" && _tokens.AtName)
        {
            var prefix = _tokens.Name();
            _tokens.Next();
            return new SelectItem(Expressions.Parse(), prefix);
        }

        var value = Expressions.Parse();
        var hasAlias = _tokens.Accept("as") || _tokens.AtName;
        return new SelectItem(value, hasAlias ? _tokens.Alias() : null);
    }

    private static SelectQuery AsSubquery(Query query) => SelectQuery.AllOf(new SubquerySource(query, null));

    private CommonTable CommonTable(bool seesItself)
    {
        var alias = new TableAlias(_tokens.Name(), _tokens.At("(") ? _tokens.ListInParentheses(_tokens.Name) : []);
        _tokens.Expect("as");
        _tokens.AcceptAny("materialized", "not materialized");
        if (_tokens.Symbol(1) is "insert" or "update" or "delete")
            throw Errors.Unsupported("A statement that changes data in WITH", "Run it by itself.");
        if (seesItself) _visibleCtes.Add(alias.Name);
        var readsBefore = _cteReads.GetValueOrDefault(alias.Name);
        var query = ParseSubquery();
        _visibleCtes.Add(alias.Name);
        _tokens.Reject("search", "Sort by a column that has the depth or the path.");
        _tokens.Reject("cycle", "Keep the path in an array, and test it.");
        return new CommonTable(alias, query, seesItself && _cteReads.GetValueOrDefault(alias.Name) > readsBefore);
    }

    private Query Limited(Query query)
    {
        var offset = Offset();
        var limit = Limit();
        offset ??= Offset();
        if (limit is null && offset is null) return query;
        if ((query.Limit ?? query.Offset) is not null) throw _tokens.Unexpected("only one LIMIT and OFFSET");
        return query with { Limit = limit, Offset = offset };
    }

    private Expr? Offset()
    {
        if (!_tokens.Accept("offset")) return null;
        var offset = Expressions.Parse();
        _tokens.AcceptAny("row", "rows");
        return offset;
    }

    private Expr? Limit()
    {
        if (_tokens.Accept("limit all")) return null;
        if (_tokens.Accept("limit")) return Expressions.Parse();
        if (_tokens.AcceptAny("fetch first", "fetch next") is null) return null;
        var count = _tokens.Symbol() is "row" or "rows" ? new NumberLiteral("1") : Expressions.Parse();
        _tokens.AcceptAny("row", "rows");
        _tokens.Reject("with ties", "Filter on rank() in a subquery.");
        _tokens.Expect("only");
        return count;
    }

    private Query Intersections()
    {
        var query = Term();
        while (_tokens.At("intersect")) query = new SetOperation(SetOperator(), query, Term());
        return query;
    }

    private string SetOperator()
    {
        var name = _tokens.Name().ToUpperInvariant();
        if (_tokens.AcceptAny("all", "distinct") == "all") name += " ALL";
        return _tokens.Accept("by name") ? $"{name} BY NAME" : name;
    }

    private Query Term()
    {
        if (_tokens.At("(")) return ParseSubquery();
        if (_tokens.Accept("values")) return new ValuesQuery(_tokens.List(() => _tokens.ListInParentheses(Expressions.Parse)));
        if (_tokens.Accept("table")) return SelectQuery.AllOf(From.Parse());
        if (_tokens.AcceptAny("describe", "summarize") is { } keyword)
            return new DescribeQuery(keyword.ToUpperInvariant(), AtQuery() ? Parse() : SelectQuery.AllOf(From.Parse()));
        if (_tokens.Symbol() is "pivot" or "unpivot") return new PivotParser(_tokens, this).ParseStatement();
        return Select();
    }

    private SelectQuery Select()
    {
        var from = FromList();
        var select = from.Count > 0 && !_tokens.At("select") ? SelectQuery.AllOf(from[0]) : SelectList();
        if (_tokens.At("into")) throw Errors.Unsupported("SELECT INTO", "Write CREATE TABLE … AS SELECT.");
        return select with
        {
            From = from.Count > 0 ? from : FromList(),
            Where = Condition("where"),
            GroupBy = _tokens.Accept("group by") ? GroupBy() : [],
            Having = Condition("having"),
            Windows = _tokens.Accept("window") ? _tokens.List(NamedWindow) : [],
            Qualify = Condition("qualify"),
            Sample = _tokens.Accept("using sample") ? $" USING SAMPLE {From.ParseSample()}" : "",
        };
    }

    private SelectQuery SelectList()
    {
        _tokens.Expect("select");
        var isDistinct = _tokens.AcceptAny("distinct", "all") == "distinct";
        var distinctOn = isDistinct && _tokens.Accept("on") ? _tokens.ListInParentheses(Expressions.Parse) : [];
        var isEmpty = _tokens.AtEnd || _tokens.Symbol() is "from" or "where" or ")" or "union" or "intersect" or "except";
        return new SelectQuery(isEmpty ? [] : _tokens.List(ParseSelectItem), []) { IsDistinct = isDistinct, DistinctOn = distinctOn };
    }

    private List<FromItem> FromList() => _tokens.Accept("from") ? _tokens.List(From.Parse) : [];

    private Expr? Condition(string keyword) => _tokens.Accept(keyword) ? Expressions.Parse() : null;

    private (string, WindowSpec) NamedWindow()
    {
        var name = _tokens.Name();
        _tokens.Expect("as");
        return (name, Expressions.Calls.ParseWindow());
    }

    private List<Expr> GroupBy()
    {
        _tokens.Reject("distinct", "In GROUP BY, list the grouping sets.");
        // In PostgreSQL, keys follow ALL. In DuckDB, it stands for them.
        var isAll = _tokens.Accept("all") && !_tokens.At("(") && (!_tokens.AtName || _tokens.At("qualify"));
        return isAll ? [new Verbatim("ALL")] : _tokens.List(GroupKey);
    }

    private Expr GroupKey()
    {
        SqlNesting.EnsureStack();
        if (_tokens.Accept("( )")) return new GroupingSet("", []);
        if (_tokens.Symbol(1) is "(" or "sets" && _tokens.AcceptAny("rollup", "cube", "grouping sets") is { } keyword)
            return new GroupingSet(keyword.ToUpperInvariant(), _tokens.ListInParentheses(GroupKey));
        var key = Expressions.Parse();
        return key is RowConstructor row ? new GroupingSet("", row.Fields) : key;
    }
}
