using System.Collections.Concurrent;
using System.Diagnostics;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;

namespace Pipeline.EndToEnd.Cluster.Elastic;

/// <summary>
/// An app as on Flex Consumption: one member serves HTTP and runs no tasks, and members with one slot are started and stopped as
/// <see cref="DurableScaler"/> wants. Scale-in picks any member, busy or not. It takes no more work, and has <see cref="GracePeriod"/> to
/// finish what it runs.
/// </summary>
internal sealed class ElasticApp : IAsyncDisposable
{
    public const int MaxInstances = 6;

    /// <summary>How long a member waits for its tasks after SIGTERM. On Azure it is an hour.</summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(500);

    // How long fewer instances must be wanted before any is stopped. On Azure it is minutes.
    private static readonly TimeSpan s_scaleInDelay = TimeSpan.FromSeconds(8);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-elastic-");
    private readonly CancellationTokenSource _stop = new(TimeSpan.FromMinutes(18));
    private readonly ConcurrentQueue<MemberProcess> _workers = new();
    private readonly List<MemberProcess> _active = [];
    private readonly Dictionary<MemberProcess, Task> _starts = [];
    private readonly AzuriteAccount _account;
    private readonly MemberProcess _front;
    private Task _controller = Task.CompletedTask;

    private ElasticApp(AzuriteAccount account)
    {
        _account = account;
        _front = Member("http", "--role", "api");
    }

    public HttpClient Http => _front.Http;

    public CancellationToken Token => _stop.Token;

    /// <summary>The most instances that ran at a time.</summary>
    public int Peak { get; private set; }

    /// <summary>An activity whose first instance is stopped, whatever the scaler wants. It is null again once that has happened.</summary>
    public string? StopsInstanceOf { get; set; }

    /// <summary>Every instance that was started.</summary>
    public IReadOnlyCollection<MemberProcess> Workers => _workers;

    /// <summary>Starts it with zero instances.</summary>
    /// <param name="hostJson">The text of the host.json that the scaler reads.</param>
    /// <param name="seed">Chooses the members that are stopped.</param>
    public static async Task<ElasticApp> StartAsync(string hostJson, int seed)
    {
        await NodeTools.InstallAsync();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        var app = new ElasticApp(await AzuriteAccount.StartAsync(NodeTools.Folder, timeout.Token));
        try
        {
            await app._front.StartAsync(app.Token);
            app._controller = app.ControlAsync(new DurableScaler(app._account.ConnectionString, hostJson), new Random(seed));
            return app;
        }
        catch
        {
            await app.DisposeAsync();
            throw;
        }
    }

    /// <summary>Uploads a folder of <c>samples/data</c> as the dataset of that name.</summary>
    public async Task UploadSampleAsync(string dataset)
    {
        var folder = Path.Combine(Repository.Root, "samples", "data", dataset);
        foreach (var file in Directory.GetFiles(folder, "*.parquet", SearchOption.AllDirectories))
            await Http.UploadAsync(dataset, Path.GetRelativePath(folder, file), await File.ReadAllBytesAsync(file, Token), Token);
        (await Http.PostAsync(BatchClient.Address($"api/datasets/{dataset}/complete"), null, Token)).EnsureSuccessStatusCode();
    }

    /// <summary>Runs a job, which must complete, and waits until the last instance has gone.</summary>
    public async Task<JobView> RunAsync(string id, string spec)
    {
        await Http.EnsureSubmittedAsync(id, spec, Token);
        var options = PollOptions.Every(500, null) with { Timeout = TimeSpan.FromMinutes(15), Details = Logs };
        var job = await Poll.UntilAsync(ReadAsync, job => job.Status is JobStatus.Completed or JobStatus.Failed, options);
        Assert.True(job.Status == JobStatus.Completed, $"{id}: {job.Error}\n{Logs()}");
        await Poll.ValueAsync(() => _active.Count, count => count == 0, options);
        return job;

        async Task<JobView> ReadAsync()
        {
            if (_controller.IsCompleted) await _controller;
            return (await Http.FindAsync(id, Token))!;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _controller.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(_starts.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var member in _workers.Append(_front))
            await member.DisposeAsync();
        await _account.DisposeAsync();
        _stop.Dispose();
        _folder.Delete(recursive: true);
    }

    private async Task ControlAsync(DurableScaler scaler, Random random)
    {
        using var timer = new PeriodicTimer(s_interval);
        var sinceAllWereWanted = Stopwatch.StartNew();
        while (await timer.WaitForNextTickAsync(Token))
        {
            await Task.WhenAll(_starts.Values.Where(start => start.IsFaulted));
            if (StopsInstanceOf is { } activity && _active.Find(worker => worker.Output.Contains($"Activity '{activity}' of")) is { } busy)
            {
                await StopAsync(busy);
                StopsInstanceOf = null;
            }

            var target = Math.Min(await scaler.TargetAsync(), MaxInstances);
            if (target >= _active.Count)
            {
                while (_active.Count < target) StartWorker();
                sinceAllWereWanted.Restart();
            }

            while (target < _active.Count && sinceAllWereWanted.Elapsed >= s_scaleInDelay)
                await StopAsync(_active[random.Next(_active.Count)]);
        }
    }

    private async Task StopAsync(MemberProcess worker)
    {
        await _starts[worker];
        await worker.Process.SignalAsync("TERM");
        _active.Remove(worker);
    }

    // The controller goes on polling meanwhile: a short job can drain its queue in the time that one member takes to start.
    private void StartWorker()
    {
        var worker = Member($"instance{_workers.Count}", "--role", "tasks", "--slots", "1");
        _workers.Enqueue(worker);
        _active.Add(worker);
        Peak = Math.Max(Peak, _active.Count);
        _starts.Add(worker, worker.StartAsync(Token));
    }

    private MemberProcess Member(string name, params string[] arguments) => new(
        Path.Combine(_folder.FullName, name),
        new Dictionary<string, string>
        {
            ["AzureWebJobsStorage"] = _account.ConnectionString,
            ["PipelineCommandPrograms"] = "sleep",
            ["PipelineMaxSlots"] = $"{MaxInstances}",
            // Azurite shares the processor with everything else, so it gets fewer queues to be polled.
            ["AzureFunctionsJobHost__extensions__durableTask__storageProvider__partitionCount"] = "2",
        },
        arguments);

    private string Logs() =>
        string.Join('\n', _workers.Append(_front).Select(member => $"--- {member.Name}\n{string.Concat(member.Output.TakeLast(2000))}"));
}
