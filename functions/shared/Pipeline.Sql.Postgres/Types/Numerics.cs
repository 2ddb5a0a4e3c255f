using System.Globalization;
using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary>
/// PostgreSQL's <c>numeric</c>, which has any number of digits. It is a DECIMAL, exact up to 38 digits and an error beyond; see also
/// <see cref="Decimals"/>. A root, a logarithm or a cast float is a DOUBLE. Rounding that would turn 1.005 into 1.00, so it is rounded
/// from its 15 reliable digits.
/// </summary>
internal static class Numerics
{
    private const int ReliableDigits = 15;
    private const int QuotientScale = Decimals.QuotientScale;

    // Up to this scale, a DECIMAL is cast to a DOUBLE directly.
    private const int MaxOperandScale = 6;

    // Rounding to more places than this would show the errors that sums and products of floats collect.
    private const int MaxExactPlaces = 10;

    private static readonly SqlType s_quotient = SqlType.Decimal(SqlType.MaxPrecision, QuotientScale);

    /// <summary>Casts a number to another type of number.</summary>
    public static Value Convert(Value value, SqlType type)
    {
        if (type == SqlType.AnyNumeric) return ToAnyNumeric(value);
        if (value.Kind == type.Kind && value.Type.DuckDb == type.DuckDb) return value with { Type = type };
        if (value is { Type.IsExact: true, Constant: { } constant })
        {
            if (!type.IsExact) return Value.Literal(constant, type);
            if (value.Type.Scale == type.Scale) return value.As(type) with { Constant = constant };
        }

        if (value.Type.IsFloat && type.Kind == Kind.Numeric) return FromDigits(value, type).As(type);
        if (value.Kind == Kind.Approximate && type.IsExact) return ToDecimal(value, type.Scale).As(type);
        // DuckDB's cast from DECIMAL can miss the nearest float.
        var needsText = value.Kind == Kind.Numeric && (type.Kind == Kind.Float4 || (!type.IsExact && value.Type.Scale > MaxOperandScale));
        return (needsText ? value.As(SqlType.Text) : value).As(type) with { Exact = null };
    }

    /// <summary>A numeric as a DECIMAL that can be rounded to some decimal places.</summary>
    public static Value ToDecimal(Value value, int places)
    {
        if (value.Kind != Kind.Approximate) return value;
        if (value.Exact is { } exact && places <= MaxExactPlaces) return exact();
        var guarded = Let(value, x => Errors.FailIf($"abs({x}) >= 1e{ReliableDigits - 1 - places}",
            $"Rounding a computed numeric to {ReliableDigits} digits or more is not supported. Keep fewer, or use double precision.",
                x.Sql));
        return WithoutUnderflow(new Value(guarded, SqlType.Float8),
            SqlType.Decimal(SqlType.MaxPrecision, Math.Max(0, places) + QuotientScale));
    }

    /// <summary>A DOUBLE with only the reliable digits of a number, so that equal numerics compare as equal.</summary>
    public static Value Normalize(Value value)
    {
        var message = $"Comparing a computed numeric of over {ReliableDigits} digits is not supported. Round it, or use double precision.";
        var digits = Let(Convert(value, SqlType.Float8), x => Errors.FailIf($"abs({x}) >= 1e{ReliableDigits}", message, Digits(x)));
        return Value.Cast(digits, SqlType.Approximate);
    }

    /// <summary>The quotient of two numerics without its fraction.</summary>
    public static Value WholeQuotient(Value dividend, Value divisor)
    {
        Value[] operands = [ToDecimal(dividend, 0), ToDecimal(divisor, 0)];
        var common = SqlType.Decimal(SqlType.MaxPrecision, operands.Max(operand => operand.Type.Scale));
        var sql = string.Join(" // ", operands.Select(operand => Decimals.Unscaled(operand.As(common))));
        return Value.Cast(sql, SqlType.Decimal(SqlType.MaxPrecision, 0));
    }

    /// <summary>A literal such as 1000 or 0.001.</summary>
    public static string PowerOfTen(int exponent) =>
        exponent >= 0 ? $"1{new string('0', exponent)}" : $"0.{new string('0', -exponent - 1)}1";

    public static bool IsNonZeroConstant(Value value) =>
        double.TryParse(value.Constant, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && number != 0;

    private static Value ToAnyNumeric(Value value)
    {
        if (value.Type.IsFloat)
            return Value.Cast(Digits(value), SqlType.Approximate) with { Exact = () => WithoutUnderflow(value, s_quotient) };
        if (value.Kind == Kind.Approximate || value.Type.DuckDb.StartsWith("DECIMAL", StringComparison.Ordinal)) return value;
        var digits = value.Constant?.TrimStart('-').Length ?? value.Type.Precision;
        return value.As(SqlType.Decimal(digits, 0)) with { Constant = value.Constant };
    }

    /// <summary>How many digits of a float PostgreSQL trusts.</summary>
    public static int DigitsOf(SqlType type) => type.Kind == Kind.Float4 ? 6 : ReliableDigits;

    private static string Digits(Value value) => $"printf('%.{DigitsOf(value.Type)}g', {value.As(SqlType.Float8)})";

    // DuckDB rounds '9e-5' up to 0.01, so it gets no text whose digits all lie beyond the scale.
    private static Value FromDigits(Value value, SqlType type) =>
        Value.Cast(Let(value, x => $"CASE WHEN abs({x}) < 2e-{type.Scale + 1} THEN '0' ELSE {Digits(x)} END"), type);

    // A tiny number keeps its sign, which ceil() and floor() depend on.
    private static Value WithoutUnderflow(Value value, SqlType type) => Value.Cast(
        Let(value, x => $"CASE WHEN abs({x}) < 1e-{type.Scale} THEN sign({x}) || 'e-{type.Scale}' ELSE {Digits(x)} END"), type);
}
