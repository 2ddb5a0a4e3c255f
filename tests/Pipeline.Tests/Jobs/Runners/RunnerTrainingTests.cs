using System.Security.Cryptography;
using Pipeline.Storage;

namespace Pipeline.Tests.Runners;

/// <summary>Built-in models that train on runners, beside the same spec on the app's own instances.</summary>
[Trait("Tier", "Full")]
public sealed class RunnerTrainingTests
{
    private const string Points =
        "create table points as select range / 2000 a, sin(range) b, range / 1000 + sin(range) y from range(2000)";
    private const string Network =
        """ "epochs": 3, "batchSize": 64, "model": { "layers": [{ "type": "linear", "units": 8 }, "relu", "linear"] } """;

    [Theory]
    [InlineData(Network, "", 1)]
    [InlineData(Network, """, "workers": 2""", 2)]
    [InlineData(""" "model": "trees" """, "", 1)]
    [LongData(Network, """, "workers": 2""", 1)]
    [LongData(Network + """, "workers": 2, "strategy": { "type": "local-sgd" }""", "", 2)]
    public async Task Training_OnRunners_HasTheWeightsThatItHasInTheApp(string model, string onRunners, int runners)
    {
        await using var app = await StartAsync();
        await app.CompleteAsync(await app.SubmitSpecAsync(Spec("own", model)));
        var started = Enumerable.Range(0, runners).Select(i => app.StartRunner($"runner-{i}")).ToList();
        await Task.WhenAll(started.Select(runner => runner.WaitForLineAsync("waiting for tasks")));

        await app.CompleteAsync(await app.SubmitSpecAsync(Spec("placed", $"""{model}{onRunners}, "requires": ["gpu"]""")));

        Assert.Equal(await WeightsAsync(app, "own"), await WeightsAsync(app, "placed"));
        Assert.All(started, runner => Assert.Contains(runner.Lines, line => line.EndsWith(": ended.", StringComparison.Ordinal)));
        Assert.Empty(app.Leftovers());
    }

    [Fact]
    public async Task Training_WaitsForARunner_AndSurvivesOneThatIsKilled()
    {
        await using var app = await StartAsync();
        await app.CompleteAsync(await app.SubmitSpecAsync(Spec("own", Network)));
        var id = await app.SubmitSpecAsync(Spec("placed", $"""{Network}, "requires": ["gpu"]"""));
        await app.WaitAsync(id, job => job.Progress?.Note == "waiting for a runner with the label gpu");

        using (var held = app.Cluster.Storage.Hold(
            request => request.Method == "PUT" && request.Path.Contains("/checkpoints/"), skipped: 1))
        {
            var first = app.StartRunner("first");
            await held.Sent;
            first.Network.IsDead = true;
            held.Release();
            await first.KillAsync();
        }
        await app.WaitAsync(id, job => job.Progress?.Note?.StartsWith("waiting") == true, TimeSpan.FromSeconds(5));
        app.StartRunner("second");

        await app.CompleteAsync(id);
        Assert.Equal(await WeightsAsync(app, "own"), await WeightsAsync(app, "placed"));
    }

    [Fact]
    public async Task Train_WithRequires_RunsOnARunner()
    {
        await using var app = await StartAsync();
        var runner = app.StartRunner();

        await app.Cluster.SkipWaitsAsync(app.RunAsync("train", "points", "--label", "y", "--epochs", "1", "--requires", "gpu"));

        Assert.Contains(runner.Lines, line => line.EndsWith(": started.", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Training_BetweenTwoRounds_ShowsAWaitOnlyIfItLasts()
    {
        await using var app = await StartAsync();
        var id = await app.SubmitSpecAsync(Spec("placed", $"""{Network}, "requires": ["gpu"]"""));
        using var runner = new ScriptedRunner(app);

        await runner.RunAsync(await runner.TakeAsync());

        await Poll.UntilAsync(() => app.RowsAsync("pools"), rows => rows[0].EndsWith(",1"));
        // The orchestration receives the response to its offer meanwhile.
        await app.RunAsync("query", "select 1");
        Assert.DoesNotContain("waiting", (await app.Cluster.GetJobAsync(id)).Progress!.Note);
        await app.WaitAsync(id, job => job.Progress?.Note == "waiting for a runner with the label gpu", TimeSpan.FromSeconds(5));
    }

    [Fact]
    public async Task Training_WhoseWorkerFailsOnARunner_ShowsThatError()
    {
        await using var app = await StartAsync();
        app.StartRunner();

        var job = await app.WaitAsync(await app.SubmitSpecAsync(
            Spec("placed", $$"""{{Network}}, "optimizer": { "type": "sgd", "learningRate": 10 }, "loss": "mse", "requires": ["gpu"]""")));

        Assert.StartsWith("Training diverged", job.Error!.Message);
        Assert.Empty(app.Leftovers());
    }

    [Fact]
    public async Task WorkerToken_ReadsThePreparedSamples_ButNeitherTheTableNorAnotherJob()
    {
        await using var app = await StartAsync();
        var id = await app.SubmitSpecAsync(Spec("placed", $"""{Network}, "requires": ["gpu"]"""));
        using var runner = new ScriptedRunner(app);
        var task = await runner.TakeAsync();
        var samples = app.Cluster.Storage.Paths("jobs").First(path => path.StartsWith(id) && path.EndsWith("data/00000.bin"));
        var table = app.Cluster.Storage.Paths("datasets").First(path => path.EndsWith(".parquet"));

        Assert.NotEmpty(await runner.SendAsync(task, HttpMethod.Get, "content" + ScriptedRunner.Blob("jobs", samples)));

        (HttpMethod, string, string)[] denied =
        [
            (HttpMethod.Put, "jobs", samples), (HttpMethod.Get, "datasets", table), (HttpMethod.Put, "models", "placed/1/model.json"),
            (HttpMethod.Get, "jobs", samples.Replace(id, "other")),
        ];
        foreach (var (method, container, path) in denied)
            await runner.ExpectAsync(System.Net.HttpStatusCode.Forbidden, task, method, "content" + ScriptedRunner.Blob(container, path));
    }

    private static string Spec(string name, string fields) => $$"""
        { "kind": "training", "name": "{{name}}", "data": { "dataset": "points", "features": ["a", "b"], "label": "y" }, {{fields}} }
        """;

    private static async Task<RunnerFixture> StartAsync()
    {
        var app = await RunnerFixture.StartAsync();
        await app.Cluster.SkipWaitsAsync(app.RunAsync("query", Points));
        return app;
    }

    private static async Task<string> WeightsAsync(RunnerFixture app, string model)
    {
        var path = app.Cluster.Storage.Paths("models")
            .Single(one => one.StartsWith($"{model}/1/") && Path.GetExtension(one) is (".safetensors" or ".txt"));
        var file = await app.Cluster.Storage.Objects.ReadAllAsync("models", path, default);
        // The header of a safetensors file follows its length, and has the model's name.
        var weights = path.EndsWith(".txt") ? file : file[(sizeof(long) + BitConverter.ToInt32(file))..];
        Assert.NotEmpty(weights);
        return Convert.ToHexString(SHA256.HashData(weights));
    }
}
