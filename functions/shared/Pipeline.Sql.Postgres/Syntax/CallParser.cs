using System.Collections.Frozen;

namespace Pipeline.Sql.Postgres;

/// <summary>Parses function calls, with the forms of the SQL standard that have keywords between their arguments.</summary>
internal sealed class CallParser(TokenCursor tokens, ExpressionParser expressions)
{
    // Only in these is an arrow a lambda, and no JSON operator.
    private static readonly FrozenSet<string> s_takeLambdas = TokenCursor.Words(
        "list_transform list_apply list_filter list_reduce array_transform array_apply array_filter array_reduce apply filter reduce");

    /// <summary>A call, from its opening parenthesis.</summary>
    public Expr Parse(string name) => name switch
    {
        "cast" => tokens.InParentheses(Cast),
        "try_cast" => TryCast(tokens.InParentheses(Cast)),
        "extract" => tokens.InParentheses(Extract),
        "position" => tokens.InParentheses(Position),
        "substring" => tokens.InParentheses(Substring),
        "overlay" => tokens.InParentheses(Overlay),
        "trim" => tokens.InParentheses(Trim),
        "row" => new RowConstructor(ParsePlain(name).Arguments),
        "columns" => new FunctionCall(name, new Verbatim(tokens.Skip())),
        _ => ParsePlain(name),
    };

    public FunctionCall ParsePlain(string name)
    {
        tokens.Expect("(");
        var isDistinct = tokens.AcceptAny("distinct", "all") == "distinct";
        if (tokens.At("* )")) tokens.Next();
        var position = 0;
        var arguments = tokens.Symbol() is ")" or "order"
            ? [] : tokens.List(() => Argument(position++ == 1 && s_takeLambdas.Contains(name)));
        var orderBy = expressions.ParseOrderBy();
        var ignoresNulls = tokens.AcceptAny("ignore nulls", "respect nulls") == "ignore nulls";
        tokens.Expect(")");
        return new FunctionCall(name, arguments)
        {
            IsDistinct = isDistinct,
            IgnoresNulls = ignoresNulls,
            OrderBy = orderBy,
            WithinGroup = tokens.Accept("within group") ? tokens.InParentheses(expressions.ParseOrderBy) : [],
            Filter = tokens.Symbol(1) == "(" && tokens.Accept("filter") ? tokens.InParentheses(Filter) : null,
            Over = tokens.Accept("over") ? ParseWindow() : null,
        };
    }

    public WindowSpec ParseWindow()
    {
        if (!tokens.Accept("(")) return new WindowSpec(tokens.Name(), [], [], null);
        var name = tokens.AtName && tokens.Symbol() is not ("partition" or "rows" or "range" or "groups") ? tokens.Name() : null;
        var partitionBy = tokens.Accept("partition by") ? tokens.List(expressions.Parse) : [];
        var window = new WindowSpec(name, partitionBy, expressions.ParseOrderBy(), Frame());
        tokens.Expect(")");
        return window;
    }

    private WindowFrame? Frame()
    {
        if (tokens.AcceptAny("rows", "range", "groups") is not { } unit) return null;
        var hasEnd = tokens.Accept("between");
        var start = Bound();
        if (hasEnd) tokens.Expect("and");
        var end = hasEnd ? Bound() : new FrameBound(null, "current row");
        var exclusion = tokens.AcceptAny("exclude current row", "exclude group", "exclude ties", "exclude no others");
        return new WindowFrame(unit, start, end, exclusion);
    }

    private FrameBound Bound()
    {
        if (tokens.AcceptAny("unbounded preceding", "unbounded following", "current row") is { } keywords)
            return new FrameBound(null, keywords);
        var offset = expressions.Parse();
        return new FrameBound(offset, tokens.AcceptAny("preceding", "following") ?? throw tokens.Unexpected("PRECEDING or FOLLOWING"));
    }

    private Expr Filter()
    {
        tokens.Accept("where");
        return expressions.Parse();
    }

    private Expr Argument(bool mayBeLambda)
    {
        tokens.Reject("variadic", "List the arguments.");
        if (tokens.Symbol(1) is "=>" or ":=")
        {
            var name = tokens.Name();
            tokens.Next();
            return new NamedArgument(name, expressions.Parse());
        }

        var isLambda = mayBeLambda && (tokens.Accept("lambda") || tokens.Symbol(tokens.After(0)) == "->");
        if (!isLambda) return expressions.Parse();
        var parameters = tokens.At("(") ? tokens.ListInParentheses(tokens.Name) : tokens.List(tokens.Name);
        if (!tokens.Accept("->")) tokens.Expect(":");
        return new Lambda(parameters, expressions.Parse());
    }

    private CastExpr Cast()
    {
        var operand = expressions.Parse();
        tokens.Expect("as");
        return new CastExpr(operand, TypeParser.Parse(tokens));
    }

    private static DuckDbSyntax TryCast(CastExpr cast) =>
        new(sql => $"TRY_CAST({sql[0]} AS {DeclaredTypes.ToDuckDb(cast.Type)})", cast.Operand);

    private FunctionCall Extract()
    {
        var field = new UntypedLiteral(tokens.Next().Text);
        if (!tokens.Accept(",")) tokens.Expect("from");
        return new FunctionCall("extract", field, expressions.Parse());
    }

    private FunctionCall Position()
    {
        var part = expressions.ParseArithmetic();
        tokens.Expect("in");
        return new FunctionCall("position", expressions.Parse(), part);
    }

    private FunctionCall Substring()
    {
        var arguments = tokens.List(expressions.Parse);
        tokens.Reject("similar", "In substring(), use a regular expression.");
        var start = Clause("from");
        var length = Clause("for");
        start ??= Clause("from");
        if (length is not null) arguments.AddRange(start ?? new NumberLiteral("1"), length);
        else if (start is not null) arguments.Add(start);
        return new FunctionCall("substring", arguments);
    }

    private FunctionCall Overlay()
    {
        List<Expr?> arguments = [.. tokens.List(expressions.Parse), Clause("placing"), Clause("from"), Clause("for")];
        return new FunctionCall("overlay", [.. arguments.OfType<Expr>()]);
    }

    private FunctionCall Trim()
    {
        var name = tokens.AcceptAny("both", "leading", "trailing") switch
        {
            "leading" => "ltrim",
            "trailing" => "rtrim",
            _ => "btrim",
        };
        var arguments = tokens.At("from") ? [] : tokens.List(expressions.Parse);
        if (tokens.Accept("from")) arguments.InsertRange(0, tokens.List(expressions.Parse));
        return new FunctionCall(name, arguments);
    }

    private Expr? Clause(string keyword) => tokens.Accept(keyword) ? expressions.Parse() : null;
}
