namespace Pipeline.Sql.Postgres;

/// <summary>PostgreSQL's conversions between types, and its rules for when they are implicit.</summary>
internal sealed class Casts(TranslationContext context)
{
    /// <summary>Whether a function's argument is converted without a cast.</summary>
    public static bool IsImplicit(SqlType from, SqlType to)
    {
        if (from.Kind is Kind.Unknown or Kind.Unresolved) return true;
        if (from.Element is { } element && to.Element is { } wanted) return IsImplicit(SqlNesting.Descend(element), wanted);
        if ((from.IsNumber && to.IsNumber) || (from.IsDateOrTimestamp && to.IsDateOrTimestamp)) return from.Base.Kind <= to.Kind;
        // A jsonb column is stored as json.
        return from.Kind == to.Kind || (from.IsJson && to.IsJson);
    }

    /// <summary>Converts a value as a cast does.</summary>
    public Value To(Value value, SqlType type)
    {
        SqlNesting.EnsureStack();
        if (type.Kind == Kind.Unresolved || value.Kind == Kind.Unresolved) return value;
        if (value.IsNull) return NullOf(value, type);
        if (type.Declared is not null && value.Kind == Kind.Text) return value.As(type);
        if (value is { Kind: Kind.Unknown or Kind.Text, Constant: { } text }) return FromLiteral(text, type);
        if (value.Type.IsNumber && type.IsNumber) return Numerics.Convert(value, type);
        if (value.Kind == Kind.Array && type.Element is { } element) return ToArray(value, element);
        if (value.Kind == type.Kind) return value.As(type with { PrintsAlike = type.PrintsAlike && value.Type.PrintsAlike });
        if (type.Kind == Kind.Text) return Value.Text(new TextOutput(context).Print(value));
        if (value.Kind == Kind.Other && type.IsJson) return JsonBuilders.ToJson(value, context);
        if (value.Kind == Kind.Other || type.Kind == Kind.Other) return value.As(type);
        if (value.Kind == Kind.Text) return TextInput.Parse(value, type, context.Zone);
        return Convert(value, type);
    }

    /// <summary>An untyped literal as text, and any other value as it is.</summary>
    public Value Resolve(Value value) => value.Kind == Kind.Unknown ? To(value, SqlType.Text) : value;

    /// <summary>An untyped literal as the type of what stands beside it, and any other value as it is.</summary>
    public Value Resolve(Value value, SqlType beside) => value switch
    {
        { Kind: not Kind.Unknown } => value,
        { Constant: { } label } when beside.IsEnum => Enums.Literal(label, beside),
        { Constant: { } text } when beside.IsPadded => PaddedText.Literal(text),
        _ => To(value, beside.Declared is null ? beside.Base : beside),
    };

    /// <summary>Converts values to their common type, as for CASE, UNION and VALUES. DuckDB's own rule can drop decimal places.</summary>
    public List<Value> Unify(IReadOnlyList<Value> values)
    {
        if (CommonType(values) is not { } category) return [.. values.Select(value => new Value(value.Sql, SqlType.Unresolved))];
        var typed = values.Select(value => value.IsNull ? value : Resolve(value, category)).ToList();
        var common = CommonType(typed)!;
        return typed.ConvertAll(value => To(value, common.Kind == Kind.Unknown ? SqlType.Text : common));
    }

    /// <summary>Converts a value for a column. A number is rounded; other changes are left to the lossless cast of every write.</summary>
    public Value Assign(Value value, SqlType column)
    {
        if (value is { IsNull: true, Parameter: 0 }) return Value.Null(SqlType.Unknown);
        var isExact = column.Kind == Kind.Text || (value.Type.IsDateOrTimestamp && column.IsDateOrTimestamp);
        // A default is also written by what is no statement, and so does not remove the padding.
        if (column.IsPadded && value is { Kind: Kind.Unknown or Kind.Text, Constant: { } padded }) return PaddedText.Literal(padded);
        var assigned = isExact ? To(value, column.Base) : Resolve(value, column);
        if (assigned.Type.IsNumber && column.IsNumber && IsRounded(assigned, column)) return To(assigned, column);
        // A long VALUES list is planned fastest with plain strings.
        var isPlain = assigned.Type.IsDateOrTimestamp && assigned.Kind == column.Kind && !context.DefinesColumns;
        return isPlain && assigned.Constant is { } text ? Value.Literal(text, SqlType.Text) : assigned;
    }

    /// <summary>The array of some values.</summary>
    public Value ArrayOf(IReadOnlyList<Value> elements, SqlType typeIfEmpty)
    {
        if (elements.Any(element => element.Kind == Kind.Array)) throw ArrayFunctions.Multidimensional();
        var unified = Unify(elements);
        var type = unified.Count == 0 ? typeIfEmpty : unified[0].Type;
        return type.Kind == Kind.Unresolved ? new Value($"[{string.Join(", ", unified)}]", type) : Value.Array(unified, type);
    }

    private static bool IsRounded(Value number, SqlType column)
    {
        if (!number.Type.IsExact) return number.Kind != column.Kind && column.Kind != Kind.Float8;
        // A column that was declared without a scale would keep all digits in PostgreSQL, so it rejects those that it cannot keep.
        var keepsAllDigits = column.DuckDb == SqlType.StoredNumeric.DuckDb && number.Type.Rounding != Rounding.Quotient;
        if (column.IsExact) return number.Type.Scale > column.Scale && !keepsAllDigits;
        return (number.Constant?.Count(char.IsAsciiDigit) ?? number.Type.Precision) > Numerics.DigitsOf(column);
    }

    // Null if PostgreSQL has none; DuckDB may still find one.
    private static SqlType? CommonType(IEnumerable<Value> values) =>
        values.Aggregate((SqlType?)SqlType.Unknown, (common, value) => common is null ? null : Wider(common, value.Type));

    private static SqlType? Wider(SqlType one, SqlType other)
    {
        SqlNesting.EnsureStack();
        if (one.Kind > other.Kind) (one, other) = (other, one);
        if (one.Kind == Kind.Unresolved || other.Kind == Kind.Unresolved) return null;
        if (one.Kind == Kind.Unknown || one == other) return other;
        if (one.Element is { } element)
            return other.Element is { } inner && Wider(element, inner) is { } both ? SqlType.ArrayOf(both) : null;
        if (!IsImplicit(one, other) || other.Kind == Kind.Other) return null;
        var printsAlike = one.PrintsAlike && other.PrintsAlike && one.Scale == other.Scale;
        var scale = Math.Max(one.Scale, other.Scale);
        return other.Kind switch
        {
            Kind.Numeric => SqlType.Decimal(Math.Max(one.IntegerDigits, other.IntegerDigits) + scale, scale) with
            {
                PrintsAlike = printsAlike,
                Rounding = SqlType.RoundingOf(one, other),
            },
            Kind.Approximate => other,
            Kind.Text when one.IsPadded && other.IsPadded => PaddedText.Mixed,
            Kind.Json => other with { PrintsAlike = printsAlike },
            _ => other.Base,
        };
    }

    private Value NullOf(Value value, SqlType type)
    {
        if (value.Parameter > 0) context.Parameters.Infer(value.Parameter, type);
        var isApproximate = value.Type.IsFloat || value.Kind == Kind.Approximate;
        if (type == SqlType.AnyNumeric) type = isApproximate ? SqlType.Approximate : SqlType.Decimal(1, value.Type.Scale);
        if (type.Element == SqlType.AnyNumeric) type = SqlType.ArrayOf(SqlType.StoredNumeric);
        return Value.Null(type) with { Parameter = value.Parameter };
    }

    private Value FromLiteral(string text, SqlType type)
    {
        if (type.Element is { } element)
        {
            var elements = LiteralReader.Elements(text, type)
                .ConvertAll(item => item is null ? Value.Null(SqlType.Unknown) : Value.Literal(item, SqlType.Unknown));
            return ToArray(Value.Array(elements, SqlType.Unknown), element);
        }

        if (type.Kind == Kind.Numeric) context.Differs("A quoted number keeps all its decimal places");
        if (type.Kind == Kind.Interval && text.Contains('.')) context.Differs("Fractions in an interval go to the smaller units");
        var literal = LiteralReader.Read(text, type, context.Zone);
        return type.IsNumber ? Numerics.Convert(literal, type) : literal;
    }

    private Value ToArray(Value array, SqlType element)
    {
        if (array.Elements is { } elements)
            return ArrayOf([.. elements.Select(item => To(item, element))], element == SqlType.AnyNumeric
                ? SqlType.StoredNumeric : element);
        return array.Type.Element == element ? array : Lambdas.Map(array, item => To(item, element));
    }

    private Value Convert(Value value, SqlType type) => (value.Kind, type.Kind) switch
    {
        (Kind.TimestampTz, Kind.Timestamp or Kind.Date or Kind.Time) =>
            new Value(context.Zone.ToLocal(value.Sql), SqlType.Timestamp).As(type),
        (Kind.Date or Kind.Timestamp, Kind.TimestampTz) => new Value(context.Zone.ToInstant(value.As(SqlType.Timestamp).Sql), type),
        (Kind.Date, Kind.Timestamp) or (Kind.Timestamp, Kind.Date or Kind.Time) => value.As(type),
        (Kind.Time, Kind.Interval) => new Value($"to_microseconds(epoch_us({value}))", type),
        (Kind.Interval, Kind.Time) => new Value($"(TIME '00:00:00' + {value})", type),
        (Kind.Bool, Kind.Int2 or Kind.Int4 or Kind.Int8) or (Kind.Int2 or Kind.Int4 or Kind.Int8, Kind.Bool) => value.As(type),
        (Kind.Json or Kind.Jsonb, Kind.Json or Kind.Jsonb) => value.As(type with { PrintsAlike = false }),
        (Kind.Json or Kind.Jsonb, Kind.Bool or Kind.Float4 or Kind.Float8) => To(value.As(SqlType.Text), type),
        (Kind.Json or Kind.Jsonb, _) when type.IsExact => To(To(value.As(SqlType.Text), SqlType.AnyNumeric), type),
        _ => throw Errors.Invalid($"Cannot cast type {value.Type.Name} to {type.Name}.", ErrorCodes.TypeMismatch),
    };
}
