using System.IO.Compression;
using System.Xml.Linq;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Uploads.Arrivals;

namespace Pipeline.EndToEnd.Samples;

/// <summary>Two months of daily files become the sample's workbook, in spite of every mishap. LibreOffice calculates with it.</summary>
[Trait("Tier", "Long")]
public sealed class RetailDeliveryTests : IDisposable
{
    private readonly SampleFolder _sample = new();

    private string Intended => _sample.Folder["intended"];

    private string Workbook => _sample.Folder["reports", "sales.xlsx"];

    public void Dispose() => _sample.Dispose();

    [Fact]
    public async Task Workbook_AfterMishapsAndTheirRemedies_HasTheTotalsOfDuckDb()
    {
        var programs = Environment.GetEnvironmentVariable("PATH")!.Split(Path.PathSeparator).Select(path => Path.Combine(path, "soffice"));
        Requires.That(programs.Any(File.Exists), "This test needs LibreOffice.");
        await _sample.RunAsync("generate", "retail", "--rows", "1000000", "--daily-files", Intended);
        await using var app = await StartAsync();
        var folder = app.FolderOf("shop_sales");
        foreach (var file in Directory.GetFiles(Intended, "*.csv", SearchOption.AllDirectories))
            await app.CopyAsync($"datasets/shop_sales/{Path.GetRelativePath(Intended, file)}", await File.ReadAllBytesAsync(file));
        Deliver(1, text => text.Replace("amount", "total", StringComparison.Ordinal));
        Deliver(2, text => text[(text.IndexOf('\n') + 1)..]);
        Deliver(3, text => text[..text.LastIndexOf(',')]);
        Deliver(4, _ => "day,shop\n02/01/2024,4\n");
        Deliver(5, text => text + "02/01/2024,5,1,1,999.99\n");
        await app.CopyAsync("datasets/shop_sales/wrong.csv", "day,shop,product,quantity,amount\n02/01/2024,6,1,1,1000000\n");
        await ZipFile.CreateFromDirectoryAsync(Path.Combine(folder, "shop-09"), Path.Combine(folder, "shop-09.zip"));
        Directory.Delete(Path.Combine(folder, "shop-09"), recursive: true);
        await app.SettleAsync();
        Assert.Equal(["Warnings", "2024-01", "2024-02", "Sources"], SheetNames());

        File.Copy(Path.Combine(folder, FileOf(7)), Path.Combine(folder, "copy (1).csv"));
        var archive = Directory.CreateDirectory(Path.Combine(folder, "archive")).FullName;
        foreach (var file in Directory.GetFiles(Path.Combine(folder, "shop-08"), "*.csv"))
            File.Move(file, Path.Combine(archive, Path.GetFileName(file)));
        await app.SettleAsync();
        Assert.Equal(
            ["copy (1).csv", .. Enumerable.Range(1, 4).Select(FileOf)], (await app.UnloadedAsync("shop_sales")).Select(f => f.Path));

        for (var shop = 1; shop <= 5; shop++) Deliver(shop, text => text);
        File.Delete(Path.Combine(folder, "copy (1).csv"));
        await app.SettleAsync();
        await app.SendAsync(HttpMethod.Delete, "api/datasets/shop_sales/files/wrong.csv");
        await app.SettleAsync();

        Assert.Equal(["2024-01", "2024-02", "Sources"], SheetNames());
        await RecalculateAsync();
        foreach (var month in SheetNames().SkipLast(1)) AssertTotals(month);

        void Deliver(int shop, Func<string, string> change) =>
            File.WriteAllText(Path.Combine(folder, FileOf(shop)), change(File.ReadAllText(Path.Combine(Intended, FileOf(shop)))));
    }

    private static string FileOf(int shop) => $"shop-{shop:00}/2024-01-02.csv";

    private static string Read(string file) => File.ReadAllText(SampleFolder.Sample("retail", file));

    private async Task<ArrivalApp> StartAsync()
    {
        var reports = Directory.CreateDirectory(_sample.Folder["reports"]).FullName;
        var app = await ArrivalApp.StartAsync(
            null, ("PipelineConnections:reports:directory", reports), ("PipelineConnections:reports:writable", "true"));
        foreach (var statement in Read("tables.sql").Split(';')[..^1]) await app.QueryAsync(statement);
        await app.SendAsync(HttpMethod.Put, "api/subscriptions/retail-refresh", Read("refresh.json"));
        await app.SendAsync(HttpMethod.Put, "api/subscriptions/retail-workbook", Read("workbook.json"));
        return app;
    }

    private List<string> SheetNames()
    {
        using var zip = ZipFile.OpenRead(Workbook);
        using var xml = zip.GetEntry("xl/workbook.xml")!.Open();
        return [.. XDocument.Load(xml).Descendants().Where(node => node.Name.LocalName == "sheet").Attributes("name").Select(a => a.Value)];
    }

    // Adds a row of sums to each sheet, and has LibreOffice save the values as CSV. SUM would skip text cells.
    private async Task RecalculateAsync()
    {
        const string Sums = """<row r="22"><c r="B22"><f>SUM(B2:B21)</f></c><c r="C22"><f>SUM(C2:C21)</f></c></row></sheetData>""";
        await using (var zip = await ZipFile.OpenAsync(Workbook, ZipArchiveMode.Update))
        {
            foreach (var sheet in zip.Entries.Where(entry => entry.FullName.StartsWith("xl/worksheets/sheet", StringComparison.Ordinal)))
            {
                await using var content = await sheet.OpenAsync();
                using var reader = new StreamReader(content);
                var xml = (await reader.ReadToEndAsync()).Replace("</sheetData>", Sums, StringComparison.Ordinal);
                content.Position = 0;
                await content.WriteAsync(System.Text.Encoding.UTF8.GetBytes(xml));
            }
        }

        const string AllSheetsUnformatted = "csv:Text - txt - csv (StarCalc):44,34,76,1,,0,false,false,false,false,false,-1";
        await using var office = HostProcess.Start(
            ["soffice", "--headless", "--convert-to", AllSheetsUnformatted, Workbook], _sample.Folder.Path,
            new Dictionary<string, string> { ["HOME"] = _sample.Folder.Path });
        Assert.True(await office.Ended == 0, office.Said);
    }

    private void AssertTotals(string month) => Assert.Equal(
        _sample.Sorted($"""
            select shop, sum(quantity::int)::text, sum(amount::decimal(12,2))::text
            from read_csv('{Intended}/*/{month}-*.csv', all_varchar = true) group by rollup (shop)
            """),
        _sample.Sorted($"select shop, units, revenue::decimal(12,2)::text from '{_sample.Folder[$"sales-{month}.csv"]}'"));
}
