namespace Pipeline.Sql.Postgres;

/// <summary>Translates a function in FROM. There, any function is a table, and its alias also names its only column.</summary>
internal sealed class TableFunctionTranslator(ExpressionTranslator expressions)
{
    private readonly TranslationContext _context = expressions.Context;

    /// <summary>The function's rows, as SQL that can stand before an alias.</summary>
    public BoundQuery Translate(FunctionSource source, string alias)
    {
        var call = source.Call;
        if (_context.Catalog.Rename(call.Name) is not null) return OneRow(source, alias);
        if (!FunctionTable.ReturnsSet(call.Name))
            return ForbiddenFunctions.WhyNotInFrom(call.Name) is null && call.Name != "repeat" ? InDuckDb(source) : OneRow(source, alias);
        if (source.Alias is not { Columns.Count: > 0 }) _context.Differs("The alias of a function in FROM names its column");
        var arguments = expressions.Translate(call.Arguments);
        if (call.Name == "unnest" && arguments.Count > 1) return Zip(source, arguments.ConvertAll(array => new Column("unnest", array)));
        if (call.Name.Contains("_each", StringComparison.Ordinal)) return Zip(source, JsonFunctions.Each(call.Name, arguments, _context));
        var list = FunctionTable.Apply(call.Name, arguments, _context);
        if (list.Type.Element is { IsInteger: true } type && call.Name == "generate_series") return Series(source, alias, arguments, type);
        return Zip(source, [new Column(call.Name.Contains("array_elements", StringComparison.Ordinal) ? "value" : alias, list)]);
    }

    private static BoundQuery Rows(FunctionSource source, string sql, IEnumerable<Column> columns) =>
        new(sql, [.. source.HasOrdinality ? columns.Append(new Column("ordinality", Value.Null(SqlType.Int8))) : columns]);

    private static string Ordinality(FunctionSource source) => source.HasOrdinality ? " WITH ORDINALITY" : "";

    private BoundQuery OneRow(FunctionSource source, string alias)
    {
        var value = _context.Casts.Resolve(expressions.Translate(source.Call));
        if (value.Kind == Kind.Unresolved && !FunctionTable.Has(source.Call.Name) && _context.Catalog.Rename(source.Call.Name) is null)
            return new BoundQuery(value.Sql, [], IsOpen: true);
        return Rows(source, $"(SELECT {value}{(source.HasOrdinality ? ", CAST(1 AS BIGINT)" : "")})", [new Column(alias, value)]);
    }

    // Unlike a list, the table function has no limit on its length.
    private BoundQuery Series(FunctionSource source, string alias, List<Value> arguments, SqlType type)
    {
        var bounds = string.Join(", ", arguments.Select(argument => _context.Casts.To(argument, SqlType.Int8)));
        var sql =
            $"(SELECT * REPLACE (CAST(n AS {type.DuckDb}) AS n) FROM generate_series({bounds}){Ordinality(source)} AS \"$series\"(n))";
        return Rows(source, sql, [new Column(alias, Value.Null(type))]);
    }

    private static BoundQuery Zip(FunctionSource source, List<Column> lists)
    {
        var columns = lists.Select(list => list with { Value = Value.Null(list.Value.Type.Element ?? SqlType.Unresolved) });
        if (lists is [var only]) return Rows(source, $"unnest({only.Value}){Ordinality(source)}", columns);
        var items = lists.ConvertAll(list => $"unnest({list.Value})");
        var length = $"greatest({string.Join(", ", lists.Select(list => $"len({list.Value})"))})";
        if (source.HasOrdinality) items.Add($"unnest(generate_series(1, {length}))");
        return Rows(source, $"(SELECT {string.Join(", ", items)})", columns);
    }

    private BoundQuery InDuckDb(FunctionSource source)
    {
        var call = new DuckDbCall(source.Call.Name, source.Call.Arguments, expressions);
        var sql = call.Print(call.Operands.Select(operand => operand.Sql)) + Ordinality(source);
        var row = _context.TypeInDuckDb(stubs => $"(SELECT \"$row\" FROM {call.Print(stubs)} AS \"$row\")", call.Operands);
        if (row.Kind != Kind.Other) return new BoundQuery(sql, [], IsOpen: true);
        var fields = DuckDbType.Parse(row.DuckDb).Children;
        return Rows(source, sql, fields.Select(field => new Column(field.Field!, Value.Null(SqlType.FromDuckDb(field.Type)))));
    }
}
