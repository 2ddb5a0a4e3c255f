using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary>Arrays of one dimension, which are DuckDB's lists.</summary>
internal static class ArrayFunctions
{
    public static void AddTo(Overloads table)
    {
        table.Add("unnest(any)", call => call[0], Traits.ReturnsSet);
        table.Add("generate_series(int4|int8, int4|int8, int4|int8?)", Series, Traits.ReturnsSet);
        table.Add("generate_series(numeric, numeric, numeric?)", NumericSeries, Traits.ReturnsSet);
        table.Add("generate_subscripts(any[], int4)", SqlType.ArrayOf(SqlType.Int4),
            "CAST(generate_series(1, CASE WHEN $2 = 1 THEN len($1) END) AS INTEGER[])", Traits.ReturnsSet);
        table.Add("cardinality length array_length(any[])", SqlType.Int4, "len($1)");
        table.Add("array_length array_upper(any[], int4)", SqlType.Int4, "CASE WHEN $2 = 1 AND len($1) > 0 THEN len($1) END",
            Traits.Differs);
        table.Add("array_lower(any[], int4)", SqlType.Int4, "CASE WHEN $2 = 1 AND len($1) > 0 THEN 1 END");
        table.Add("array_ndims(any[])", SqlType.Int4, "CASE WHEN len($1) > 0 THEN 1 END");
        table.Add("array_cat(any[], any[])", call => Concatenate(call[0], call[1], call.Context), Traits.TakesNulls);
        table.Add("array_append(any[], any)", call => Concatenate(call[0], Element(call, 1), call.Context), Traits.TakesNulls);
        table.Add("array_prepend(any, any[])", call => Concatenate(Element(call, 0), call[1], call.Context), Traits.TakesNulls);
        table.Add("array_position(any[], any)", Position, Traits.TakesNulls);
        table.Add("array_remove(any[], any)", Remove, Traits.TakesNulls);
        table.Add("array_to_string(any[], text, text?)", ToText, Traits.TakesNulls | Traits.Differs);
        table.Add("string_to_array(text, text, text?)", Split, Traits.TakesNulls | Traits.Differs);
        table.Add("string_to_table(text, text, text?)", Split, Traits.TakesNulls | Traits.ReturnsSet);
        table.Add("@> <@ &&(any[], any[])", Contains, Traits.Differs);
    }

    public static SqlException Multidimensional() =>
        Errors.Unsupported("An array of several dimensions or with bounds", "Use an array of one dimension, or JSON.");

    /// <summary>The strings of an array, without nulls, with a constant separator between them.</summary>
    public static string Join(Value strings, string separator) =>
        $"substr(list_aggr([''] || {strings}, 'string_agg', {separator}), length({separator}) + 1)";

    /// <summary>Bytes that sort as an array does, with null elements last.</summary>
    public static Value SortKey(Value array) =>
        new(Let(array, x => $"CASE WHEN {x} IS NOT NULL THEN create_sort_key({x}, 'ASC NULLS LAST') END"), SqlType.Bytea);

    public static Value Subscript(Value operand, Value index, TranslationContext context)
    {
        if (operand.Type.IsJson) throw Errors.Unsupported("A subscript of JSON", "Use -> or ->>.");
        if (operand.Type.Element is not { } element) return context.InDuckDb(sql => $"({sql[0]})[{sql[1]}]", operand, index);
        return new Value($"list_extract({operand}, {Bound(index, 0, context)})", element);
    }

    public static Value Slice(Value operand, Value? first, Value? last, TranslationContext context)
    {
        if (operand.Kind != Kind.Array) return new Value($"({operand})[{first}:{last}]", operand.Type);
        var start = first is null ? "1" : Bound(first, 1, context);
        return new Value($"list_slice({operand}, {start}, {(last is null ? "-1" : Bound(last, 0, context))})", operand.Type);
    }

    /// <summary>Joins two arrays, or an array and an element. A null array counts as empty, unless both are null.</summary>
    public static Value Concatenate(Value left, Value right, TranslationContext context)
    {
        context.Differs("Concatenation ignores a null array");
        var arrays = context.Casts.Unify([AsArray(left), AsArray(right)]);
        var sql = Let(arrays, x => $"CASE WHEN {x[0]} IS NOT NULL OR {x[1]} IS NOT NULL THEN list_concat({x[0]}, {x[1]}) END");
        return new Value(sql, arrays[0].Type);

        static Value AsArray(Value value) =>
            value.Kind is Kind.Array or Kind.Unknown or Kind.Unresolved ? value : Value.Array([value], value.Type);
    }

    // DuckDB counts negative positions from the end.
    private static string Bound(Value index, int min, TranslationContext context)
    {
        index = context.Casts.To(index, SqlType.Int4);
        if (index.Integer >= min) return index.Sql;
        context.Differs("A negative subscript is outside its array");
        return Let(index, x => StringFunctions.AtLeast(min, x.Sql));
    }

    private static Value Element(Call call, int index) => call.Casts.Resolve(call[index], call[1 - index].Type.Element ?? SqlType.Text);

    private static Value ArrayBeside(Call call, Value element) => call.Casts.Resolve(call[0], SqlType.ArrayOf(element.Type));

    private static Value Position(Call call)
    {
        var wanted = Element(call, 1);
        return Value.Cast(Bind([ArrayBeside(call, wanted), wanted], x =>
            $"list_position({Map(x[0], element => Comparisons.Compare("IS NOT DISTINCT FROM", element, x[1], call.Context))}, true)"),
                SqlType.Int4);
    }

    private static Value Remove(Call call)
    {
        var unwanted = Element(call, 1);
        var array = ArrayBeside(call, unwanted);
        return new Value(
            Bind([array, unwanted], x => Filter(x[0], element => Comparisons.Compare("IS DISTINCT FROM", element, x[1], call.Context).Sql)),
                array.Type);
    }

    private static Value ToText(Call call)
    {
        var strings = Map(call[0], element =>
        {
            var text = new TextOutput(call.Context).PrintShort(element).As(SqlType.Text);
            return call.Count == 3 ? Value.Text($"coalesce({text}, {call[2]})") : text;
        });
        return Value.Text(Join(strings, call[1].IsNull ? call[1].Sql : SqlText.Literal(call.Constant(1, ""))));
    }

    // A null separator splits between all characters, and an empty one nowhere.
    private static Value Split(Call call)
    {
        var pieces = new Value(
            Let(call[0], call[1], (text, separator) =>
                $"CASE WHEN {text} = '' THEN [] WHEN {separator} = '' AND {text} IS NOT NULL THEN [{text}] "
                + $"ELSE string_split({text}, coalesce({separator}, '')) END"),
            SqlType.ArrayOf(SqlType.Text));
        return call.Count == 3 ? Map(pieces, piece => Value.Text($"nullif({piece}, {call[2]})")) : pieces;
    }

    // A null element is in no array.
    private static Value Contains(Call call)
    {
        var arrays = Comparisons.Align(call.Name == "<@" ? [call[1], call[0]] : call.Arguments, call.Context);
        if (call.Name == "&&") return Value.Bool($"list_has_any({arrays[0]}, {arrays[1]})");
        return Value.Bool(
            Let(arrays, x => $"CASE WHEN {x[0]} IS NOT NULL THEN list_has_all({x[0]}, {x[1]}) AND list_count({x[1]}) = len({x[1]}) END"));
    }

    private static Value Series(Call call)
    {
        var step = call.Count == 3 ? $", {Arithmetic.NonZero(call[2], call[0])}" : "";
        var type = call.Arguments.All(argument => argument.Kind == Kind.Int4) ? SqlType.Int4 : SqlType.Int8;
        return Value.Cast($"generate_series({call[0].As(SqlType.Int8)}, {call[1].As(SqlType.Int8)}{step})", SqlType.ArrayOf(type));
    }

    private static Value NumericSeries(Call call)
    {
        var step = call.Count == 3 ? call[2] : LiteralReader.Number("1");
        var steps = call.Invoke("floor", Apply("/", Apply("-", call[1], call[0]), step)).As(SqlType.Int8);
        return Map(new Value($"generate_series(0, {steps})", SqlType.ArrayOf(SqlType.Int8)), count =>
        {
            var value = Apply("+", call[0], Apply("*", count, step));
            return value with { Type = value.Type with { PrintsAlike = value.Type.PrintsAlike && value.Type.Scale == call[0].Type.Scale } };
        });

        Value Apply(string name, Value left, Value right) => Arithmetic.Apply(name, left, right, call.Context);
    }
}
