using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.EndToEnd.Batch;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.EndToEnd.Uploads;

/// <summary>Jobs that start because something was uploaded. One list, run over a directory and over Blob storage.</summary>
public abstract class UploadedSpecs(SalesApp sales) : IAsyncLifetime
{
    private const string CountSales = """{ "kind": "batch", "name": "count", "tables": { "sales": "sales" }, "query": "select count(*) as n from sales" }""";

    private RunningApp? _app;

    private RunningApp App => _app!;

    private IObjectStore Store => App.Services.GetRequiredService<IObjectStore>();

    public async ValueTask InitializeAsync() => _app = await sales.GetAsync();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Inbox_ValidSpec_BecomesAJob()
    {
        await UploadAsync("inbox/count.json", CountSales);

        var receipt = await ReceiptAsync("receipts/inbox/count.json");

        Assert.True(receipt.Accepted);
        Assert.Equal("[60000]", Assert.Single((await App.ResultAsync(receipt.JobId!)).Rows).GetRawText());
    }

    [Fact]
    public async Task Inbox_FaultySpec_IsAnsweredAndKept()
    {
        await UploadAsync("inbox/faulty.json", """{ "kind": "batch", "name": "x" }""");

        var receipt = await ReceiptAsync("receipts/inbox/faulty.json");

        Assert.False(receipt.Accepted);
        Assert.Equal(["/query"], receipt.Errors.Select(e => e.Pointer));
        Assert.NotNull(await Store.FindAsync("jobs", "inbox/faulty.json", default));
    }

    [Fact]
    public async Task Inbox_SpecOfTenMegabytes_IsAnsweredByItsSize()
    {
        await UploadAsync("inbox/huge.json", new string(' ', 10 << 20));

        var receipt = await ReceiptAsync("receipts/inbox/huge.json");

        Assert.Contains("the limit is", Assert.Single(receipt.Errors).Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Subscription_UploadClosedByItsMarker_StartsOneJobForTheSameData()
    {
        await UploadAsync("subscriptions/arrivals.json", """{ "kind": "batch", "name": "arrivals", "tables": { "a": "arrivals" }, "query": "select count(*) as n from a" }""");
        await App.UploadAsync("arrivals", "day=1/a.parquet", sales.Data.Parquet("select * from range(10) t(i)"));
        await CloseAsync("arrivals");
        Assert.Equal(["[10]"], await CountsAsync(1));

        await CloseAsync("arrivals"); // the marker again, with nothing new
        await App.UploadAsync("arrivals", "day=2/a.parquet", sales.Data.Parquet("select * from range(5) t(i)"));
        await CloseAsync("arrivals");

        Assert.Equal(["[10]", "[15]"], await CountsAsync(2));

        async Task<List<string>> CountsAsync(int jobs)
        {
            var found = await Poll.UntilAsync(() => ListAsync(), list => list.Count >= jobs);
            var counts = new List<string>();
            foreach (var job in found.AsEnumerable().Reverse())
                counts.Add((await App.ResultAsync(job.Id)).Rows.Single().GetRawText());
            return counts;
        }
    }

    [Fact]
    public async Task Dataset_TextThatIsCopiedIntoItsFolder_BecomesRowsAndStays()
    {
        await CopyAsync("people/day=1/people.csv", "id;name;born\n007;Ada;10.12.1815\n008;Bob;24.01.1990\n");
        await CopyAsync("people/_SUCCESS", "");

        var rows = await Poll.UntilAsync(() => RowsAsync("people"), list => list.Count > 0);

        Assert.Equal(["""["007","Ada","1815-12-10",1]""", """["008","Bob","1990-01-24",1]"""], rows);
        Assert.NotNull(await Store.FindAsync("datasets", "people/day=1/people.csv", default));

        await CopyAsync("unclear/a.csv", "day,n\n01/02/2026,1\n");
        await CopyAsync("unclear/_SUCCESS", "");
        var job = Assert.Single(await Poll.UntilAsync(() => ListAsync("unclear"), list => list is [{ Status: JobStatus.Failed }]));
        Assert.Contains("'01/02/2026' could be day first or month first", job.Error!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Txt_BecomesRows_IfCopiedAndDelimitedOrUploadedWithAnOption()
    {
        await App.UploadAsync("factory", "raw.txt", "id,name\n1,raw\n"u8.ToArray());
        await App.UploadAsync("factory", "table.txt?separator=,", "id,name\n2,uploaded\n"u8.ToArray());
        await CopyAsync("factory/README.txt", "Orders, by day.\n");
        await CopyAsync("factory/dbo.Orders.txt", "id,name\r\n3,\"copied\"\r\n");
        await CopyAsync("factory/_SUCCESS", "");

        var rows = await Poll.UntilAsync(() => RowsAsync("factory"), list => list.Count > 1);

        Assert.Equal(["""[2,"uploaded"]""", """[3,"copied"]"""], rows.Order());
    }

    [Theory]
    [InlineData("sales#eu")]
    [InlineData("Umsätze")]
    [InlineData("a-name-of-one-hundred-and-twenty-letters-a-name-of-one-hundred-and-twenty-letters-a-name-of-one-hundred-and-twenty-lette")]
    public async Task Subscription_DatasetWhoseNameIsNoIdForATaskHub_StartsItsJob(string dataset)
    {
        var name = $"of {dataset[..7]}";
        await UploadAsync($"subscriptions/{dataset[..4]}.json", JsonSerializer.Serialize(new { kind = "batch", name, tables = new { t = dataset }, query = "select count(*) as n from t" }));
        var address = Uri.EscapeDataString(dataset);
        await App.UploadAsync(address, "a.parquet", sales.Data.Parquet("select * from range(7) t(i)"));
        await CloseAsync(address);

        var job = Assert.Single(await Poll.UntilAsync(() => ListAsync(name), list => list.Count > 0));

        Assert.Equal("[7]", (await App.ResultAsync(job.Id)).Rows.Single().GetRawText());
    }

    [Fact]
    public async Task Subscription_ThatWouldStartItself_IsRefused()
    {
        await UploadAsync("subscriptions/loop.json", """{ "kind": "batch", "name": "loop", "tables": { "l": "loop" }, "query": "select * from l", "output": { "dataset": "loop", "mode": "append" } }""");
        await App.UploadAsync("loop", "a.parquet", sales.Data.Parquet("select 1 as one"));
        await CloseAsync("loop");

        var receipts = await Poll.UntilAsync(
            async () => await Store.ListAsync("jobs", "receipts/subscriptions/loop/", default).ToListAsync(), list => list.Count > 0);

        var receipt = await ReceiptAsync(receipts[0].Path);
        Assert.Equal("/output/dataset", Assert.Single(receipt.Errors).Pointer);
    }

    private Task CopyAsync(string path, string text) =>
        Store.WriteAsync("datasets", path, new MemoryStream(Encoding.UTF8.GetBytes(text)), WriteCondition.None, default);

    private async Task<List<string>> RowsAsync(string dataset)
    {
        using var response = await App.Http.GetAsync(new Uri($"api/datasets/{dataset}/rows", UriKind.Relative));
        return response.IsSuccessStatusCode ? [.. JsonSerializer.Deserialize<JobResult>(await response.Content.ReadAsStringAsync(), Responses.Json)!.Rows.Select(r => r.GetRawText())] : [];
    }

    private async Task<List<JobView>> ListAsync(string name = "arrivals")
    {
        var page = JsonSerializer.Deserialize<JobPage>(await App.Http.GetStringAsync(new Uri("api/jobs?top=1000", UriKind.Relative)), Responses.Json)!;
        return [.. page.Jobs.Where(j => j.Name == name)];
    }

    private Task UploadAsync(string path, string text) =>
        Store.WriteAsync("jobs", path, new MemoryStream(Encoding.UTF8.GetBytes(text)), WriteCondition.None, default);

    private async Task CloseAsync(string dataset)
    {
        using var response = await App.Http.PostAsync(new Uri($"api/datasets/{dataset}/complete", UriKind.Relative), null);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private async Task<JobReceipt> ReceiptAsync(string path)
    {
        await Poll.UntilAsync(() => Store.FindAsync("jobs", path, default), found => found is not null);
        await using var stream = await Store.OpenReadAsync("jobs", path, default);
        return (await JsonSerializer.DeserializeAsync<JobReceipt>(stream, Responses.Json))!;
    }
}
