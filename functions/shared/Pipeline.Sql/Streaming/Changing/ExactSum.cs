using System.Globalization;

namespace Pipeline.Sql;

/// <summary>
/// The sum of floating-point values that can be retracted. Each value is cut into integer limbs, which are summed without rounding
/// (Kulisch's accumulator), so a large value that comes and goes leaves no trace.
/// </summary>
internal static class ExactSum
{
    // A HUGEINT has room for the limbs of 2^38 rows.
    private const int LimbBits = 88;
    private const int MinExponent = -1074;
    private const int MaxExponent = 1023;
    private const int MantissaBits = 53;

    /// <summary>An expression over aggregates.</summary>
    /// <param name="value">The value of a row.</param>
    /// <param name="sign">1 for a row that is added, and -1 for one that is retracted.</param>
    /// <param name="sum">Writes the sum of an expression.</param>
    public static string Sql(string value, string sign, Func<string, string> sum)
    {
        var number = $"CAST({value} AS DOUBLE)";
        var limbs = new List<string>();
        for (var low = MinExponent; low <= MaxExponent; low += LimbBits)
        {
            var bits = low + LimbBits > MaxExponent ? number : $"({number} % {Power(low + LimbBits)})";
            var limb = $"CASE WHEN abs({number}) >= {Power(low)} AND abs({number}) < {Power(low + LimbBits + MantissaBits)} "
                + $"THEN CAST(trunc({bits} / {Power(low)}) * {sign} AS HUGEINT) END";
            limbs.Add($"CAST(coalesce({sum(limb)}, 0) AS DOUBLE) * {Power(low)}");
        }

        var special = ((string[])["inf", "-inf", "nan"]).Select(name => $"CAST('{name}' AS DOUBLE)")
            .Select(other => $"CASE WHEN {sum($"CASE WHEN {number} = {other} THEN {sign} END")} > 0 THEN {other} ELSE 0 END");
        return $"({string.Join(" + ", limbs.Concat(special))})";
    }

    private static string Power(int exponent) =>
        $"CAST('{(exponent > MaxExponent ? "inf" : Math.ScaleB(1, exponent).ToString("R", CultureInfo.InvariantCulture))}' AS DOUBLE)";
}
