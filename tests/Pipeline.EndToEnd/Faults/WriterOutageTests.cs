using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Storage;

namespace Pipeline.EndToEnd.Faults;

/// <summary>
/// What has committed is never reported as failed. Each kind of writer runs once for each storage call after its commit, with an outage
/// from that call on. The runs overlap, as jobs retry for 15 seconds: each has a table, whose name is in the paths that fail.
/// </summary>
public sealed class WriterOutageTests : IAsyncLifetime
{
    private const string Unchanged = "1:0 2:0 3:0 4:0";
    private const string WithRow = $"{Unchanged} 10:0";
    private const string Log = "/_delta_log/";
    private const string Csv = "id,who,n\n10,other,0\n";

    private readonly ConcurrentDictionary<string, Outage> _outages = new();
    private TableWriters _writers = null!;

    public async ValueTask InitializeAsync()
    {
        _writers = await TableWriters.StartAsync();
        _writers.Store.BeforeLookup = call => OutageAt(call.Path)?.BeforeCall();
        _writers.Store.Before = call => Task.Run(() => OutageAt(call.Path)?.BeforeCall());
        _writers.Store.After = call => Task.Run(() => OutageAt(call.Path)?.AfterWrite(call.Path));
    }

    public async ValueTask DisposeAsync() => await _writers.DisposeAsync();

    [Theory]
    [InlineData("upload", Log, WithRow)]
    [LongData("job", Log, WithRow)]
    [LongData("import", Log, WithRow)]
    [LongData("command", Log, WithRow)]
    [LongData("restore", Log, "1:0 2:0 3:0")]
    [LongData("training", "/model.json", Unchanged)]
    [LongData("promotion", "/promoted.json", Unchanged)]
    public async Task Writer_WithAnOutageAfterItsCommit_Succeeds(string writer, string commitPath, string rows)
    {
        foreach (var (table, error) in await RunWithEachOutageAsync(writer, commitPath, int.MaxValue))
            Assert.Equal((null, rows), (error, await _writers.RowsAsync(table)));
    }

    // Nobody submits it again, so it retries until storage is back.
    [Fact]
    [Trait("Tier", "Long")]
    public async Task Compaction_WithABriefOutageAfterItsCommit_Succeeds()
    {
        foreach (var (table, error) in await RunWithEachOutageAsync("compaction", Log, failures: 2))
            Assert.Equal((null, Unchanged), (error, await _writers.RowsAsync(table)));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Stream_WithABriefOutageAfterItsCommit_ContinuesAndWritesOnce()
    {
        // The request that waits for the stream reads storage too, so only a flush after the outage must succeed.
        foreach (var (table, _) in await RunWithEachOutageAsync("stream", Log, failures: 2))
        {
            Assert.Null(await _writers.RequestAsync(HttpMethod.Post, $"api/streams/{table}-1/flush"));
            Assert.Equal(WithRow, await _writers.RowsAsync(table));
        }
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Deletion_WithAnOutageAfterItsCommit_SaysThatFilesRemain()
    {
        var errors = (await RunWithEachOutageAsync("deletion", Log, int.MaxValue)).Select(run => run.Error).OfType<string>().ToList();
        Assert.NotEmpty(errors);
        Assert.All(errors, error => Assert.Contains("is deleted, but", error, StringComparison.Ordinal));
    }

    private Outage? OutageAt(string path) => _outages.FirstOrDefault(outage => path.Contains(outage.Key, StringComparison.Ordinal)).Value;

    private async Task<(string Table, string? Error)[]> RunWithEachOutageAsync(string writer, string commitPath, int failures)
    {
        var counter = new Outage(commitPath, firstCall: 0, failures: 0);
        Assert.Null((await RunAsync(await _writers.NewTableAsync(), counter)).Error);
        var tables = new List<string>();
        while (tables.Count <= counter.Calls)
            tables.Add(await _writers.NewTableAsync());
        return await Task.WhenAll(tables.Select((table, call) => RunAsync(table, new Outage(commitPath, call, failures))));

        async Task<(string Table, string? Error)> RunAsync(string table, Outage outage)
        {
            _outages[table] = outage;
            var error = await WriteAsync(writer, table);
            _outages.TryRemove(table, out _);
            Assert.True(outage.HasCommitted, $"The {writer} has not committed. {error}");
            return (table, error);
        }
    }

    private async Task<string?> WriteAsync(string writer, string table) => writer switch
    {
        "import" => await ImportAsync($"api/datasets/{table}"),
        "deletion" => await _writers.RequestAsync(HttpMethod.Delete, $"api/datasets/{table}"),
        "command" => await SubmitAsync(table, new
        {
            kind = "command",
            name = "write",
            command = (string[])["sh", "-c", $"printf '{Csv}' > rows.csv"],
            output = new { dataset = table, files = "rows.csv", mode = "append" },
        }),
        "training" => await TrainAsync(table),
        "promotion" => await TrainAsync(table) ?? await SubmitAsync(
            $"{table}-evaluation",
            new { kind = "evaluation", name = "e", models = new[] { table }, dataset = $"{table}s", promote = true }),
        _ => await (await _writers.PrepareAsync(writer, table, 1)).RunAsync(),
    };

    private async Task<string?> TrainAsync(string table) =>
        await _writers.JobAsync($"create table {table}s as select sin(range) x, 2 * x as y from range(100)")
        ?? await SubmitAsync(
            table, new { kind = "training", name = table, model = "linear", data = new { dataset = $"{table}s", label = "y" } });

    private async Task<string?> SubmitAsync(string id, object spec) =>
        await _writers.RequestAsync(HttpMethod.Post, $"api/jobs?id={id}", JsonSerializer.Serialize(spec))
        ?? await _writers.OrchestrationAsync(id);

    // A text file that comes in parts is imported by a job.
    private async Task<string?> ImportAsync(string dataset)
    {
        var sha256 = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Csv)));
        Assert.Null(await _writers.RequestAsync(HttpMethod.Put, $"{dataset}/parts/{sha256}/0", Csv));
        Assert.Null(await _writers.RequestAsync(HttpMethod.Put, $"{dataset}/files/rows.csv?sha256={sha256}&wait=1"));
        using var response = await _writers.Http.PostAsync($"{dataset}/complete", null);
        return await _writers.OrchestrationAsync((string)(await response.Content.ReadFromJsonAsync<JsonObject>())!["id"]!);
    }

    private sealed class Outage(string commitPath, int firstCall, int failures)
    {
        private int _calls;

        public bool HasCommitted { get; private set; }

        public int Calls => _calls;

        public void AfterWrite(string path)
        {
            if (path.Contains(commitPath, StringComparison.Ordinal)) HasCommitted = true;
        }

        public void BeforeCall()
        {
            if (HasCommitted && Interlocked.Increment(ref _calls) - firstCall is > 0 and var failure && failure <= failures)
                throw new StorageFullException("A file", "the disk");
        }
    }
}
