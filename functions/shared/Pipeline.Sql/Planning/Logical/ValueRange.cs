using System.Globalization;
using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Values of a column, for estimates: integers as they are, dates and timestamps in days.</summary>
internal readonly record struct ValueRange(double Min, double Max)
{
    /// <summary>A value as such a number; null for other types.</summary>
    public static double? NumberOf(string type, string? text) =>
        JoinKey.HashedAs(type) == "BIGINT" ? long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null
        : type is "DATE" or "TIMESTAMP" && DateTime.TryParse(text, CultureInfo.InvariantCulture, out var time)
            ? (double)time.Ticks / TimeSpan.TicksPerDay : null;

    /// <summary>The values that pass an inequality of a column with literals; null for any other condition.</summary>
    public static ValueRange? Of(JsonObject condition, ExpressionCompiler compiler)
    {
        if (compiler.ColumnOf(condition.Object("left") ?? condition.Object("input")) is not { } column) return null;
        return condition.Type() switch
        {
            "COMPARE_LESSTHAN" or "COMPARE_LESSTHANOREQUALTO" when Literal("right") is { } max => new(double.NegativeInfinity, max),
            "COMPARE_GREATERTHAN" or "COMPARE_GREATERTHANOREQUALTO" when Literal("right") is { } min => new(min, double.PositiveInfinity),
            "COMPARE_BETWEEN" when (Literal("lower"), Literal("upper")) is ({ } min, { } max) => new(min, max),
            _ => null,
        };

        double? Literal(string name)
        {
            var value = condition.Object(name) is { } cast && cast.IsExpression("CAST") ? cast.Object("child") : condition.Object(name);
            return NumberOf(column.Type, value.ConstantText() ?? value.WholeNumber()?.ToString(CultureInfo.InvariantCulture));
        }
    }

    /// <summary>The share of its values that lie in all of some ranges.</summary>
    public double ShareIn(IEnumerable<ValueRange> ranges)
    {
        var common = ranges.Aggregate(this, (a, b) => new ValueRange(Math.Max(a.Min, b.Min), Math.Min(a.Max, b.Max)));
        return Math.Max(0, common.Max - common.Min + 1) / (Max - Min + 1);
    }
}
