using System.Text;
using System.Text.Json;
using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Jobs;
using Pipeline.Tests.Governance;

namespace Pipeline.Tests.Cli;

/// <summary>All ways to CSV write the same bytes.</summary>
[Trait("Tier", "Full")]
public sealed class CsvWaysTests : GovernedApp
{
    private const string Rows = """
        select * from (values
          ('=1+1', -5, 1.10::decimal(9,2), 1e21::double, timestamp '2026-01-02 08:00:00.5', true, ['=a', null], '"é"'::json),
          ('+49 30 1', null, -7, -0.25, null, false, [], '-1'), ('-1.5', 0, 0, 'nan', null, null, null, null),
          ('', 0, null, '-inf', null, null, null, null), (null, 0, null, 3, null, null, null, null),
          (e'@Köln, "x"\ny', 0, null, null, null, null, null, null)) v ("=text", n, price, ratio, seen, ok, tags, doc)
        """;

    private static readonly string[] s_records =
    [
        "'=text,n,price,ratio,seen,ok,tags,doc",
        "'=1+1,-5,1.10,1e21,2026-01-02 08:00:00.5,true,\"[\"\"=a\"\",null]\",\"\"\"é\"\"\"",
        "+49 30 1,,-7.00,-0.25,,false,[],-1",
        "-1.5,0,0.00,NaN,,,,",
        "\"\",0,,-Infinity,,,,",
        ",0,,3.0,,,,",
        "\"'@Köln, \"\"x\"\"\ny\",0,,,,,,",
    ];

    [Fact]
    public async Task AwkwardValues_AreTheSameBytes_WithOnlyFormulasEscaped()
    {
        var expected = string.Concat(s_records.Select(record => $"{record}\r\n"));
        await SqlAsync($"create table awkward as {Rows}", "copy awkward to 'lake:copied.csv'");
        await App.RunAsync("query", "from awkward", "--save", App["saved.csv"]);
        await App.RunAsync("run", Spec("rows", "from awkward"));
        using var query = await Http.PostAsync("query?format=csv", new StringContent("from awkward"));
        using var page = await Http.PostAsync("query", new StringContent("from awkward"));
        using var live = new StringWriter();
        new LiveText(live, OutputFormat.Csv, null).Write((await page.Content.ReadFromJsonAsync<JobResult>(JsonSerializerOptions.Web))!);

        byte[][] files =
        [
            await File.ReadAllBytesAsync(App["saved.csv"]), await File.ReadAllBytesAsync(Path.Combine(App["lake"], "copied.csv")),
            await query.Content.ReadAsByteArrayAsync(), await Http.GetByteArrayAsync("datasets/awkward/rows?format=csv"),
            await Http.GetByteArrayAsync("jobs/rows/result?format=csv"),
        ];
        string[] printed = [(await App.TryAsync("query", "from awkward", "--output", "csv")).Out, live.ToString()];
        Assert.All(files.Select(file => Encoding.UTF8.GetString(file)).Concat(printed), actual => Assert.Equal(expected, actual));
        Assert.Equal($"\uFEFF{expected}", Encoding.UTF8.GetString(await Http.GetByteArrayAsync("jobs/rows/result?format=csv&excel=1")));
    }

    [Fact]
    public async Task Listing_EscapesFormulasToo()
    {
        await App.RunAsync("run", App.Write("named.json", """{ "kind": "batch", "name": "=1+1", "query": "select 1" }"""));

        Assert.Contains(",'=1+1,", await App.RunAsync("jobs", "--output", "csv"), StringComparison.Ordinal);
    }
}
