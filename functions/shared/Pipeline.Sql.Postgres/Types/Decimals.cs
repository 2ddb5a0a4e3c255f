using static Pipeline.Sql.Postgres.Lambdas;
using static Pipeline.Sql.Postgres.Numerics;

namespace Pipeline.Sql.Postgres;

/// <summary>
/// Quotients and long products of exact numbers, rounded half away from zero. DuckDB would divide in floating point, and a product's
/// decimal places would leave no room for its integer digits. What does not fit 128 bits is an error, never a wrong number.
/// </summary>
internal static class Decimals
{
    /// <summary>The decimal places of a quotient. With more, .NET's <c>decimal</c> could not hold everyday amounts.</summary>
    public const int QuotientScale = 16;

    /// <summary>A product with more places than this has fewer than 14 integer digits.</summary>
    public const int MaxProductScale = 24;

    private const int MaxRoundedScale = 20;

    // No intermediate value has more places than this, unless an operand has, which leaves it 17 integer digits.
    private const int WorkingScale = 21;
    private const int MinDigitsPerStep = 4;

    // The product of two such fractions fits.
    private const int MaxFractionDigits = 37;

    // How many digits of a quotient must be right.
    private const int MinSignificantDigits = 5;

    /// <summary>A <see cref="Quotient"/> that fails where it is too small for its scale. PostgreSQL would choose another.</summary>
    public static Value CheckedQuotient(Value dividend, Value divisor)
    {
        var quotient = Quotient(dividend, divisor);
        var scale = quotient.Type.Scale;
        var divisorDigits = divisor.Constant?.All(c => char.IsAsciiDigit(c) || c == '.') == true
            ? divisor.Constant.Split('.')[0].Length : divisor.Type.Precision - divisor.Type.Scale;
        // The last places of a rounded dividend are noise already.
        if (dividend.Type.IsRounded || dividend.Type.Scale + divisorDigits + MinSignificantDigits <= scale) return quotient;
        var message = $"A quotient that is too small for {scale} decimal places is not supported. Cast an operand to double precision.";
        return new Value(Let(dividend, divisor, (x, y) =>
        {
            var units = $"abs(CAST({x} AS DOUBLE) / CAST({y} AS DOUBLE) * {PowerOfTen(scale)})";
            var isInexact = $"abs({units} - round({units})) * {PowerOfTen(MinSignificantDigits)} > {units}";
            return Errors.FailIf(isInexact, message, Quotient(x, y).Sql);
        }), quotient.Type);
    }

    /// <summary>The quotient of two exact numbers. The divisor has been checked for zero.</summary>
    public static Value Quotient(Value dividend, Value divisor)
    {
        var scale = dividend.Type.IsRounded ? QuotientScale : Math.Max(dividend.Type.Scale, QuotientScale);
        var type = SqlType.Rounded(Math.Min(scale, MaxFractionDigits - 1));
        if (PowerOfTenIn(divisor) is { } exponent && dividend.Type.Scale + exponent <= type.Scale)
            return Value.Cast($"{Wide(dividend)} * {PowerOfTen(-exponent)}", type);

        // One more digit decides the rounding.
        var shift = type.Scale + 1 + divisor.Type.Scale - dividend.Type.Scale;
        var first = Math.Clamp(WorkingScale - dividend.Type.Scale, 0, Math.Max(0, shift));
        var digits = LongDivision(
            Integer($"{Unscaled(dividend)} * {PowerOfTen(first)}"), Integer($"{Unscaled(divisor)} * {PowerOfTen(Math.Max(0, -shift))}"),
            shift - first, Math.Max(MinDigitsPerStep, WorkingScale - divisor.Type.Scale));
        return Value.Cast($"CAST({digits} AS DECIMAL(38,0)) * {PowerOfTen(-type.Scale - 1)}", type);
    }

    /// <summary>The product of two numerics with up to <see cref="MaxProductScale"/> places each.</summary>
    public static Value RoundedProduct(Value left, Value right)
    {
        var rounding = SqlType.RoundingOf(left.Type, right.Type) == Rounding.Quotient ? Rounding.Quotient : Rounding.Product;
        var type = SqlType.Rounded(Math.Clamp(Math.Max(left.Type.Scale, right.Type.Scale), QuotientScale, MaxRoundedScale), rounding);
        var excess = Math.Max(0, left.Type.Scale + right.Type.Scale - MaxFractionDigits);
        // The three terms have one sign, and only the last has more places than an operand.
        return Value.Cast(Let(Wide(left), Wide(right), (x, y) => string.Join(" + ",
            Value.Cast($"trunc({x}) * {y}", type),
            Value.Cast($"{Fraction(x, 0)} * trunc({y})", type),
            Value.Cast($"{Fraction(x, excess / 2)} * {Fraction(y, excess - (excess / 2))}", type))), type);

        static Value Fraction(Value value, int dropped) =>
            Value.Cast($"{value} - trunc({value})", SqlType.Decimal(SqlType.MaxPrecision, value.Type.Scale - dropped));
    }

    /// <summary>The digits of an exact number, without its point.</summary>
    public static string Unscaled(Value value) =>
        value.Type.Scale == 0 ? $"CAST({value} AS HUGEINT)" : $"CAST(replace(CAST({value} AS VARCHAR), '.', '') AS HUGEINT)";

    private static Value Wide(Value value) => value.As(SqlType.Decimal(SqlType.MaxPrecision, value.Type.Scale));

    private static Value Integer(string sql) => new($"({sql})", SqlType.FromDuckDb("HUGEINT"));

    // The exponent of a constant such as 100.0; null for other values.
    private static int? PowerOfTenIn(Value value) =>
        value.Constant?.Split('.') is [['1', .. var zeros], .. var fraction] && string.Concat([zeros, .. fraction]).All('0'.Equals)
            ? zeros.Length : null;

    // The integer quotient with further digits, which each step gets from the remainder of the one before.
    private static string LongDivision(Value dividend, Value divisor, int furtherDigits, int digitsPerStep)
    {
        if (furtherDigits <= 0) return $"{dividend} // {divisor}";
        return Let(dividend, divisor, (x, y) =>
        {
            var rest = x.Sql;
            var quotient = $"{rest} // {y}";
            for (var done = 0; done < furtherDigits; done += digitsPerStep)
            {
                var factor = PowerOfTen(Math.Min(digitsPerStep, furtherDigits - done));
                rest = $"({rest} % {y} * {factor})";
                quotient = $"({quotient}) * {factor} + {rest} // {y}";
            }

            return quotient;
        });
    }
}
