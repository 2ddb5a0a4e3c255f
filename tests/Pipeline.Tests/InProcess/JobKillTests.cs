using System.Text.Json.Nodes;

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
    };

    private readonly TestCluster _cluster = shared.Cluster;
    private readonly ClusterSession _session = new(shared.Cluster);

    public static TheoryData<string> Kinds => [.. s_specs.Keys];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Job_WhoseHostIsKilled_HasTheSameResult(string kind)
    {
        await _session.RunAsync(Points);
        _cluster.Storage.TakeRequests();
        var undisturbed = await _cluster.WaitForJobAsync(await SubmitAsync(kind, s_specs[kind]));
        var writes = _cluster.Storage.TakeRequests().Count(IsWriteOfTask);
        Assert.Null(undisturbed.Error);
        var expected = await ResultAsync(kind, kind);
        var random = new Random(TestTier.Seed(1));

        for (var round = 0; round < TestTier.Count(gate: 1, inLongRun: 4); round++)
        {
            var (name, redeliveries) = ($"{kind}{round}", _cluster.Hub.Redeliveries);
            // The number of writes varies a little, so the last ones are left out.
            using var held = _cluster.Storage.Hold(IsWriteOfTask, skipped: random.Next(writes / 4, writes * 3 / 4));
            var job = _cluster.WaitForJobAsync(await SubmitAsync(name, s_specs[kind]));
            Assert.Same(held.Sent, await Task.WhenAny(held.Sent, job));
            await _cluster.RestartAsync(await held.Sent);
            held.Release();

            Assert.True((await job).Error is null, $"Killed at {await held.Sent}: {(await job).Error}");
            Assert.True(_cluster.Hub.Redeliveries > redeliveries, $"No task has sent {await held.Sent}.");
            Assert.Equal(expected, await ResultAsync(kind, name));
        }
    }

    private static bool IsWriteOfTask(StorageRequest request) =>
        request is { Method: "PUT", Job: not null } && request.Path.Split('/')[0] is "jobs" or "results" or "datasets" or "models";

    private Task<HostResponse> SubmitAsync(string name, string fields) => _cluster.AnyHost().SendAsync(
        HttpMethod.Post, "jobs", $$"""{ "id": "NAME", "name": "NAME", {{fields}} }""".Replace("NAME", name, StringComparison.Ordinal));

    // The rows of a training are its epochs with their times, so its model is compared by what it predicts.
    private async Task<string> ResultAsync(string kind, string name)
    {
        if (kind == "workflow") return await _session.RunAsync($"select count(*), sum(x) from {name}");
        if (kind is "network" or "trees")
        {
            var scoring = $""" "kind": "scoring", "model": "{name}", "dataset": "points", "output": "NAME" """;
            Assert.Null((await _cluster.WaitForJobAsync(await SubmitAsync($"{name}scored", scoring))).Error);
            return await _session.RunAsync($"select x, prediction from {name}scored where x % 100 = 0");
        }

        var rows = JsonNode.Parse((await _cluster.AnyHost().SendAsync(HttpMethod.Get, $"jobs/{name}/result")).Body)!["rows"]!.AsArray();
        Assert.NotEmpty(rows);
        return rows.ToJsonString();
    }
}
