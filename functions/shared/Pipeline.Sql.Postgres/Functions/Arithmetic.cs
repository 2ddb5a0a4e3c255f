using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary>The operators + - * / and % on numbers.</summary>
internal static class Arithmetic
{
    // DuckDB keeps the result of two DECIMALs of up to this many digits in 64 bits, and fails if it overflows.
    private const int NarrowPrecision = 18;

    // A larger factor would make the last place of a cast float visible.
    private const int MaxExactFactorDigits = 4;
    private const int MaxExactScale = 22;

    public static Value Apply(string name, Value left, Value right, TranslationContext context)
    {
        var widest = left.Kind > right.Kind ? left.Type.Base : right.Type.Base;
        if (name is "/" or "%") right = NonZero(right, left);
        if (widest.IsInteger) return OfIntegers(name, left, right, widest, context);
        if (widest.IsFloat)
        {
            var type = left.Kind == right.Kind ? widest : SqlType.Float8;
            if (type != widest) context.Differs("A real is combined with other numbers in double precision");
            return new Value($"({Numerics.Convert(left, type)} {name} {Numerics.Convert(right, type)})", type);
        }

        if (name == "%") return Remainder(left, right);
        if (!left.Type.IsExact || !right.Type.IsExact) return Approximately(name, left, right);
        if (name == "/") return Decimals.CheckedQuotient(left, right);
        if (name != "*" || !IsTooLong(left.Type, right.Type)) return Exactly(name, left, right, widens: !context.DefinesColumns);
        var product = Decimals.RoundedProduct(left, right);
        if (!left.Type.IsRounded && !right.Type.IsRounded) context.Notify($"A product is rounded to {product.Type.Scale} decimal places.");
        return product;
    }

    public static Value Negate(Value value)
    {
        SqlNesting.EnsureStack();
        if (value.Type.IsExact) value = Numerics.Convert(value, value.Type.Base);
        // A numeric has no negative zero.
        var negated = new Value(value.Kind == Kind.Approximate ? $"(0 - {value})" : $"(- {value})", value.Type);
        return value.Exact is { } exact ? negated with { Exact = () => Negate(exact()) } : negated;
    }

    /// <summary>A divisor that fails the query if it is zero, where DuckDB would give null or infinity.</summary>
    public static Value NonZero(Value divisor, Value dividend)
    {
        if (Numerics.IsNonZeroConstant(divisor)) return divisor;
        // A null divided by zero is null. A long dividend is not repeated to find that out, as nested ones would double at each level.
        var hasDividend = CanRepeat(dividend) && CanRepeat(divisor) ? $" AND {dividend} IS NOT NULL" : "";
        return new Value(Let(divisor, x => Errors.FailIf($"{x} = 0{hasDividend}", "division by zero", x.Sql)), divisor.Type);
    }

    // Whether the decimal places of a product would crowd out its integer digits.
    private static bool IsTooLong(SqlType one, SqlType other) => one.Precision + other.Precision > SqlType.MaxPrecision
        && one.Scale + other.Scale > Decimals.MaxProductScale && Math.Max(one.Scale, other.Scale) <= Decimals.MaxProductScale;

    private static Value OfIntegers(string name, Value left, Value right, SqlType type, TranslationContext context)
    {
        if (name == "/") context.Differs("The quotient of two integers is an integer");
        return new Value($"({Widen(left)} {(name == "/" ? "//" : name)} {Widen(right)})", type);

        // DuckDB fits a plain literal to the other operand.
        Value Widen(Value value) => context.DefinesColumns || value.Sql == value.Constant ? value : value.As(type);
    }

    private static Value Exactly(string name, Value left, Value right, bool widens)
    {
        var one = Numerics.Convert(left, SqlType.AnyNumeric).Type;
        var other = Numerics.Convert(right, SqlType.AnyNumeric).Type;
        var scale = name == "*" ? one.Scale + other.Scale : Math.Max(one.Scale, other.Scale);
        var digits = name == "*" ? one.IntegerDigits + other.IntegerDigits : Math.Max(one.IntegerDigits, other.IntegerDigits) + 1;
        var type = SqlType.Decimal(digits + scale, scale) with
        {
            PrintsAlike = one.PrintsAlike && other.PrintsAlike,
            Rounding = SqlType.RoundingOf(one, other),
        };
        if (!widens) return new Value($"({left} {name} {right})", type);
        // To fit a sum into 38 digits, DuckDB must not drop places.
        if (name != "*" && digits + scale > SqlType.MaxPrecision) return Value.Cast($"{left.As(type)} {name} {right.As(type)}", type);
        var wide = type.Precision > NarrowPrecision ? SqlType.Decimal(SqlType.MaxPrecision, one.Scale) : one;
        return Value.Cast($"{left.As(wide)} {name} {right.As(other)}", type);
    }

    private static Value Remainder(Value left, Value right)
    {
        var printsAlike = left.Type.PrintsAlike && right.Type.PrintsAlike;
        left = Numerics.ToDecimal(left, 0);
        right = Numerics.ToDecimal(right, 0);
        var type = SqlType.Decimal(SqlType.MaxPrecision, Math.Max(left.Type.Scale, right.Type.Scale)) with { PrintsAlike = printsAlike };
        return new Value($"({left.As(type)} % {right.As(type)})", type);
    }

    private static Value Approximately(string name, Value left, Value right)
    {
        var sql = $"({Numerics.Convert(left, SqlType.Float8)} {name} {Numerics.Convert(right, SqlType.Float8)})";
        var result = new Value(name is "*" or "/" ? $"({sql} + 0.0)" : sql, SqlType.Approximate);
        var staysExact = name is "+" or "-" || (name == "*" && (IsSmallFactor(left) || IsSmallFactor(right)));
        if (!staysExact || !HasExact(left) || !HasExact(right)) return result;
        return result with { Exact = Exact };

        Value Exact()
        {
            var exact = Exactly(name, Numerics.ToDecimal(left, 0), Numerics.ToDecimal(right, 0), widens: true);
            return exact.As(SqlType.Decimal(SqlType.MaxPrecision, Math.Min(exact.Type.Scale, MaxExactScale)));
        }
    }

    private static bool HasExact(Value value) => value.Type.IsExact || value.Exact is not null;

    private static bool IsSmallFactor(Value value) => value.Type.IsExact
        && Numerics.Convert(value, SqlType.AnyNumeric).Type is { IntegerDigits: <= MaxExactFactorDigits, Scale: <= MaxExactFactorDigits };
}
