namespace Pipeline.Sql.Postgres;

/// <summary>The functions that take values of any type.</summary>
internal static class Conditionals
{
    public static void AddTo(Overloads table)
    {
        table.Add("coalesce greatest least(any, any...)", OfCommonType, Traits.TakesNulls);
        table.Add("nullif(any, any)", NullIf, Traits.TakesNulls);
        table.Add("num_nulls(any, any...)", call => Count(call, "IS NULL"), Traits.TakesNulls);
        table.Add("num_nonnulls(any, any...)", call => Count(call, "IS NOT NULL"), Traits.TakesNulls);
        table.Add("pg_typeof(any)", TypeOf, Traits.TakesNulls);
        table.Same("grouping(any, any...)", SqlType.Int4, Traits.TakesNulls);
        table.Same("gen_random_uuid()", SqlType.Uuid);
    }

    private static Value OfCommonType(Call call)
    {
        var values = call.Casts.Unify(call.Arguments);
        var type = values[0].Type;
        if (call.Name == "coalesce") return new Value($"coalesce({string.Join(", ", values)})", type);
        Comparisons.EnsureComparable(type);
        if (!Comparisons.NeedsSortKey(type)) return new Value($"{call.Name}({string.Join(", ", values)})", type);
        return new Value(Lambdas.Let(Value.Array(values, type), all =>
        {
            var keys = Lambdas.Map(all, value => Comparisons.SortKey(value, call.Context));
            return $"list_extract({all}, list_position({keys}, list_{(call.Name == "least" ? "min" : "max")}({keys})))";
        }), type);
    }

    // The result has the type that the comparison gives its first operand.
    private static Value NullIf(Call call)
    {
        var first = call.Casts.Resolve(call[0], call[1].Type);
        var second = call.Casts.Resolve(call[1], first.Type);
        if (first.Type.IsNumber && !first.Type.IsFloat && second.Type.IsNumber && !second.Type.IsInteger)
            first = Numerics.Convert(first, second.Type.IsFloat ? SqlType.Float8 : SqlType.AnyNumeric);
        var sql = Lambdas.Let(first, second, (x, y) => $"CASE WHEN {Comparisons.Compare("=", x, y, call.Context)} THEN NULL ELSE {x} END");
        return new Value(sql, first.Type);
    }

    private static Value Count(Call call, string test) =>
        new($"({string.Join(" + ", call.Arguments.Select(argument => $"CAST({argument} {test} AS INTEGER)"))})", SqlType.Int4);

    // The argument stays, as it may be an aggregate.
    private static Value TypeOf(Call call) => Value.Text(call[0].Kind == Kind.Unresolved ? $"lower(typeof({call[0]}))"
        : $"coalesce({SqlText.Literal(call[0].Type.Name)}, CAST({call[0]} AS VARCHAR))");
}
