using System.Globalization;

namespace Pipeline.Sql;

/// <summary>Writes the query that adds up what members contribute: first for each member and group, then within bounds over the members.</summary>
internal static class MemberSql
{
    // A member's greatest contribution is a whole number of nine or ten digits, so that cents and most decimals stay exact.
    private const int Digits = 9;

    /// <summary>The name of the column that says whether a row stands for all groups that are too small.</summary>
    public const string Small = "small";

    /// <summary>What is added up for a query, in the order of its columns; an average has two numbers, of which the second counts its values.</summary>
    public static IReadOnlyList<MemberMeasure> Measures(MemberQuery query, MemberLimits limits) => [.. query.Columns.Index().SelectMany(column => Measures(column.Index, column.Item, limits))];

    /// <summary>The query. Its columns are <c>g0</c>, <c>g1</c>, … for the groups, <see cref="Small"/>, <c>members</c>, and <c>m0</c>, <c>m1</c>, … as texts for the measures.</summary>
    /// <param name="query">What is asked for.</param>
    /// <param name="limits">How much of a member counts.</param>
    /// <param name="gathersOthers">Whether groups that are too small are added up in one row.</param>
    public static string Write(MemberQuery query, MemberLimits limits, bool gathersOthers)
    {
        var groups = query.Groups.ToList();
        var names = groups.Select((_, i) => $"g{i}").ToList();
        var measures = Measures(query, limits);
        var parts = query.Columns.Index().Where(c => c.Item is { Sql: not null, Kind: not MemberColumnKind.Group }).Select(c => ByMember(c.Index, c.Item));
        var member = SqlText.Name(query.Member);
        var condition = query.Condition is { } where ? $"({where}) AND " : "";
        var byMember = $"SELECT {string.Concat(groups.Select((g, i) => $"{g.Sql} AS g{i}, "))}{member} AS who, count(*) AS n{string.Concat(parts)} FROM {SqlText.Name(query.Table)} WHERE {condition}{member} IS NOT NULL GROUP BY {string.Join(", ", Enumerable.Range(1, groups.Count + 1))}";
        if (groups.Count > 0)
        {
            // Which groups count of a member who is in many depends on that member alone.
            byMember = $"SELECT * FROM (SELECT *, row_number() OVER (PARTITION BY who ORDER BY hash(who, {string.Join(", ", names)}), {string.Join(", ", names)}) AS place FROM ({byMember}) AS a) AS b WHERE place <= {SqlText.Number(limits.Groups)}";
        }
        var sums = string.Concat(measures.Select((m, i) => $", sum({m.Sql}) AS m{i}"));
        var byGroup = $"SELECT {string.Concat(names.Select(n => $"{n}, "))}count(*) AS members{sums} FROM ({byMember}) AS c{(groups.Count == 0 ? "" : $" GROUP BY {string.Join(", ", names)}")}";
        var least = SqlText.Number(limits.Least);
        var texts = string.Concat(measures.Select((_, i) => gathersOthers ? $", CAST(sum(m{i}) AS VARCHAR) AS m{i}" : $", CAST(m{i} AS VARCHAR) AS m{i}"));
        if (!gathersOthers)
            return $"SELECT {string.Concat(names.Select(n => $"{n}, "))}false AS {Small}, members{texts} FROM ({byGroup}) AS d WHERE members >= {least}";
        var keys = string.Concat(names.Select(n => $"CASE WHEN members >= {least} THEN {n} END AS {n}, "));
        return $"SELECT {keys}members < {least} AS {Small}, CAST(sum(members) AS BIGINT) AS members{texts} FROM ({byGroup}) AS d GROUP BY {string.Join(", ", Enumerable.Range(1, names.Count + 1))}";
    }

    // How many values a member has in a group, and their sum or average.
    private static string ByMember(int index, MemberColumn column) =>
        $", count({column.Sql}) AS n{index}" + (column.Kind == MemberColumnKind.Values ? "" : $", CAST({(column.Kind == MemberColumnKind.Sum ? "sum" : "avg")}({column.Sql}) AS DOUBLE) AS v{index}");

    private static IEnumerable<MemberMeasure> Measures(int index, MemberColumn column, MemberLimits limits)
    {
        switch (column.Kind)
        {
            case MemberColumnKind.Rows:
                yield return new MemberMeasure(index, $"least(n, {SqlText.Number(limits.Rows)})", limits.Rows, 1, 0);
                break;
            case MemberColumnKind.Values:
                yield return Count(index, limits);
                break;
            case MemberColumnKind.Sum:
                var (least, most) = limits.Bounds[column.Name];
                var (scale, units) = ScaleOf(Math.Max(Math.Abs(least), Math.Abs(most)));
                yield return new MemberMeasure(index, $"CASE WHEN v{index} IS NULL THEN 0 ELSE CAST(round({Within(index, least, most)} * {Text(scale)}) AS BIGINT) END", units, scale, 0);
                break;
            case MemberColumnKind.Average:
                var (lowest, highest) = limits.Bounds[column.Name];
                var middle = lowest + (highest - lowest) / 2;
                var (fine, half) = ScaleOf(Math.Max(highest - middle, middle - lowest));
                yield return new MemberMeasure(
                    index, $"CASE WHEN v{index} IS NULL THEN 0 ELSE CAST(round(({Within(index, lowest, highest)} - {Text(middle)}) * {Text(fine)}) AS BIGINT) * least(n{index}, {SqlText.Number(limits.Rows)}) END",
                    checked(half * limits.Rows), fine, middle);
                yield return Count(index, limits);
                break;
        }
    }

    private static MemberMeasure Count(int index, MemberLimits limits) => new(index, $"least(n{index}, {SqlText.Number(limits.Rows)})", limits.Rows, 1, 0);

    private static string Within(int index, double least, double most) => $"greatest({Text(least)}, least({Text(most)}, v{index}))";

    private static (double Scale, long Units) ScaleOf(double most)
    {
        var scale = Math.Pow(10, Digits - Math.Ceiling(Math.Log10(most)));
        // One more for what rounding may add.
        return (scale, (long)Math.Ceiling(most * scale) + 1);
    }

    private static string Text(double value) => $"CAST({value.ToString("R", CultureInfo.InvariantCulture)} AS DOUBLE)";
}
