namespace Pipeline.Sql.Postgres;

/// <summary>Translates a FROM clause, and finds the columns that it brings into scope.</summary>
internal sealed class FromTranslator(TranslationContext context, Scope outer)
{
    private int _unnamed;

    public static string NameList(IReadOnlyList<string> names) =>
        names.Count == 0 ? "" : $"({string.Join(", ", names.Select(SqlText.Name))})";

    /// <summary>Names by which DuckDB can tell columns apart. In PostgreSQL, they may be equal or differ only by case.</summary>
    public static List<string> UniqueNames(IReadOnlyList<Column> columns)
    {
        var taken = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        return [.. columns.Select((column, i) => taken.Add(column.Name) ? column.Name : $"{column.Name}${i + 1}")];
    }

    /// <summary>The columns of a query under the names that an alias gives the first of them.</summary>
    public static IReadOnlyList<Column> Renamed(BoundQuery query, TableAlias alias)
    {
        if (query.IsOpen) return alias.Columns.Count == 0 ? query.Columns : [];
        if (alias.Columns.Count > query.Columns.Count)
            throw Errors.Invalid($"\"{alias.Name}\" has {query.Columns.Count} columns, but {alias.Columns.Count} are named.");
        return [.. query.Columns.Select((column, i) => column with { Name = alias.Columns.ElementAtOrDefault(i) ?? column.Name })];
    }

    /// <summary>A source whose columns are written without their table, as PIVOT and CHECK need.</summary>
    public static Source Unqualified(Source source) => new(
        source.Sql, [],
            [.. source.Columns.Select(column => column with { Value = new Value(SqlText.Name(column.Name), column.Value.Type) })]);

    public Source Translate(IReadOnlyList<FromItem> items) =>
        items.Aggregate(Source.None, (earlier, item) => earlier.And(Translate(item, earlier)));

    private Source Translate(FromItem item, Source earlier)
    {
        SqlNesting.EnsureStack();
        context.Count(earlier.Sql);
        switch (item)
        {
            case TableSource table:
                return Table(table);
            case SubquerySource subquery:
                var query = new QueryTranslator(context).Translate(subquery.Query, subquery.IsLateral ? new Scope(outer, earlier) : outer);
                return Aliased(query with { Sql = $"({query.Sql})" }, subquery.Alias ?? Unnamed());
            case FunctionSource function:
                var alias = function.Alias ?? new TableAlias(function.Call.Name, []);
                var expressions = new ExpressionTranslator(context, new Scope(outer, earlier));
                return Aliased(new TableFunctionTranslator(expressions).Translate(function, alias.Name), alias, isFunction: true);
            case SampledSource sampled:
                var whole = Translate(sampled.Source, earlier);
                return whole with { Sql = whole.Sql + sampled.Clause };
            case PivotSource pivot:
                var source = Translate(pivot.Source, earlier);
                var clause = new ExpressionTranslator(context, new Scope(outer, Unqualified(source))).Print(pivot.Clause);
                return Aliased(new BoundQuery($"{source.Sql} {clause}", source.Columns, IsOpen: true), pivot.Alias ?? Unnamed());
            default:
                return Join((JoinSource)item, earlier);
        }
    }

    private TableAlias Unnamed() => new($"$subquery{++_unnamed}", []);

    private Source Table(TableSource source)
    {
        var table = source.Table;
        var cte = table.Parts is [var name] ? outer.FindCte(name) : null;
        if (cte is not null) context.Declare(table.Parts[0]);
        var rows = cte is null ? Stored(table) : cte with { Sql = table.Quoted };
        var aliased = Aliased(rows, source.Alias ?? new TableAlias(table.Parts[^1], []));
        if (cte is null && context.PrimaryKeys.GetValueOrDefault(table.Sql) is [_, ..] key)
        {
            var columns = aliased.Columns.Where((_, i) => key.Contains(rows.Columns[i].Name));
            aliased = aliased with { Relations = [aliased.Relations[0] with { PrimaryKey = [.. columns] }] };
        }

        return aliased with { Sql = source.Alias is null && table.Parts.Count == 1 ? table.Sql : aliased.Sql + table.Version };
    }

    private BoundQuery Stored(TableName table)
    {
        var columns = context.ColumnsOf(table)?.Select(column => new Column(column.Name, Value.Null(SqlType.OfColumn(column))));
        return new BoundQuery(table.Quoted, [.. columns ?? []], IsOpen: columns is null);
    }

    private Source Aliased(BoundQuery rows, TableAlias alias, bool isFunction = false)
    {
        context.Declare(alias.Name);
        var renamed = Renamed(rows, alias);
        var names = UniqueNames(renamed);
        var prefix = SqlText.Name(alias.Name);
        var columns = renamed.Zip(names, (column, name) =>
            new Column(column.Name, new Value($"{prefix}.{SqlText.Name(name)}", context.Casts.Resolve(column.Value).Type))).ToList();
        var namesColumns = isFunction || !names.SequenceEqual(rows.Columns.Select(column => column.Name));
        var list = NameList(namesColumns && !rows.IsOpen ? names : alias.Columns);
        var scalar = isFunction && columns is [var only] ? only with { Name = alias.Name } : null;
        return new Source($"{rows.Sql} AS {prefix}{list}", [new Relation(alias.Name, columns, rows.IsOpen) { Scalar = scalar }], columns);
    }

    private Source Join(JoinSource join, Source earlier)
    {
        var left = Translate(join.Left, earlier);
        var right = Translate(join.Right, earlier.And(left));
        var both = left.And(right);
        var keys = join.IsNatural ? [.. left.Columns.Select(c => c.Name).Intersect(right.Columns.Select(c => c.Name))] : join.Using;
        var keywords = $"{join.Kind.ToUpperInvariant()} JOIN";
        var condition = join.IsNatural ? " ON true" : "";
        if (join.On is not null)
        {
            condition = $" ON {new ExpressionTranslator(context, new Scope(outer, both)).Condition(join.On)}";
        }
        else if (both.IsOpen && (join.IsNatural || keys.Count > 0))
        {
            keywords = join.IsNatural ? $"NATURAL {keywords}" : keywords;
            condition = join.IsNatural ? "" : $" USING {NameList(keys)}";
            both = both with { Columns = [.. both.Columns.Where(column => !keys.Contains(column.Name))] };
        }
        else if (keys.Count > 0)
        {
            (condition, var columns) = Using(join.Kind, keys, left, right);
            both = both with { Columns = columns };
        }

        var sql = $"{left.Sql} {keywords} {(join.Right is JoinSource ? $"({right.Sql})" : right.Sql)}{condition}";
        return (join.Kind is "semi" or "anti" ? left : both) with { Sql = sql };
    }

    private (string Condition, List<Column> Columns) Using(string kind, IReadOnlyList<string> keys, Source left, Source right)
    {
        var pairs = keys.Select(key => (Left: Key(left, key), Right: Key(right, key))).ToList();
        var others = left.Columns.Except(pairs.Select(pair => pair.Left)).Concat(right.Columns.Except(pairs.Select(pair => pair.Right)));
        List<Column> columns = [.. pairs.Select(pair => pair.Left with { Value = Merge(pair.Left.Value, pair.Right.Value) }), .. others];
        if (!left.Columns.Take(keys.Count).SequenceEqual(pairs.Select(pair => pair.Left)))
            context.Differs("The columns of USING come first");
        var equalities = pairs.ConvertAll(pair => Comparisons.Compare("=", pair.Left.Value, pair.Right.Value, context));
        // DuckDB's own stars and ASOF joins need the USING.
        var isPlain = equalities.Zip(pairs).All(test => test.First.Sql == $"({test.Second.Left.Value} = {test.Second.Right.Value})");
        var keepsUsing = isPlain || kind.StartsWith("asof", StringComparison.Ordinal);
        return (keepsUsing ? $" USING {NameList(keys)}" : $" ON {string.Join(" AND ", equalities)}", columns);

        static Column Key(Source side, string name) => Scope.Single(side.Columns, name)
            ?? throw Errors.Invalid($"One side of the join has no column \"{name}\" for USING.");

        Value Merge(Value one, Value other)
        {
            var sides = context.Casts.Unify([one, other]);
            if (kind.EndsWith("full", StringComparison.Ordinal)) return new Value($"coalesce({sides[0]}, {sides[1]})", sides[0].Type);
            return kind.EndsWith("right", StringComparison.Ordinal) ? sides[1] : sides[0];
        }
    }
}
