using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Grid.Applications;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Grid.Api;
using Pipeline.Tests.Storage;
using Pipeline.Uploads;

namespace Pipeline.Tests.InProcess;

/// <summary>A job has the same result if the host of one of its tasks is killed at a random write.</summary>
[Trait("Tier", "Full")]
public sealed class JobKillTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private const string Points = "create table if not exists points partitioned by (p) as "
        + "select range x, hash(range) % 500 k, range % 4 p, range / 2000 a, range / 1000 + 1 y from range(2000)";

    private const string Data = """ "data": { "dataset": "points", "features": ["a"], "label": "y" } """;

    private static readonly Dictionary<string, string> s_specs = new()
    {
        ["shuffle"] = """
            "kind": "batch", "options": { "taskSize": "4KB", "shufflePartitions": 3 },
            "query": "select k, median(x) m from points group by k order by k"
            """,
        ["workflow"] = """
            "kind": "workflow", "steps": { "copy": { "kind": "batch", "query": "create table NAME as from points" },
                "more": { "kind": "batch", "query": "insert into NAME from points", "after": ["copy"] } }
            """,
        ["network"] = $$"""
            "kind": "training", "workers": 2, "epochs": 2, "batchSize": 512, "model": { "layers": ["linear"] }, "loss": "huber", {{Data}}
            """,
        ["trees"] = $""" "kind": "training", "model": "trees", {Data} """,
        ["simulation"] = """
            "kind": "simulation", "program": "shallow-water", "parameters": { "case": 5, "rows": 16, "columns": 32 }, "ranks": 2,
            "hosts": 2, "steps": 20, "checkpoints": { "steps": 5 }, "outputs": { "every": 10 }
            """,
        ["scoring"] = """ "kind": "scoring", "model": "scoring-base", "dataset": "points", "output": "NAME" """,
        ["evaluation"] = """ "kind": "evaluation", "models": ["evaluation-base"], "dataset": "points" """,
        ["import"] = """ "kind": "import", "dataset": "NAME" """,
        ["command"] = """ "kind": "command", "command": ["sh", "-c", "echo done"], "each": { "count": 3 } """,
        ["grid"] = """
            "kind": "grid", "application": "alignment", "minQuorum": 1, "adaptive": false,
            "parameters": { "reference": "genes/reference.fasta", "readsPerUnit": 2, "reads": { "count": 6, "length": 30, "seed": 4 } }
            """,
    };

    private readonly TestCluster _cluster = shared.Cluster;
    private readonly ClusterSession _session = new(shared.Cluster);

    // The command needs a POSIX shell.
    public static TheoryData<string> Kinds => [.. s_specs.Keys.Where(kind => kind != "command" || !OperatingSystem.IsWindows())];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Job_WhoseHostIsKilled_HasTheSameResult(string kind)
    {
        await _session.RunAsync(Points);
        if (kind is "scoring" or "evaluation") await _cluster.WaitForJobAsync(await SubmitAsync($"{kind}-base", s_specs["trees"]));
        _cluster.Storage.TakeRequests();
        var undisturbed = await RunAsync(kind, kind);
        var writes = _cluster.Storage.TakeRequests().Count(IsWriteOfTask);
        Assert.Null(undisturbed.Error);
        var expected = await ResultAsync(kind, kind);
        var random = new Random(TestTier.Seed(1));

        for (var round = 0; round < TestTier.Count(gate: 1, inLongRun: 4); round++)
        {
            var (name, redeliveries) = ($"{kind}{round}", _cluster.Hub.Redeliveries);
            // The number of writes varies a little, so the last ones are left out.
            using var held = _cluster.Storage.Hold(IsWriteOfTask, skipped: random.Next(writes / 4, writes * 3 / 4));
            var job = RunAsync(kind, name);
            Assert.Same(held.Sent, await Task.WhenAny(held.Sent, job));
            await _cluster.RestartAsync(await held.Sent);
            held.Release();

            Assert.True((await job).Error is null, $"Killed at {await held.Sent}: {(await job).Error}");
            Assert.True(_cluster.Hub.Redeliveries > redeliveries, $"No task has sent {await held.Sent}.");
            Assert.Equal(expected, await ResultAsync(kind, name));
        }
    }

    private static bool IsWriteOfTask(StorageRequest request) =>
        request is { Method: "PUT", Job: not null } && request.FullPath.Split('/')[0] is "jobs" or "results" or "datasets" or "models";

    private async Task<JobView> RunAsync(string kind, string name)
    {
        if (kind == "import")
            await _cluster.AnyHost().Get<ImportReceipts>().NoteAsync((await WriteAsync($"{name}/a.csv", "x,s\n1,a\n2,b\n")).Path, default);
        if (kind == "grid") await WriteAsync("genes/reference.fasta", $">reference\n{new Random(1).GetString("ACGT", 500)}\n");
        var job = _cluster.WaitForJobAsync(await SubmitAsync(name, s_specs[kind]));
        if (kind != "grid") return await job;

        using var folder = new TemporaryFolder();
        using var balancer = new LoadBalancer(_cluster);
        var host = _cluster.AnyHost();
        var application = host.Services.GetServices<IGridApplication>().First(one => one.Name == "alignment");
        await using var volunteer = RunningVolunteer.Start(RunningVolunteer.Settings(host.Address, folder.Path), application, balancer);
        await _cluster.SkipWaitsAsync(job);
        return await job;
    }

    private Task<ObjectInfo> WriteAsync(string path, string text) => _cluster.Storage.Objects
        .WriteAsync(DatasetFolders.Container, path, new MemoryStream(Encoding.ASCII.GetBytes(text)), WriteCondition.None, default);

    private Task<HostResponse> SubmitAsync(string name, string fields) => _cluster.AnyHost().SendAsync(
        HttpMethod.Post, "jobs", $$"""{ "id": "NAME", "name": "NAME", {{fields}} }""".Replace("NAME", name, StringComparison.Ordinal));

    // The rows of a training are its epochs with their times, so its model is compared by what it predicts.
    private async Task<string> ResultAsync(string kind, string name)
    {
        if (kind is "workflow" or "import" or "scoring") return await _session.RunAsync($"select count(*), sum(x) from {name}");
        if (kind is "network" or "trees")
        {
            var scoring = $""" "kind": "scoring", "model": "{name}", "dataset": "points", "output": "NAME" """;
            Assert.Null((await _cluster.WaitForJobAsync(await SubmitAsync($"{name}scored", scoring))).Error);
            return await _session.RunAsync($"select x, prediction from {name}scored where x % 100 = 0");
        }

        var rows = JsonNode.Parse((await _cluster.AnyHost().SendAsync(HttpMethod.Get, $"jobs/{name}/result")).Body)!["rows"]!.AsArray();
        Assert.NotEmpty(rows);
        // The later columns of a task are its times.
        return kind == "command" ? string.Join(' ', rows.SelectMany(row => row!.AsArray().Take(4))) : rows.ToJsonString();
    }

    private sealed class LoadBalancer(TestCluster cluster) : DelegatingHandler(new SocketsHttpHandler())
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.RequestUri = new Uri(cluster.AnyHost().Address, request.RequestUri!.PathAndQuery);
            return base.SendAsync(request, cancellationToken);
        }
    }
}
