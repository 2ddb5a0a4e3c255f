using System.Text.Json;
using Pipeline.Governance;

namespace Pipeline.Tests.Governance.Releases;

/// <summary>How the totals of several regions become one result.</summary>
public sealed class TotalsMergerTests
{
    private static readonly ReleasedColumn[] s_columns =
    [
        new("ward", "VARCHAR", ReleasedKind.Group, [], 0), new("people", "BIGINT", ReleasedKind.Count, [2], 0), new("cost", "DOUBLE", ReleasedKind.Sum, [10], 0), new("age", "DOUBLE", ReleasedKind.Average, [5, 1], 50),
    ];

    [Fact]
    public void Rows_OfTwoRegions_AreSumsAndAveragesByTheNumbersOfValues()
    {
        // Averages of 40 over 100 values and of 60 over 300 values.
        var totals = new TotalsMerger([Answer("westeurope", Row("eyes", 100, 5_000, -1_000, 100)), Answer("northeurope", Row("eyes", 300, 7_000.5, 3_000, 300), Row("heart", 80, 1, 0, 80))]);

        var rows = totals.Rows().ToList();

        Assert.Equal(["ward", "people", "people_margin", "cost", "cost_margin", "age", "age_margin", "regions"], totals.Columns.Select(c => c.Name));
        Assert.Equal([400L, 12_000.5, 55.0, "northeurope, westeurope"], [rows[0][1], rows[0][3], rows[0][5], rows[0][7]]);
        Assert.Equal([80L, 1.0, 50.0, "northeurope"], [rows[1][1], rows[1][3], rows[1][5], rows[1][7]]);
        // Two draws of noise with a scale of 2: both are within 2 ln 40 with 95 %.
        Assert.Equal(15L, rows[0][2]);
        Assert.Equal(6L, rows[1][2]);
    }

    [Fact]
    public void Rows_OfOthers_AreTogetherAndLast()
    {
        var others = new ReleasedRow(true, [JsonSerializer.SerializeToElement<string?>(null)], [50, 1, 0, 50]);
        var totals = new TotalsMerger([Answer("westeurope", others) with { Others = true }, Answer("northeurope", others, Row("eyes", 100, 1, 0, 100)) with { Others = true }]);

        var rows = totals.Rows().ToList();

        Assert.Equal([false, true], rows.Select(r => r[^2]));
        Assert.Equal(100L, rows[1][1]);
    }

    [Fact]
    public void Merge_OfOtherColumns_SaysWhichRegionsDiffer() => Assert.Contains(
        "different columns in northeurope and westeurope",
        Assert.Throws<SpecException>(() => new TotalsMerger([Answer("westeurope"), Answer("northeurope") with { Columns = s_columns[..2] }])).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("VARCHAR) AS x, (SELECT 1")]
    [InlineData("STRUCT(a INTEGER)")]
    public void Fault_OfATypeThatIsNone_IsFound(string type) => Assert.NotNull(TotalsMerger.Fault(Answer("westeurope") with { Columns = [s_columns[0] with { Type = type }] }));

    [Fact]
    public void Fault_OfAShortRow_IsFound()
    {
        Assert.Null(TotalsMerger.Fault(Answer("westeurope", Row("eyes", 1, 2, 3, 4))));
        Assert.NotNull(TotalsMerger.Fault(Answer("westeurope", Row("eyes", 1, 2, 3))));
    }

    private static ReleaseAnswer Answer(string region, params ReleasedRow[] rows) => new("by-ward", region, default, default, s_columns, Others: false, rows);

    private static ReleasedRow Row(string ward, params double[] totals) => new(false, [JsonSerializer.SerializeToElement(ward)], totals);
}
