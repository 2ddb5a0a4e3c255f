using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.EndToEnd.Streams;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Hosting;
using Pipeline.Tests.Storage;
using Pipeline.Uploads;
using Rows = System.Collections.Immutable.ImmutableSortedDictionary<int, int>;

namespace Pipeline.EndToEnd.Faults;

/// <summary>A change to a table.</summary>
/// <param name="RunAsync">Makes it, and returns why that was rejected; null if it succeeded.</param>
/// <param name="Apply">What it does to the rows, as the column n by id.</param>
/// <param name="Erases">The id of a row that no other writer may bring back.</param>
internal sealed record PairedWriter(Func<Task<string?>> RunAsync, Func<Rows, Rows> Apply, int Erases = 0);

/// <summary>Every kind of writer, through the API of an app in this process whose store can be paused.</summary>
internal sealed class TableWriters : IAsyncDisposable
{
    public static readonly ImmutableArray<string> Names = ["upload", "job", "statement", "stream", "compaction", "erasure", "restore"];

    private static readonly Rows s_firstVersion = Rows.Empty.Add(1, 0).Add(2, 0).Add(3, 0);

    private readonly TemporaryFolder _root = new();
    private readonly List<string> _streams = [];
    private readonly ConcurrentQueue<string> _jobs = new();
    private TestHost _test = null!;
    private int _count;

    private TableWriters() => Store = new StorageClient(new DirectoryObjectStore(_root["store"]));

    public StorageClient Store { get; }

    public HttpClient Http => _test.Client;

    public static async Task<TableWriters> StartAsync()
    {
        var writers = new TableWriters();
        var settings = new Dictionary<string, string?>
        {
            ["PipelineCompactionMinFiles"] = "2",
            ["PipelineCompactionGrace"] = "0s",
            ["PipelineStreamCommitInterval"] = "0",
            ["PipelineCommandPrograms"] = "sh",
        };
        writers._test = await TestHost.StartAsync(
            [typeof(PipelineApp)],
            (app, configuration) =>
            {
                app.Services.AddSingleton<IObjectStore>(writers.Store);
                PipelineApp.Configure(app, configuration);
            },
            """{ "version": "2.0", "extensions": { "http": { "routePrefix": "" } } }""", writers._root.Path,
            options => options with { Settings = settings });
        writers.Http.DefaultRequestHeaders.Add("x-functions-key", writers._test.Host.FunctionKey);
        return writers;
    }

    /// <summary>The rows of a new table after some writers in turn.</summary>
    public static string Expect(List<PairedWriter> writers) => string.Join(
        ' ', writers.Aggregate(s_firstVersion.Add(4, 0), (rows, writer) => writer.Apply(rows))
            .RemoveRange(writers.Select(writer => writer.Erases)).Select(row => $"{row.Key}:{row.Value}"));

    /// <summary>Creates a table of two versions and two small files.</summary>
    public async Task<string> NewTableAsync()
    {
        var table = $"t{++_count}x";
        Assert.Null(await JobAsync(
            $"create table {table} as select range id, '{table}-person' || range who, 0::bigint n from range(1, 4)"));
        Assert.Null(await JobAsync($"insert into {table} values (4, 'other', 0)"));
        return table;
    }

    /// <summary>A writer whose own row or person is told from the other's by a slot, 1 or 2.</summary>
    public async Task<PairedWriter> PrepareAsync(string name, string table, int slot)
    {
        var (id, path, stream) = (10 * slot, $"api/datasets/{table}", $"{table}-{slot}");
        Rows Adds(Rows rows) => rows.Add(id, 0);
        if (name == "stream")
        {
            _streams.Add(stream);
            await TradeStream.PutAsync(Http, stream, $$"""
                { "hub": "events", "columns": { "target": "VARCHAR" }, "sinks": [{ "dataset": "{{table}}" }],
                  "query": "select {{id}}::bigint id, 'other' who, 0::bigint n from events where target = '{{stream}}'" }
                """);
        }

        return name switch
        {
            "upload" => new(async () =>
                await RequestAsync(HttpMethod.Put, $"{path}/files/{slot}.csv?upload={slot:D12}", $"id,who,n\n{id},other,0\n")
                ?? await RequestAsync(HttpMethod.Post, $"{path}/complete?upload={slot:D12}"), Adds),
            "job" => new(
                () => JobAsync($"select {id}::bigint id, 'other' who, 0::bigint n", new { dataset = table, mode = "append" }), Adds),
            "statement" => new(
                () => JobAsync($"update {table} set n = 3 * n + {slot}"),
                rows => rows.ToImmutableSortedDictionary(row => row.Key, row => (3 * row.Value) + slot)),
            "stream" => new(() => StreamAsync(stream), Adds),
            "compaction" => new(() => CompactAsync(path), rows => rows),
            "erasure" => new(() => EraseAsync($"who={table}-person{slot}"), rows => rows, Erases: slot),
            _ => new(() => RequestAsync(HttpMethod.Post, $"{path}/restore?version=0"), _ => s_firstVersion),
        };
    }

    public async Task<string> RowsAsync(string table)
    {
        using var response = await Http.PostAsync(
            "api/query", new StringContent($"select string_agg(id || ':' || n, ' ' order by id) from {table}"));
        var answer = await response.Content.ReadAsStringAsync();
        return response.StatusCode == System.Net.HttpStatusCode.OK ? (string)JsonNode.Parse(answer)!["rows"]![0]![0]! : answer;
    }

    /// <summary>Deletes a table with its streams and jobs, which an erasure would otherwise search.</summary>
    public async Task DropAsync(string table)
    {
        foreach (var path in _streams.Select(stream => $"api/streams/{stream}").Append($"api/datasets/{table}"))
            Assert.Null(await RequestAsync(HttpMethod.Delete, path));
        _streams.Clear();
        while (_jobs.TryDequeue(out var job))
            Assert.Null(await RequestAsync(HttpMethod.Delete, $"api/jobs/{job}?purge=1"));
    }

    public async ValueTask DisposeAsync()
    {
        await _test.DisposeAsync();
        _root.Dispose();
    }

    private async Task<string?> StreamAsync(string stream)
    {
        await _test.Host.Services.GetRequiredService<IEventHubSender>()
            .SendAsync("events", [new OutgoingEvent(Encoding.UTF8.GetBytes($$"""{"target":"{{stream}}"}"""))]);
        return await RequestAsync(HttpMethod.Post, $"api/streams/{stream}/flush");
    }

    private async Task<string?> CompactAsync(string path)
    {
        using var response = await Http.PostAsync($"{path}/compact", null);
        var started = (await response.Content.ReadFromJsonAsync<CompactionStarted>(Responses.Json))!;
        return await OrchestrationAsync(started.Id);
    }

    /// <summary>Waits for an orchestration without reading the store, and returns its status unless it has completed.</summary>
    public async Task<string?> OrchestrationAsync(string id)
    {
        using var durable = new HttpClient { DefaultRequestHeaders = { { "x-functions-key", _test.Host.MasterKey } } };
        var url = new Uri(Http.BaseAddress!, $"runtime/webhooks/durabletask/instances/{id}");
        var status = await Poll.UntilAsync(
            () => durable.GetFromJsonAsync<JsonObject>(url), state => (string?)state!["runtimeStatus"] is "Completed" or "Failed");
        return (string?)status!["runtimeStatus"] == "Completed" ? null : status.ToJsonString();
    }

    private async Task<string?> EraseAsync(string match)
    {
        using var response = await Http.PostAsJsonAsync("api/subjects/forget", new { match = new[] { match } });
        return await EndAsync((string)(await response.Content.ReadFromJsonAsync<JsonObject>())!["id"]!);
    }

    public async Task<string?> JobAsync(string query, object? output = null)
    {
        var (id, spec) = ($"j{Guid.NewGuid():n}", new JsonObject { ["kind"] = "batch", ["name"] = "write", ["query"] = query });
        if (output is not null) spec["output"] = JsonSerializer.SerializeToNode(output);
        return await RequestAsync(HttpMethod.Post, $"api/jobs?id={id}", spec.ToJsonString()) ?? await EndAsync(id);
    }

    private async Task<string?> EndAsync(string id)
    {
        _jobs.Enqueue(id);
        return await Http.EndAsync(id, default) is { Status: not JobStatus.Completed } job ? job.Error!.Message : null;
    }

    public async Task<string?> RequestAsync(HttpMethod method, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : new StringContent(body) };
        using var response = await Http.SendAsync(request);
        return response.IsSuccessStatusCode ? null : await response.Content.ReadAsStringAsync();
    }
}
