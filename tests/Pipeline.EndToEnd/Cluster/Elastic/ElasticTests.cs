using System.Text.Json.Nodes;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Infra;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Cluster.Elastic;

/// <summary>From zero instances and back, with the host.json that is published for Azure, every kind of job ends right.</summary>
public sealed class ElasticTests(ITestOutputHelper output)
{
    private const int FlightsTasks = 24;

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Flights_In24Tasks_GetsAllInstances()
    {
        await using var app = await StartAsync();

        await RunFlightsAsync(app);

        Assert.Equal(ElasticApp.MaxInstances, app.Peak);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Flights_WithAHostJsonWithoutLimits_GetsATenthOfItsInstances()
    {
        await using var app = await ElasticApp.StartAsync(await ReadAsync("host.json"), Seeds.Next(output));

        await RunFlightsAsync(app);

        Assert.InRange(app.Peak, 1, (FlightsTasks / 10) + 1);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task SimulationOnTwoHosts_AndAWorkflow_GiveTheRowsOfOneProcess()
    {
        const string Workflow = """
            { "kind": "workflow", "name": "chain", "steps": {
              "write": { "query": "select 7 as n", "output": { "dataset": "seven" } },
              "double": { "query": "select 2 * n as n from seven", "output": { "dataset": "fourteen" } } } }
            """;
        await using var app = await StartAsync();
        await using var single = await RunningApp.StartAsync();
        await single.Http.EnsureSubmittedAsync("water", ClusterWorkload.Simulation, app.Token);

        await app.RunAsync("water", ClusterWorkload.Simulation);
        await app.RunAsync("chain", Workflow);

        Assert.Equal(await single.Http.RowsAsync("water", app.Token), await app.Http.RowsAsync("water", app.Token));
        Assert.Equal("n\r\n14\r\n", await app.Http.GetStringAsync(BatchClient.Address("api/datasets/fourteen/rows?format=csv")));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Digits_WithTwoWorkers_TrainsWithoutFallingBack()
    {
        await using var app = await StartAsync();
        await app.UploadSampleAsync("digits");
        await app.UploadSampleAsync("digits-test");
        var spec = JsonNode.Parse(await ReadAsync("samples/digits/digits.json"))!;
        spec["epochs"] = 2;

        await app.RunAsync("digits", spec.ToJsonString());

        // After a timeout, each of the rounds would be an activity.
        Assert.InRange(app.Workers.Sum(worker => worker.Started("digits")), 4, 40);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task ArrayJob_ThatOutlastsTheGracePeriod_CompletesOnOtherInstances()
    {
        await using var app = await StartAsync();
        app.StopsInstanceOf = "RunCommandTasks";

        var job = await app.RunAsync("naps", """
            { "kind": "command", "name": "naps", "command": ["sleep", "22"], "each": { "count": 4 }, "parallel": 2 }
            """);

        Assert.Equal((4, 0), (job.Output!.Rows, job.Output.Statistics.GetValueOrDefault("failed")));
        Assert.True(job.UpdatedAt - job.CreatedAt > ElasticApp.GracePeriod);
        Assert.True(app.StopsInstanceOf is null, "No instance was stopped while the job ran.");
    }

    private static async Task RunFlightsAsync(ElasticApp app)
    {
        await app.UploadSampleAsync("flights");
        var spec = JsonNode.Parse(await ReadAsync("samples/batch/flights-by-month.json"))!;
        spec["options"]!["taskSize"] = "600KB";
        var query = string.Join(' ', spec["query"]!.AsArray().Select(line => (string?)line));

        var job = await app.RunAsync("flights", spec.ToJsonString());

        using var duckDb = new TestData();
        duckDb.Execute($"create view flights as from read_parquet('{Repository.Root}/samples/data/flights/*/*', hive_partitioning = true)");
        var expected = duckDb.Ask(query)
            .Select(row => string.Join(", ", JsonNode.Parse(row)!.AsObject().Select(c => c.Value!.ToJsonString())));
        Assert.Equal(expected, await app.Http.RowsAsync("flights", app.Token));
        Assert.Equal(FlightsTasks + 1, job.Progress!.TasksDone);
    }

    private static Task<string> ReadAsync(string path) => File.ReadAllTextAsync(Path.Combine(Repository.Root, path));

    private async Task<ElasticApp> StartAsync()
    {
        using var folder = new TemporaryFolder();
        return await ElasticApp.StartAsync(await new AzureProject(Repository.Root, folder.Path).PublishHostJsonAsync(), Seeds.Next(output));
    }
}
