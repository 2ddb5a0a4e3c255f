using System.Diagnostics;
using System.Text;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Client;
using Pipeline.EndToEnd.Cluster;
using Pipeline.Streams;

namespace Pipeline.Benchmarks.Cluster;

/// <summary>Three members, split as on Flex Consumption: what they cost in time and storage requests.</summary>
internal sealed class MemberMeasurements(LocalCluster cluster, Run run, Figures figures, CancellationToken cancellationToken) : IDisposable
{
    private const int Files = 24;

    private readonly RequestCounter _frontRequests = new();
    private readonly RequestCounter _workerRequests = new();
    private MemberProcess _front = null!;
    private MemberProcess[] _workers = [];
    private PipelineClient _client = null!;

    private Requests Total => _frontRequests.Total + _workerRequests.Total;

    private int Repetitions => run.Quick ? 1 : 3;

    public async Task RunAsync()
    {
        var members = await Task.WhenAll(
            cluster.AddAsync("front", "timers,hubs", cluster.Through(_frontRequests), null, cancellationToken),
            cluster.AddAsync("worker0", "tasks,streams", cluster.Through(_workerRequests), null, cancellationToken),
            cluster.AddAsync("worker1", "tasks,streams", cluster.Through(_workerRequests), null, cancellationToken));
        (_front, _workers, _client) = (members[0], members[1..], new PipelineClient(members[0].Http));
        var files = Enumerable.Range(0, Files).Select(i => $"select {i} as id, random() as x from range(1000)");
        await cluster.UploadAsync(_client, "numbers", files, cancellationToken);
        await cluster.UploadAsync(
            _client, "points", ["select sin(range) as x, cos(range) as y, x * y as z from range(640)"], cancellationToken);
        await LocalCluster.RunAsync(_client, Batch(Files), cancellationToken);

        var table = new MarkdownTable("storage requests", "app's blobs", "task hub", "polls and leases", "all");
        await IdleAsync(table);
        await PerUnitAsync(table, "batch task", "task", 4, Files, Batch);
        await PerUnitAsync(table, "training round, 2 workers", "round", 20, run.Quick ? 60 : 120, Training);
        await PerUnitAsync(table, "superstep, 2 hosts", "superstep", 20, run.Quick ? 80 : 220, Simulation);
        await StreamAsync(table);
        table.WriteTo(run.Output);
        run.Output.WriteLine();

        var (start, kill) = (await FirstTaskAsync(), await KillAsync());
        figures.Add("first_task_s", start);
        figures.Add("kill_s", kill);
        new MarkdownTable("three members", "seconds")
            .Row("idle: submission to first task", Figures.Number(start))
            .Row("delay of a job whose worker is killed in a task", Figures.Number(kill))
            .WriteTo(run.Output);
    }

    public void Dispose() => _client?.Dispose();

    private static string Batch(int tasks) => $$"""
        { "kind": "batch", "name": "sum", "tables": { "n": "numbers" }, "query": "select sum(x) from n where id < {{tasks}}",
          "options": { "taskSize": "1KB" } }
        """;

    // Twenty rounds per epoch.
    private static string Training(int rounds) => $$"""
        { "kind": "training", "name": "fit", "data": { "dataset": "points", "features": ["x", "y"], "label": "z" },
          "model": { "layers": [{ "type": "linear", "units": 8 }, "relu", "linear"] }, "loss": "mse", "batchSize": 32,
          "epochs": {{rounds / 20}}, "workers": 2 }
        """;

    private static string Simulation(int steps) => $$"""
        { "kind": "simulation", "name": "water", "program": "shallow-water", "parameters": { "case": 5, "rows": 24, "columns": 48 },
          "ranks": 6, "hosts": 2, "steps": {{steps}} }
        """;

    private async Task IdleAsync(MarkdownTable table)
    {
        // Until partitions are balanced and the uploads' watches have ended.
        await Task.Delay(TimeSpan.FromSeconds(run.Quick ? 5 : 40), cancellationToken);
        var (front, workers, seconds) = (_frontRequests.Total, _workerRequests.Total, run.Quick ? 10 : 30);
        await Task.Delay(TimeSpan.FromSeconds(seconds), cancellationToken);
        Add(table, "idle worker, one of two, per second", "idle_worker", (_workerRequests.Total - workers) / seconds / 2);
        Add(table, "idle member with timers and hubs, per second", "idle_front", (_frontRequests.Total - front) / seconds);
    }

    // The difference between a small and a large job leaves out what each job costs once.
    private async Task PerUnitAsync(MarkdownTable table, string title, string key, int few, int many, Func<int, string> spec)
    {
        await LocalCluster.RunAsync(_client, spec(few), cancellationToken);
        var start = Total;
        await LocalCluster.RunAsync(_client, spec(few), cancellationToken);
        var middle = Total;
        await LocalCluster.RunAsync(_client, spec(many), cancellationToken);
        Add(table, title, key, (Total - middle - (middle - start)) / (many - few));
    }

    private async Task StreamAsync(MarkdownTable table)
    {
        var spec = """
            { "hub": "events", "columns": { "id": "BIGINT" }, "from": "earliest", "query": "select id from events",
              "sinks": [{ "dataset": "copied" }] }
            """;
        await _client.PutStreamAsync("copy", Encoding.UTF8.GetBytes(spec), cancellationToken: cancellationToken);
        var connection = Embedded.Cli.LocalApp.EventHubsAt(_front.Http.BaseAddress!, _front.Root)!;
        await using var sender = new EventHubSender(() => EventHubConnectionSettings.Parse(connection, EventHubServices.ConnectionName));
        await SendAsync(10);
        var (before, commits) = (Total, _workerRequests.StreamCommits);
        await SendAsync(run.Quick ? 20 : 60);
        Add(table, "stream commit, to a dataset", "commit", (Total - before) / Math.Max(1, _workerRequests.StreamCommits - commits));
        await _client.DeleteStreamAsync("copy", cancellationToken);

        async Task SendAsync(int bursts)
        {
            for (var burst = 0; burst < bursts; burst++)
            {
                var events = Enumerable.Range(0, 100).Select(i => new OutgoingEvent(Encoding.UTF8.GetBytes($$"""{"id":{{i}}}"""), $"{i}"));
                await sender.SendAsync("events", [.. events], cancellationToken);
                await Task.Delay(TimeSpan.FromMilliseconds(250), cancellationToken);
            }
        }
    }

    private async Task<double> FirstTaskAsync()
    {
        var samples = new Samples();
        for (var i = 0; i < 3 * Repetitions; i++)
        {
            // Until the queues are polled at their longest interval.
            await Task.Delay(TimeSpan.FromSeconds(3), cancellationToken);
            var clock = Stopwatch.StartNew();
            var id = (await _client.SubmitAsync(Batch(1), cancellationToken)).Id;
            await HearAsync($"Activity 'PlanBatch' of '{id}'");
            samples.Add("start", clock.Elapsed.TotalSeconds);
            await LocalCluster.CompletedAsync(_client, id, cancellationToken);
        }

        return samples["start"];
    }

    private async Task<double> KillAsync()
    {
        var samples = new Samples();
        for (var i = 0; i < Repetitions; i++)
        {
            var (_, undisturbed) = await LocalCluster.RunAsync(_client, Batch(8), cancellationToken);
            var clock = Stopwatch.StartNew();
            var id = (await _client.SubmitAsync(Batch(8), cancellationToken)).Id;
            var victim = await HearAsync($"Activity 'RunStageTask' of '{id}'");
            await victim.Process.KillAsync();
            await LocalCluster.CompletedAsync(_client, id, cancellationToken);
            samples.Add("kill", clock.Elapsed.TotalSeconds - undisturbed);
            await victim.StartAsync(cancellationToken);
            await LocalCluster.RunAsync(_client, Batch(Files), cancellationToken);
        }

        return samples["kill"];
    }

    // The first worker that logs a text.
    private async Task<MemberProcess> HearAsync(string text)
    {
        using var found = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var heard = _workers.Select(worker => worker.Process.HearAsync(text, found.Token)).ToList();
        var first = await Task.WhenAny(heard);
        await first;
        await found.CancelAsync();
        return _workers[heard.IndexOf(first)];
    }

    private void Add(MarkdownTable table, string title, string key, Requests requests)
    {
        table.Row(title, Figures.Number(requests.Data), Figures.Number(requests.Hub), Figures.Number(requests.Background),
            Figures.Number(requests.Total));
        figures.Add($"{key}_requests", key.StartsWith("idle", StringComparison.Ordinal) ? requests.Total : requests.Data + requests.Hub);
    }
}
