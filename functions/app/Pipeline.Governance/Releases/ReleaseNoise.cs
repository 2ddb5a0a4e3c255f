using System.Numerics;
using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Governance;

/// <summary>The exact totals of a group, which stay in the region.</summary>
/// <param name="IsSmall">Whether the row stands for all groups with fewer than k members.</param>
/// <param name="Group">The values that are grouped by.</param>
/// <param name="Members">How many members it has.</param>
/// <param name="Sums">What its members contribute to each measure.</param>
internal sealed record ExactTotals(bool IsSmall, IReadOnlyList<JsonElement> Group, long Members, IReadOnlyList<BigInteger> Sums);

/// <summary>Turns exact totals into what may leave: with noise that covers any one member, and without groups that would show that somebody is in the data.
/// The answer as a whole is (epsilon, delta)-differentially private for members.</summary>
internal sealed class ReleaseNoise
{
    /// <summary>The probability that a group appears because of one member.</summary>
    public const double Delta = 1e-6;

    private readonly MemberQuery _query;
    private readonly ReleaseSpec _spec;
    private readonly DiscreteLaplace _noise;
    private readonly IReadOnlyList<MemberMeasure> _measures;
    private readonly double _share;

    public ReleaseNoise(MemberQuery query, ReleaseSpec spec, DiscreteLaplace noise)
    {
        (_query, _spec, _noise, _measures) = (query, spec, noise, MemberSql.Measures(query, LimitsOf(spec)));
        // The number of members, each measure, and the members of the others are told apart, and share what the answer takes.
        _share = spec.Epsilon / (1 + _measures.Count + (GathersOthers(query, spec) ? 1 : 0));
    }

    /// <summary>How much of a member counts.</summary>
    public static MemberLimits LimitsOf(ReleaseSpec spec) => new(spec.Least, spec.MemberGroups ?? 1, spec.MemberRows ?? 1, spec.Bounds);

    /// <summary>Whether there is a row for the groups that are not shown.</summary>
    public static bool GathersOthers(MemberQuery query, ReleaseSpec spec) => spec.Others && query.Groups.Any();

    /// <summary>The fewest members, with noise, with which a group is shown. A group with k members is shown with the probability <see cref="Delta"/> at
    /// most, so that nobody can tell whether it has k or one less, when it is not shown at all.</summary>
    public double Threshold => _spec.Least + Math.Ceiling(MemberScale * Math.Log(Groups / Delta));

    private int Groups => _query.Groups.Any() ? _spec.MemberGroups ?? 1 : 1;

    private double MemberScale => Groups / _share;

    /// <summary>The columns of the answer.</summary>
    public IReadOnlyList<ReleasedColumn> Columns => [.. _query.Columns.Select((column, index) =>
    {
        var measures = _measures.Where(m => m.Column == index).ToList();
        return column.Kind switch
        {
            MemberColumnKind.Group => new ReleasedColumn(column.Name, column.Type.StartsWith("ENUM", StringComparison.Ordinal) ? "VARCHAR" : column.Type, ReleasedKind.Group, [], 0),
            MemberColumnKind.Members => new ReleasedColumn(column.Name, "BIGINT", ReleasedKind.Count, [MemberScale], 0),
            MemberColumnKind.Sum => new ReleasedColumn(column.Name, "DOUBLE", ReleasedKind.Sum, [ScaleOf(measures[0]) / measures[0].Scale], 0),
            MemberColumnKind.Average => new ReleasedColumn(column.Name, "DOUBLE", ReleasedKind.Average, [.. measures.Select(m => ScaleOf(m) / m.Scale)], measures[0].Middle),
            _ => new ReleasedColumn(column.Name, "BIGINT", ReleasedKind.Count, [ScaleOf(measures[0])], 0),
        };
    })];

    /// <summary>How far counts and sums may be off.</summary>
    public IReadOnlyList<ReleaseMargin> Margins =>
        [.. Columns.Where(c => c.Kind is ReleasedKind.Count or ReleasedKind.Sum).Select(c => new ReleaseMargin(c.Name, TotalsMerger.MarginOf(c)))];

    /// <summary>The rows of the answer, in no order that tells anything.</summary>
    public IReadOnlyList<ReleasedRow> Rows(IReadOnlyList<ExactTotals> exact)
    {
        var rows = new List<ReleasedRow>();
        var others = new ExactTotals(true, [], 0, [.. _measures.Select(_ => BigInteger.Zero)]);
        foreach (var group in exact)
        {
            if (!group.IsSmall && Show(group, isOthers: false) is { } row)
                rows.Add(row);
            else
                others = others with { Members = others.Members + group.Members, Sums = [.. others.Sums.Zip(group.Sums, (a, b) => a + b)] };
        }
        rows.Sort((a, b) => string.CompareOrdinal(KeyOf(a), KeyOf(b)));
        if (GathersOthers(_query, _spec) && Show(others, isOthers: true) is { } rest)
            rows.Add(rest);
        return rows;
    }

    /// <summary>A group's values as a text that no other group has.</summary>
    public static string KeyOf(ReleasedRow row) => JsonSerializer.Serialize(row.Group);

    private ReleasedRow? Show(ExactTotals group, bool isOthers)
    {
        if (group.Members < _spec.Least)
            return null;
        var members = group.Members + _noise.Draw(MemberScale);
        if ((double)members < Threshold)
            return null;
        var totals = new List<double>();
        foreach (var (index, column) in _query.Columns.Index())
        {
            if (column.Kind == MemberColumnKind.Members)
                totals.Add((double)members);
            foreach (var (number, measure) in _measures.Index().Where(m => m.Item.Column == index))
                totals.Add((double)(group.Sums[number] + _noise.Draw(ScaleOf(measure))) / measure.Scale);
        }
        return new ReleasedRow(isOthers, isOthers ? [.. _query.Groups.Select(_ => s_null)] : group.Group, totals);
    }

    private double ScaleOf(MemberMeasure measure) => measure.Most * (double)Groups / _share;

    private static readonly JsonElement s_null = JsonSerializer.SerializeToElement<object?>(null);
}
