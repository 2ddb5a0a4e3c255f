namespace Pipeline.Sql.Postgres;

/// <summary>Parses the items of a FROM clause.</summary>
internal sealed class FromParser(TokenCursor tokens, QueryParser queries)
{
    /// <summary>A table with all that is joined to it.</summary>
    public FromItem Parse()
    {
        SqlNesting.EnsureStack();
        var left = ParseSingle();
        while (AtJoin()) left = Join(left);
        return left;
    }

    public FromItem ParseSingle()
    {
        var source = Source();
        if (tokens.Accept("tablesample")) source = new SampledSource(source, $" TABLESAMPLE {TableSample()}");
        while (AtPivot()) source = new PivotSource(source, new PivotParser(tokens, queries).ParseClause(), ParseAlias());
        return source;
    }

    /// <summary>A name with its schema. A string counts as one, because files are named so.</summary>
    public TableName ParseTableName()
    {
        if (tokens.Peek().Kind == TokenKind.String) return new TableName([tokens.Next().Text]);
        List<string> parts = [tokens.AtName ? tokens.Name() : throw tokens.Unexpected("a table")];
        while (tokens.Accept(".")) parts.Add(tokens.Name());
        return tokens.At("-") ? throw tokens.Unexpected("double quotes around a table name that contains '-'") : new TableName(parts);
    }

    public TableAlias? ParseAlias()
    {
        var atClause = AtJoin() || AtPivot() || AtVersion() || tokens.Symbol() is "qualify" or "set";
        if (!tokens.Accept("as") && (!tokens.AtName || atClause)) return null;
        return new TableAlias(tokens.Name(), tokens.At("(") ? tokens.ListInParentheses(tokens.Name) : []);
    }

    /// <summary>The size and method of a sample in DuckDB's syntax.</summary>
    public string ParseSample()
    {
        var start = tokens.Index;
        tokens.Next();
        tokens.AcceptAny("%", "percent", "rows");
        if (tokens.At("(")) tokens.Skip();
        if (tokens.Accept("repeatable")) tokens.Skip();
        return tokens.Text(start, tokens.Index);
    }

    // A bare number is a percentage in PostgreSQL, and a number of rows in DuckDB.
    private string TableSample()
    {
        if (tokens.Symbol() is not ("system" or "bernoulli") || tokens.Symbol(3) != ")") return ParseSample();
        tokens.Next();
        var percent = tokens.InParentheses(tokens.Next).Sql;
        tokens.Reject("repeatable", "Filter on a hash of the key.");
        return $"bernoulli({percent} PERCENT)";
    }

    private FromItem Source()
    {
        var isLateral = tokens.Accept("lateral");
        tokens.Accept("only");
        tokens.Reject("rows from", "Join the functions on WITH ORDINALITY.");
        if (queries.AtSubquery()) return new SubquerySource(queries.ParseSubquery(), ParseAlias(), isLateral);
        if (tokens.At("("))
        {
            var join = tokens.InParentheses(Parse);
            return ParseAlias() is { } name ? new SubquerySource(SelectQuery.AllOf(join), name) : join;
        }

        var table = ParseTableName();
        if (tokens.At("("))
        {
            var call = queries.Expressions.Calls.ParsePlain(table.Parts[^1]);
            if (call.Name.StartsWith("json", StringComparison.Ordinal) && call.Name.Contains("_record", StringComparison.Ordinal))
                throw Errors.Unsupported($"{call.Name}()", "Extract each field with ->>.");
            return new FunctionSource(call, tokens.Accept("with ordinality"), ParseAlias());
        }

        var alias = ParseAlias();
        if (AtVersion() && tokens.Accept("at")) table = table with { Version = $" AT {tokens.Skip()}" };
        queries.AddRead(table);
        return new TableSource(table, alias);
    }

    private bool AtVersion() => tokens.At("at (") && tokens.Symbol(3) == "=>";

    private bool AtPivot() => tokens.Symbol() is "pivot" or "unpivot" && tokens.Symbol(1) is "(" or "include" or "exclude";

    private bool AtJoin() => tokens.Symbol() switch
    {
        "join" or "inner" or "left" or "right" or "full" or "cross" or "natural" => true,
        "semi" or "anti" or "positional" => tokens.Symbol(1) == "join",
        "asof" => tokens.Symbol(1) is "join" or "left" or "right" or "full" or "inner",
        _ => false,
    };

    private JoinSource Join(FromItem left)
    {
        var isNatural = tokens.Accept("natural");
        var kind = tokens.Accept("asof") ? "asof " : "";
        kind += tokens.AcceptAny("inner", "left", "right", "full", "cross", "semi", "anti", "positional") ?? "inner";
        tokens.Accept("outer");
        tokens.Expect("join");
        if (isNatural || kind is "cross" or "positional") return new JoinSource(kind, left, ParseSingle()) { IsNatural = isNatural };
        var join = new JoinSource(kind, left, Parse());
        if (tokens.Accept("on")) return join with { On = queries.Expressions.Parse() };
        var keys = tokens.Accept("using") ? tokens.ListInParentheses(tokens.Name) : throw tokens.Unexpected("ON or USING");
        if (tokens.At("as")) throw Errors.Unsupported("An alias after USING", "Name the columns without a table.");
        return join with { Using = keys };
    }
}
