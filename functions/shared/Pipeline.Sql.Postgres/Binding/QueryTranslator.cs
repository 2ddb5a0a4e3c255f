namespace Pipeline.Sql.Postgres;

/// <summary>Translates queries: their CTEs, set operations, VALUES, ORDER BY and LIMIT.</summary>
internal sealed class QueryTranslator(TranslationContext context)
{
    /// <param name="query">The query.</param>
    /// <param name="outer">The names around it.</param>
    /// <param name="isShown">Whether its rows go to the client or to a file, and so have the padding of <c>char(n)</c>.</param>
    public BoundQuery Translate(Query query, Scope? outer, bool isShown = false)
    {
        SqlNesting.EnsureStack();
        var scope = query.With is null && outer is not null ? outer : new Scope(outer, Source.None);
        var with = query.With is null ? "" : $"{Define(query.With, scope)} ";
        var body = query is SelectQuery select
            ? new SelectTranslator(context, select, scope, isShown).Translate() : Ordered(query, scope, isShown);
        var sql = with + body.Sql + Count("LIMIT", query.Limit, scope) + Count("OFFSET", query.Offset, scope);
        context.Count(sql);
        return body with { Sql = sql };
    }

    /// <summary>Adds CTEs to a scope, and returns their clause.</summary>
    public string Define(WithClause with, Scope scope)
    {
        var definitions = new List<string>();
        foreach (var table in with.Tables)
        {
            context.Declare(table.Alias.Name);
            var query = table.IsRecursive ? Recursive(table, scope) : Translate(table.Query, scope);
            query = Publish(table, query, scope);
            var names = query.IsOpen ? table.Alias.Columns : FromTranslator.UniqueNames(query.Columns);
            definitions.Add($"{SqlText.Name(table.Alias.Name)}{FromTranslator.NameList(names)} AS ({query.Sql})");
        }

        return $"WITH {(with.IsRecursive ? "RECURSIVE " : "")}{string.Join(", ", definitions)}";
    }

    private static BoundQuery Publish(CommonTable table, BoundQuery query, Scope scope)
    {
        query = query with { Columns = FromTranslator.Renamed(query, table.Alias) };
        scope.AddCte(table.Alias.Name, query);
        return query;
    }

    private BoundQuery Ordered(Query query, Scope scope, bool isShown)
    {
        var body = query switch
        {
            SetOperation operation => Combine(operation, scope),
            ValuesQuery values => Values(values, scope),
            PivotQuery pivot => Pivot(pivot, scope),
            _ => Describe((DescribeQuery)query, scope),
        };
        if (isShown && !body.IsOpen && body.Columns.Any(column => PaddedText.IsIn(column.Value.Type)))
        {
            var projection = new Projection(body);
            body = body with { Sql = projection.Select(projection.Values.ConvertAll(PaddedText.Pad)) };
        }

        if (query.OrderBy.Count == 0) return body;
        var result = new Scope(scope, Source.None);
        result.Outputs.AddRange(
            body.Columns.Select(column => column with { Value = new Value(SqlText.Name(column.Name), column.Value.Type) }));
        var keys = new OutputKeys(new ExpressionTranslator(context, result), body.IsOpen);
        // After a set operation, DuckDB sorts only by plain columns.
        var hasSortKeys = !body.IsOpen && body.Columns.Any(column => column.Value.Kind == Kind.Interval || column.Value.Type.IsEnum);
        return body with { Sql = (hasSortKeys ? $"SELECT * FROM ({body.Sql})" : body.Sql) + keys.OrderBy(query.OrderBy) };
    }

    private string Count(string keyword, Expr? count, Scope scope)
    {
        if (count is null) return "";
        var value = context.Casts.To(new ExpressionTranslator(context, scope).Translate(count), SqlType.Int8);
        return $" {keyword} {value.Constant ?? value.Sql}";
    }

    private BoundQuery Combine(SetOperation operation, Scope scope)
    {
        var left = Translate(operation.Left, scope);
        var right = Translate(operation.Right, scope);
        if (left.IsOpen || right.IsOpen || operation.Operator.EndsWith("NAME", StringComparison.Ordinal))
            return new BoundQuery($"({left.Sql}) {operation.Operator} ({right.Sql})", [], IsOpen: true);
        var first = new Projection(left);
        var second = new Projection(right);
        var pairs = Pair(first.Values, second.Values);
        if (operation.Operator != "UNION ALL") pairs = pairs.ConvertAll(pair => pair.ConvertAll(Comparisons.Groupable));
        var sql = $"({first.Select(pairs.ConvertAll(pair => pair[0]))}) {operation.Operator} "
            + $"({second.Select(pairs.ConvertAll(pair => pair[1]))})";
        return new BoundQuery(sql, [.. left.Columns.Zip(pairs, (column, pair) => column with { Value = pair[0] })]);
    }

    private List<List<Value>> Pair(List<Value> left, List<Value> right) => left.Count == right.Count
        ? [.. left.Zip(right, (one, other) => context.Casts.Unify([one, other]))]
        : throw Errors.Invalid("Both sides of a UNION, INTERSECT or EXCEPT must have the same number of columns.");

    // DuckDB casts each round to the types of the first, which would round a numeric.
    private BoundQuery Recursive(CommonTable table, Scope scope)
    {
        if (table.Query is not SetOperation { Operator: "UNION" or "UNION ALL", HasClauses: false } union)
            throw Errors.Unsupported($"The form of the recursive query \"{table.Alias.Name}\"",
                "Write a plain UNION of its start and its step.");
        var start = Translate(union.Left, scope);
        if (!start.IsOpen) start = Widened(start);
        Publish(table, start, scope);
        var step = Translate(union.Right, scope);
        if (start.IsOpen || step.IsOpen) return start with { Sql = $"({start.Sql}) {union.Operator} ({step.Sql})" };
        var projection = new Projection(step);
        var pairs = Pair(new Projection(start).Values, projection.Values);
        foreach (var (column, pair) in start.Columns.Zip(pairs))
        {
            if (pair[0].Kind == Kind.Unresolved || pair[0].Type.DuckDb == column.Value.Type.DuckDb) continue;
            throw Errors.Unsupported($"A recursive query whose column \"{column.Name}\" changes its type or scale",
                "Cast both to one type.");
        }

        return start with { Sql = $"({start.Sql}) {union.Operator} ({projection.Select(pairs.ConvertAll(pair => pair[1]))})" };
    }

    private BoundQuery Widened(BoundQuery query)
    {
        var projection = new Projection(query);
        var values = projection.Values.ConvertAll(value => value.Type.Declared is not null ? value : context.Casts.To(
            value, value.Kind == Kind.Numeric ? SqlType.Decimal(SqlType.MaxPrecision, value.Type.Scale) : value.Type.Base));
        return new BoundQuery(projection.Select(values), [.. query.Columns.Zip(values, (column, value) => column with { Value = value })]);
    }

    private BoundQuery Values(ValuesQuery query, Scope scope)
    {
        var expressions = new ExpressionTranslator(context, scope);
        var rows = query.Rows.Select(expressions.Translate).ToList();
        if (rows.Exists(row => row.Count != rows[0].Count)) throw Errors.Invalid("The rows of VALUES must all have the same length.");
        var columns = rows[0].Select((_, i) => context.Casts.Unify(rows.ConvertAll(row => row[i]))).ToList();
        var names = columns.Select((_, i) => $"column{i + 1}").ToList();
        var list = string.Join(", ", rows.Select((_, i) => $"({string.Join(", ", columns.Select(column => column[i]))})"));
        return new BoundQuery(
            $"SELECT * FROM (VALUES {list}) AS \"$values\"{FromTranslator.NameList(names)}",
            [.. names.Zip(columns, (name, column) => new Column(name, column[0]))]);
    }

    private BoundQuery Pivot(PivotQuery pivot, Scope scope)
    {
        var source = new FromTranslator(context, scope).Translate([pivot.Source]);
        var clauses = new ExpressionTranslator(context, new Scope(scope, FromTranslator.Unqualified(source))).Print(pivot.Clauses);
        return new BoundQuery($"{pivot.Keyword} {source.Sql} {clauses}", source.Columns, IsOpen: true);
    }

    private BoundQuery Describe(DescribeQuery query, Scope scope) =>
        new($"{query.Keyword} {Translate(query.Query, scope).Sql}", [], IsOpen: true);
}
