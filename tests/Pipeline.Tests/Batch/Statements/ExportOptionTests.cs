using ClosedXML.Excel;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>The workbooks and CSV files of COPY TO.</summary>
[Trait("Tier", "Full")]
public sealed class ExportOptionTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly ClusterSession _session = new(shared.Cluster);

    [Fact]
    public async Task Workbook_HasSheetsWidthsAndFormats_AndNumbersToCalculateWith()
    {
        await _session.RunAsync("""
            copy (from (select 'Shops' as sheet, i % 2 as shop, sum(i) as units, 12.5::decimal(38,18) as price
                        from range(5) r(i) group by all
                        union all by name select 'Notes' as sheet, '=1+1' as note) order by sheet desc, shop)
            to 'lake:a.xlsx' (sheet_by sheet, number_formats (price '0.00 €'), widths (units 30))
            """);

        using var workbook = new XLWorkbook(Path.Combine(shared.Cluster.Lake, "a.xlsx"));
        Assert.Equal(["Shops", "Notes"], workbook.Worksheets.Select(sheet => sheet.Name));
        var shops = workbook.Worksheet("Shops");
        Assert.Equal(["shop", "units", "price"], shops.Row(1).CellsUsed().Select(cell => cell.GetText()));
        Assert.Equal(35, shops.Evaluate("SUM(B2:C3)").GetNumber());
        Assert.Equal("0.00 €", shops.Cell("C2").Style.NumberFormat.Format);
        Assert.InRange(shops.Column(2).Width, 29, 30);
        Assert.Equal("=1+1", workbook.Worksheet("Notes").Cell("A2").GetText());
    }

    [Theory]
    [InlineData("", "'=1+1,-2")]
    [InlineData("(escape_formulas false)", "=1+1,-2")]
    [InlineData("(escape_formulas true)", "'=1+1,-2")]
    public async Task Csv_WithAFormula_EscapesItByDefault(string options, string row)
    {
        var job = await _session.RunJobAsync($"copy (select '=1+1' as note, -2 as n) to 'lake:a.csv' {options}");

        Assert.Equal(["note,n", row], await File.ReadAllLinesAsync(Path.Combine(shared.Cluster.Lake, "a.csv")));
        Assert.Empty(job.Output!.Warnings ?? []);
    }

    [Theory]
    [InlineData("t.tsv", "", "note\tn\n=\"a\t-2\n")]
    [InlineData("t.bed", "(format tsv, header false)", "=\"a\t-2\n")]
    [InlineData("t.csv", "(header false, escape_formulas false)", "\"=\"\"a\",-2\r\n")]
    public async Task Text_HasTabsOrCommas_WithOrWithoutAHeader(string file, string options, string expected)
    {
        var job = await _session.RunJobAsync($"copy (select '=\"a' as note, -2 as n) to 'lake:{file}' {options}");

        Assert.Equal(expected, await File.ReadAllTextAsync(Path.Combine(shared.Cluster.Lake, file)));
        Assert.Empty(job.Output!.Warnings ?? []);
    }

    [Theory]
    [InlineData("'lake:b.parquet' (header false)", "Only CSV and TSV")]
    [InlineData("'lake:b.xlsx' (sheet_by name)", "cannot name a sheet")]
    [InlineData("'lake:b.xlsx' (widths (nmae 9))", "nmae")]
    [InlineData("'lake:b.csv' (sheet 'a')", "Only a workbook")]
    public async Task Option_ThatCannotApply_WritesNothing(string target, string expected)
    {
        var reply = await _session.TryAsync($"copy (select 'a/b' as name, 1 as n) to {target}");

        Assert.Contains(expected, $"{reply}", StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(shared.Cluster.Lake, "b.*"));
    }
}
