using System.Text;
using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Jobs;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Cli;

/// <summary>Tab-separated output, and output without a header.</summary>
public sealed class TabSeparatedTests : IDisposable
{
    // Quotes, commas and the first characters of formulas are ordinary in SAM.
    private const string Rows = "select 'chr1' as chrom, 99 as first, null as score, '=' as mate, '@\"a,é' as quality";
    private const string Row = "chr1\t99\t\t=\t@\"a,é\n";

    private readonly TemporaryFolder _folder = new();

    public TabSeparatedTests() => Directory.CreateDirectory(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(Rows, "rows.tsv", $"chrom\tfirst\tscore\tmate\tquality\n{Row}")]
    [InlineData(Rows, "rows.sam --output tsv --no-header", Row)]
    [InlineData("select 'a' || chr(9) || 'b' as line", "lines.tsv --no-header", "a\tb\n")]
    [InlineData("select 'é' as \"a\n\"\"b\", 2 as c", "rows.csv --no-header", "é,2\r\n")]
    public async Task Save_WritesTheValuesAsTheyAre(string query, string arguments, string expected)
    {
        var run = await RunAsync(["query", query, "--save", .. arguments.Split(' ')]);

        Assert.True(run.ExitCode == ExitCode.Ok, run.Error);
        Assert.Equal(expected, Encoding.UTF8.GetString(await File.ReadAllBytesAsync(_folder[arguments.Split(' ')[0]])));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("select 1 as a, 'x' || chr(9) as b", "rows.tsv", "The column 'b' has a tab or a line break")]
    [InlineData("select 'x' || chr(10) as b", "rows.tsv", "The column 'b' has a tab or a line break")]
    [InlineData("select 1", "rows.json --no-header", "--no-header only applies to csv and tsv")]
    public async Task Save_WhatTheFormatCannotHold_WritesNothing(string query, string arguments, string said)
    {
        var run = await RunAsync(["query", query, "--save", .. arguments.Split(' ')]);

        Assert.NotEqual(ExitCode.Ok, run.ExitCode);
        Assert.Contains(said, run.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(_folder.Path, "rows.*"));
    }

    [Fact]
    public void Listing_OfRandomFields_HasEachOnceWithoutItsHeader()
    {
        var random = new Random(TestTier.Seed(115));
        string?[] Record() =>
            [.. Enumerable.Range(0, 3).Select(_ => random.Next(6) == 0 ? null : random.GetString("a \"\t,\r\n\\", random.Next(4)))];
        var records = Enumerable.Range(0, 300).Select(_ => Record()).ToList();
        using var expected = new StringWriter();
        records.ForEach(record => CsvText.WriteRecord(expected, CsvFormulas.Escape([.. record])));

        var tabbed = Listing(OutputFormat.Tsv)
            .Split('\n')[..^1].Select(line => line.Split('\t').Select(System.Text.RegularExpressions.Regex.Unescape));

        Assert.Equal(expected.ToString(), Listing(OutputFormat.Csv));
        Assert.Equal(records.Select(record => record.Select(field => field ?? "")), tabbed);

        string Listing(OutputFormat format)
        {
            using var text = new StringWriter();
            var settings = new CliSettings(null, null, "", format, Quiet: false, Verbose: false, Color: false) { NoHeader = true };
            ListingText.Write(text, settings, csv => CsvText.Write(csv, ["a\nb", "c", "d"], records, record => record));
            return text.ToString();
        }
    }

    [Theory]
    [InlineData(false, "a\tb\nx,y\t\n")]
    [InlineData(true, "x,y\t\n")]
    public void LiveRows_AreTabSeparatedToo(bool noHeader, string expected)
    {
        using var text = new StringWriter();
        var page =
            new JobResult([new("a", "VARCHAR"), new("b", "BIGINT")], [System.Text.Json.JsonElement.Parse("""["x,y", null]""")], 1, []);

        new LiveText(text, OutputFormat.Tsv, width: null) { NoHeader = noHeader }.Write(page);

        Assert.Equal(expected, text.ToString());
    }

    private Task<CliRun> RunAsync(string[] args) => CliRun.OfAsync(environment => environment with { WorkingFolder = _folder.Path }, args);
}
