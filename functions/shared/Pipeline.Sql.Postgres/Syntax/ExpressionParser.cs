namespace Pipeline.Sql.Postgres;

/// <summary>Parses operators, with PostgreSQL's precedence.</summary>
internal sealed class ExpressionParser
{
    private readonly TokenCursor _tokens;
    private readonly QueryParser _queries;
    private readonly OperandParser _operands;

    public ExpressionParser(TokenCursor tokens, QueryParser queries)
    {
        _tokens = tokens;
        _queries = queries;
        Calls = new CallParser(tokens, this);
        _operands = new OperandParser(tokens, this, queries);
    }

    // From the loosest to the tightest.
    private enum Level
    {
        None,
        Or,
        And,
        Not,
        Is,
        Comparison,
        Predicate,
        Other,
        Sum,
        Product,
        Power,
        Zone,
        Collate,
        Sign,
    }

    public CallParser Calls { get; }

    public Expr Parse() => Above(Level.None);

    /// <summary>An expression that ends before a comparison, IN, LIKE or NOT.</summary>
    public Expr ParseArithmetic() => Above(Level.Predicate);

    public SortItem ParseSortItem()
    {
        var key = _tokens.Accept("all") ? new Verbatim("ALL") : Parse();
        var isDescending = _tokens.AcceptAny("asc", "desc", "using <", "using >") is "desc" or "using >";
        var nulls = _tokens.AcceptAny("nulls first", "nulls last");
        return new SortItem(key, isDescending, nulls is null ? null : nulls == "nulls first");
    }

    public List<SortItem> ParseOrderBy() => _tokens.Accept("order by") ? _tokens.List(ParseSortItem) : [];

    private Expr Above(Level floor)
    {
        SqlNesting.EnsureStack();
        var left = Prefixed();
        for (var depth = 0; NextLevel() is var level && level > floor; left = Infix(left, level))
        {
            // Each operator nests all before it, and translating such a chain only to have it rejected takes quadratic time.
            if (level is Level.Sum or Level.Product && ++depth > SqlParser.MaxDepth) throw SqlNesting.TooDeep();
        }

        return left;
    }

    private Expr Prefixed()
    {
        if (_tokens.Accept("not")) return new Negation(Above(Level.Not));
        if (_tokens.AcceptAny("-", "+") is { } sign)
        {
            var operand = Above(Level.Sign);
            if (sign == "-" && operand is NumberLiteral { Text: [not '-', ..] } number) return new NumberLiteral($"-{number.Text}");
            return new Operation(sign, operand);
        }

        return NextLevel() == Level.Other ? new Operation(ReadOperator(), Above(Level.Other)) : _operands.Parse();
    }

    private Level NextLevel() => _tokens.Symbol() switch
    {
        "or" => Level.Or,
        "and" => Level.And,
        "is" or "isnull" or "notnull" => Level.Is,
        "=" or "==" or "<>" or "!=" or "<" or ">" or "<=" or ">=" => Level.Comparison,
        "between" or "in" or "like" or "ilike" or "overlaps" => Level.Predicate,
        "similar" when _tokens.Symbol(1) == "to" => Level.Predicate,
        "glob" when _tokens.Peek(1).Kind == TokenKind.String => Level.Predicate,
        "not" when _tokens.Symbol(1) is "between" or "in" or "like" or "ilike" or "similar" => Level.Predicate,
        "+" or "-" => Level.Sum,
        "*" or "/" or "%" or "//" => Level.Product,
        "^" or "**" => Level.Power,
        "at" when _tokens.At("at time zone") => Level.Zone,
        "collate" => Level.Collate,
        "operator" when _tokens.Symbol(1) == "(" => Level.Other,
        _ => _tokens.Peek().Kind == TokenKind.Operator ? Level.Other : Level.None,
    };

    private Expr Infix(Expr left, Level level)
    {
        switch (level)
        {
            case Level.Or or Level.And:
                var keyword = _tokens.Symbol();
                List<Expr> operands = [left];
                while (_tokens.Accept(keyword)) operands.Add(Above(level));
                return new Conjunction(keyword.ToUpperInvariant(), operands);
            case Level.Is:
                return Is(left);
            case Level.Predicate:
                return Predicate(left);
            case Level.Zone:
                _tokens.Expect("at time zone");
                return new FunctionCall("timezone", Above(level), left);
            case Level.Collate:
                SkipCollation(_tokens);
                return left;
            default:
                var name = ReadOperator();
                return Quantified(left, name) ?? new Operation(name, left, Above(level));
        }
    }

    /// <summary>Consumes a COLLATE clause that names the only collation there is.</summary>
    public static void SkipCollation(TokenCursor tokens)
    {
        tokens.Expect("collate");
        tokens.Accept("pg_catalog .");
        if (tokens.Name() is not ("default" or "C" or "POSIX" or "ucs_basic" or "C.UTF-8" or "C.utf8") and var other)
            throw Errors.Unsupported($"The collation \"{other}\"", "Strings sort by their code points, as in \"C\".");
    }

    private string ReadOperator()
    {
        var isQualified = _tokens.Accept("operator (");
        if (isQualified) _tokens.Accept("pg_catalog .");
        var name = _tokens.Peek().Kind == TokenKind.Operator ? _tokens.Next().Text : throw _tokens.Unexpected("an operator");
        if (isQualified) _tokens.Expect(")");
        return name switch
        {
            "!=" => "<>",
            "==" => "=",
            "**" => "^",
            _ => name,
        };
    }

    private Expr Is(Expr left)
    {
        if (_tokens.AcceptAny("isnull", "notnull") is { } shorthand) return new IsTest(left, "NULL", shorthand == "notnull");
        _tokens.Expect("is");
        var isNegated = _tokens.Accept("not");
        if (_tokens.Accept("distinct from"))
            return new Operation(isNegated ? "IS NOT DISTINCT FROM" : "IS DISTINCT FROM", left, Above(Level.Is));
        var what = _tokens.AcceptAny("null", "true", "false", "unknown") ?? throw _tokens.Unexpected("NULL, TRUE, FALSE or DISTINCT FROM");
        return new IsTest(left, what == "unknown" ? "NULL" : what.ToUpperInvariant(), isNegated);
    }

    private Expr Predicate(Expr left)
    {
        var isNegated = _tokens.Accept("not");
        var keyword = _tokens.Next().Text;
        if (keyword is "like" or "ilike") return Pattern(left, $"{(isNegated ? "!" : "")}~~{(keyword == "ilike" ? "*" : "")}");
        var predicate = keyword switch
        {
            "between" => Between(left),
            "in" => In(left),
            "similar" when _tokens.Accept("to") => Pattern(left, "SIMILAR TO"),
            "glob" => new DuckDbSyntax(sql => $"({sql[0]} GLOB {sql[1]})", left, ParseArithmetic()),
            "overlaps" when (left, ParseArithmetic()) is (RowConstructor one, RowConstructor other) =>
                new FunctionCall(keyword, [.. one.Fields, .. other.Fields]),
            _ => throw _tokens.Unexpected("SIMILAR TO, or OVERLAPS between two pairs"),
        };
        return isNegated ? new Negation(predicate) : predicate;
    }

    private Expr Pattern(Expr left, string name)
    {
        if (Quantified(left, name) is { } quantified) return quantified;
        var pattern = ParseArithmetic();
        return _tokens.Accept("escape") ? new Operation(name, left, pattern, ParseArithmetic()) : new Operation(name, left, pattern);
    }

    private Between Between(Expr left)
    {
        var isSymmetric = _tokens.AcceptAny("symmetric", "asymmetric") == "symmetric";
        var low = Above(Level.Not);
        _tokens.Expect("and");
        return new Between(left, low, ParseArithmetic(), isSymmetric);
    }

    private Expr In(Expr left)
    {
        if (_queries.AtSubquery()) return new SubqueryComparison(left, "=", IsAll: false, _queries.ParseSubquery());
        if (_tokens.At("(")) return new InList(left, _tokens.ListInParentheses(Parse));
        return new DuckDbSyntax(sql => $"contains({sql[1]}, {sql[0]})", left, _operands.Parse());
    }

    private Expr? Quantified(Expr left, string name)
    {
        if (_tokens.AcceptAny("any", "some", "all") is not { } quantifier) return null;
        var isAll = quantifier == "all";
        if (_queries.AtSubquery()) return new SubqueryComparison(left, name, isAll, _queries.ParseSubquery());
        return new ArrayComparison(left, name, isAll, _tokens.InParentheses(Parse));
    }
}
