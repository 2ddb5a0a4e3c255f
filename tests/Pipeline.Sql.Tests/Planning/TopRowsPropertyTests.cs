using System.Globalization;
using CsCheck;
using Pipeline.Sql;

namespace Pipeline.Tests.Sql;

/// <summary>The row groups that a top N keeps have all of its rows, with nulls, ties, deleted rows and missing statistics.</summary>
public sealed class TopRowsPropertyTests(ITestOutputHelper output)
{
    private static readonly Gen<Group> s_group =
        from start in Gen.Int[0, 30]
        from values in Gen.Frequency((5, Gen.Int[start, start + 6].Select(value => (int?)value)), (1, Gen.Const((int?)null))).Array[1, 6]
        from deleted in Gen.Frequency((4, Gen.Const(0)), (1, Gen.Int[0, values.Length]))
        from known in Gen.Frequency((6, Gen.Const(7)), (1, Gen.Int[0, 7]))
        select new Group(values, deleted, known);

    private int _skipped;

    [Fact]
    public Task KeepRowGroups_ForATopN_KeepsAllOfItsRows() =>
        Gen.Select(s_group.Array[1, 12], Gen.OneOf("INTEGER", "DECIMAL(9,1)"), Gen.Bool, Gen.Bool, Gen.Int[1, 8]).SampleAsync(
            600, output, c => CheckAsync(c.Item1, c.Item2, c.Item3, c.Item4, c.Item5), () => _skipped > 20 ? [] : ["skipped row groups"]);

    private async Task CheckAsync(Group[] groups, string type, bool isDescending, bool nullsFirst, int count)
    {
        var sql = $"from t order by v {(isDescending ? "desc" : "asc")} nulls {(nullsFirst ? "first" : "last")} limit {count}";
        var plan = await new QueryPlanner().PlanAsync(sql, [new TableSchema("t", [new ColumnSchema("v", type)])], "t", default);

        var kept = await ScanPruner.KeepRowGroupsAsync(plan.Reads[0].Filter, [.. groups.Select(group => group.Statistics)], default);

        // A second sort key may prefer any of the rows that tie with the last.
        var all = Ranks(groups);
        var last = all.Take(count).LastOrDefault();
        Assert.Equal(all.Where(rank => rank <= last), Ranks(groups.Where((_, i) => kept[i])).Where(rank => rank <= last));
        _skipped += kept.Count(isKept => !isKept);

        List<int> Ranks(IEnumerable<Group> some) => [.. some.SelectMany(group => group.Values.Skip(group.Deleted))
            .Select(value => (isDescending ? -value : value) ?? (nullsFirst ? int.MinValue : int.MaxValue)).Order()];
    }

    // Its first rows are deleted. The bits of Known say whether it has a minimum, a maximum and a null count.
    private sealed record Group(int?[] Values, int Deleted, int Known)
    {
        public RowGroupStatistics Statistics => new(Values.Length, new Dictionary<string, ColumnStatistics>
        {
            ["v"] = new(Bound(Values.Min(), 1), Bound(Values.Max(), 2), (Known & 4) > 0 ? Values.Count(value => value is null) : null),
        })
        {
            Deleted = Deleted,
        };

        private string? Bound(int? value, int bit) => (Known & bit) > 0 ? value?.ToString(CultureInfo.InvariantCulture) : null;
    }
}
