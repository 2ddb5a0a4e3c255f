using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Tests.Cli;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Runners;

/// <summary>An app with the Flex profile and the pool <c>lab</c>, a user's folder, and runners in the test's process.</summary>
internal sealed class RunnerFixture : IAsyncDisposable
{
    private static readonly TimeSpan s_firstPoll = TimeSpan.FromSeconds(5);

    private readonly TemporaryFolder _folder = new();
    private readonly List<TestRunner> _runners = [];

    private RunnerFixture(TestCluster cluster) => Cluster = cluster;

    public TestCluster Cluster { get; }

    /// <summary>The token of the pool <c>lab</c>, which has the label <c>gpu</c>.</summary>
    public string Token { get; private set; } = "";

    public Uri Url => Cluster.AnyHost().Address;

    public string this[string path] => _folder[path];

    public static async Task<RunnerFixture> StartAsync(
        int seed = 2, Action<IServiceCollection>? configure = null, params string[] poolOptions)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The programs are shell scripts.");
        var app = new RunnerFixture(await TestCluster.StartFlexAsync(seed, configure));
        app.Token = (await app.RunAsync(["pools", "add", "lab", "--label", "gpu", "--region", "westeurope", .. poolOptions])).Out.Trim();
        return app;
    }

    public TestRunner StartRunner(string name = "one", Func<RunnerOptions, RunnerOptions>? adjust = null, params string[] programs)
    {
        var options = new RunnerOptions(Token, name, RunnerState.Linux);
        _runners.Add(new TestRunner(Url, adjust?.Invoke(options) ?? options, programs));
        return _runners[^1];
    }

    public Task<CliRun> TryAsync(params string[] args) => TryAsAsync(Cluster.OperatorKey, args);

    public Task<CliRun> TryAsAsync(string key, params string[] args)
    {
        var words = args.TakeWhile(arg => arg != "--").Count();
        return CliRun.OfAsync(
            environment => environment with { WorkingFolder = _folder.Path },
            [.. args[..words], "--url", Url.ToString(), "--key", key, .. args[words..]]);
    }

    public async Task<CliRun> RunAsync(params string[] args)
    {
        var run = await TryAsync(args);
        Assert.True(run.ExitCode == 0, run.Error);
        return run;
    }

    public async Task<string[]> RowsAsync(params string[] args) =>
        [.. (await RunAsync([.. args, "--output", "csv"])).Out.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries).Skip(1)];

    /// <summary>Submits a shell script that requires the label, and skips the wait for the first task.</summary>
    public async Task<string> SubmitAsync(string script, string fields = "", string? key = null) =>
        await StartAsync(await TrySubmitAsync(script, fields, key));

    public async Task<string> SubmitSpecAsync(string spec) =>
        await StartAsync(await Cluster.AnyHost().SendAsync(HttpMethod.Post, "jobs", spec));

    public Task<HostResponse> TrySubmitAsync(string script, string fields = "", string? key = null) => Cluster.AnyHost().SendAsync(
        HttpMethod.Post, "jobs", $$"""
        { "kind": "command", "name": "test", "requires": ["gpu"],
          "command": ["sh", "-c", {{JsonSerializer.Serialize(script)}}] {{fields}} }
        """, key);

    public Task<JobView> WaitAsync(string id, TimeSpan? step = null) => WaitAsync(
        id, job => job.Status is JobStatus.Completed or JobStatus.Failed or JobStatus.Canceled, step);

    /// <summary>Waits for a state of a job, and moves the app's clock by a step between two polls.</summary>
    public Task<JobView> WaitAsync(string id, Func<JobView, bool> isWanted, TimeSpan? step = null) => Poll.UntilAsync(
        () => Cluster.GetJobAsync(id), isWanted,
        Advancing(step ?? TimeSpan.Zero) with { Details = () => string.Join('\n', _runners.SelectMany(runner => runner.Lines)) });

    /// <summary>Polls that move the app's clock by a step between two reads.</summary>
    public PollOptions Advancing(TimeSpan step) => new() { Step = () => Task.Run(() => Cluster.Clock.Advance(step)) };

    public async Task CompleteAsync(string id, TimeSpan? step = null)
    {
        var job = await WaitAsync(id, step);
        Assert.True(job.Status == JobStatus.Completed, job.Error?.Message);
    }

    /// <summary>The offers, queue entries and parts of uploads that are stored.</summary>
    public IEnumerable<string> Leftovers() => Cluster.Storage.Paths(RunnerFiles.Container)
        .Where(path => path.Split('/')[0] is "offers" or "queues")
        .Concat(Cluster.Storage.Paths(JobFiles.Container).Where(path => path.Contains("/parts/", StringComparison.Ordinal)));

    public async ValueTask DisposeAsync()
    {
        foreach (var runner in _runners)
            await runner.DisposeAsync();
        await Cluster.DisposeAsync();
        _folder.Dispose();
    }

    private async Task<string> StartAsync(HostResponse response)
    {
        Assert.True(response.Status == HttpStatusCode.Accepted, response.Body);
        var id = JsonSerializer.Deserialize<JobAccepted>(response.Body, Responses.Json)!.Id;
        await Poll.ValueAsync(
            () => Cluster.Storage.Paths(JobFiles.Container), paths => paths.Contains(JobFiles.LastRun(id)),
            Advancing(s_firstPoll));
        return id;
    }
}
