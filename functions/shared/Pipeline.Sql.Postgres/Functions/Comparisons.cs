namespace Pipeline.Sql.Postgres;

/// <summary>Comparing and sorting. Columns stay bare wherever DuckDB compares alike, so that conditions still prune files.</summary>
internal static class Comparisons
{
    public static bool IsComparison(string name) =>
        name is "=" or "<>" or "<" or "<=" or ">" or ">=" or "IS DISTINCT FROM" or "IS NOT DISTINCT FROM";

    public static bool IsOrdering(string name) => name is "<" or "<=" or ">" or ">=";

    public static Value Compare(string name, Value left, Value right, TranslationContext context)
    {
        var sides = Align([left, right], context, IsOrdering(name));
        if (IsOrdering(name) && sides[0].Kind == Kind.Array) sides = sides.ConvertAll(ArrayFunctions.SortKey);
        return Value.Bool($"({sides[0]} {name} {sides[1]})");
    }

    /// <summary>Converts values so that DuckDB compares them with each other as PostgreSQL does.</summary>
    public static List<Value> Align(IReadOnlyList<Value> operands, TranslationContext context, bool isOrdering = false)
    {
        var widest = operands.MaxBy(operand => operand.Kind)!.Type;
        var literalType = operands[0].Kind == Kind.Unknown || operands[0].Type.IsNumber ? widest : operands[0].Type;
        var values = operands.Select(operand => context.Casts.Resolve(operand, literalType)).ToList();
        values.ForEach(value => EnsureComparable(value.Type));
        if (isOrdering) values.ForEach(value => Enums.EnsureIsNoArray(value.Type));
        if (isOrdering && values.Find(value => value.Type.IsEnum) is { } label)
            return values.ConvertAll(value => Enums.Position(value, label.Type));
        if (values.Exists(value => value.Type.IsPadded)) return values.ConvertAll(PaddedText.Comparable);
        if (values.TrueForAll(value => value.Type.IsNumber)) return AlignNumbers(values, context);
        if (values.TrueForAll(value => value.Kind == Kind.Interval)) return values.ConvertAll(value => SortKey(value, context));
        var needsZone = widest.Kind == Kind.TimestampTz && context.Zone != Zone.Utc;
        return needsZone || widest.Kind == Kind.Array ? context.Casts.Unify(values) : values;
    }

    /// <summary>Whether DuckDB would sort the values of a type in another order.</summary>
    public static bool NeedsSortKey(SqlType type)
    {
        Enums.EnsureIsNoArray(type);
        return type.Kind == Kind.Interval || type.IsEnum;
    }

    /// <summary>What to sort a value by. To DuckDB, '1 day -2 hours' is longer than '23 hours'.</summary>
    public static Value SortKey(Value value, TranslationContext context)
    {
        if (!NeedsSortKey(value.Type)) return value;
        if (value.Type.IsEnum)
        {
            context.Differs("An enum sorts in the order of its labels");
            return Enums.Position(value, value.Type);
        }

        context.Differs("Intervals compare by their total length");
        return new Value($"epoch_us({value})", SqlType.Int8);
    }

    /// <summary>A value that fails the query where DuckDB would not group it with those that are equal in PostgreSQL.</summary>
    public static Value Groupable(Value value)
    {
        EnsureComparable(value.Type);
        if (value.Kind != Kind.Interval) return value;
        var sql = Lambdas.Let(value, x => Errors.FailIf(
            $@"contains(CAST({x} AS VARCHAR), '-') AND regexp_matches(CAST({x} AS VARCHAR), '(^| )\d')",
            "Grouping intervals whose parts have different signs is not supported. Use justify_interval().", x.Sql));
        return new Value(sql, value.Type);
    }

    /// <summary>Rejects JSON, which DuckDB would compare as text.</summary>
    public static void EnsureComparable(SqlType type)
    {
        if ((type.Element ?? type).IsJson) throw Errors.Unsupported("Comparing, sorting or grouping JSON", "Extract a value with ->>.");
    }

    private static List<Value> AlignNumbers(List<Value> values, TranslationContext context)
    {
        var widest = values.Max(value => value.Kind);
        if (widest == Kind.Approximate) return values.ConvertAll(Numerics.Normalize);
        // Beside a subquery, DuckDB would drop decimal places to fit both sides into one DECIMAL.
        var digits = values.Max(value => value.Type.IntegerDigits) + values.Max(value => value.Type.Scale);
        if (widest == Kind.Numeric && digits > SqlType.MaxPrecision) return context.Casts.Unify(values);
        if (widest < Kind.Float4 || values.TrueForAll(value => value.Kind == widest)) return values;
        if (widest == Kind.Float4) context.Differs("A real is compared with other numbers in double precision");
        return values.ConvertAll(value =>
            context.DefinesColumns && widest == Kind.Float8 ? value : Numerics.Convert(value, SqlType.Float8));
    }
}
