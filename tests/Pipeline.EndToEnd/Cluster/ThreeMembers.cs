using System.Runtime.CompilerServices;
using Azure.Storage.Blobs;
using Pipeline.Embedded.Cli;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.EndToEnd.Cluster;

/// <summary>
/// Three processes on Azurite, split as on Flex Consumption: one for HTTP, timers and the event hubs, and two workers with one activity
/// slot each. Beside them runs one process, for the results to compare with.
/// </summary>
internal sealed class ThreeMembers : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-cluster-");
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(20));
    private AzuriteAccount _account = null!;

    private ThreeMembers()
    {
    }

    public MemberProcess Front { get; private set; } = null!;

    public IReadOnlyList<MemberProcess> Workers { get; private set; } = [];

    /// <summary>Each worker's way to the account.</summary>
    public IReadOnlyList<StorageProxy> Proxies { get; private set; } = [];

    public RunningApp Single { get; private set; } = null!;

    public IObjectStore Store { get; private set; } = null!;

    /// <summary>Ends a test that hangs.</summary>
    public CancellationToken Token => _timeout.Token;

    public static async Task<ThreeMembers> StartAsync(IReadOnlyDictionary<string, string>? settings = null, string[]? labels = null)
    {
        await NodeTools.InstallAsync();
        var cluster = new ThreeMembers();
        cluster._account = await AzuriteAccount.StartAsync(NodeTools.Folder, cluster.Token);
        try
        {
            await cluster.StartMembersAsync(settings ?? new Dictionary<string, string>(), labels);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Polls until the answer is the wanted one; a failure shows the last answer and the members' logs.</summary>
    public Task<T> UntilAsync<T>(
        Func<Task<T>> read, Func<T, bool> isWanted, [CallerArgumentExpression(nameof(isWanted))] string condition = "")
    {
        var options = new PollOptions
        {
            Timeout = TimeSpan.FromMinutes(6),
            MinInterval = TimeSpan.FromMilliseconds(50),
            MaxInterval = TimeSpan.FromSeconds(1),
            Details = Logs,
        };
        return Poll.UntilAsync(read, isWanted, options, condition);
    }

    /// <summary>Uploads a file to the cluster and to the single process.</summary>
    public async Task UploadAsync(string dataset, string path, byte[] content)
    {
        await Front.Http.UploadAsync(dataset, path, content, Token);
        await Single.UploadAsync(dataset, path, content);
    }

    /// <summary>Waits for a job, which must complete.</summary>
    public async Task<JobView> CompletedAsync(string id)
    {
        var job = await UntilAsync(
            () => Front.Http.FindAsync(id, Token), job => job?.Status is JobStatus.Completed or JobStatus.Failed or JobStatus.Canceled);
        Assert.True(job!.Status == JobStatus.Completed, $"{id}: {job.Status} {job.Error}\n{Logs()}");
        return job;
    }

    /// <summary>Runs a job on the cluster, and asserts that its rows are those of the single process.</summary>
    public async Task<JobView> RunAndCompareAsync(string id, string spec)
    {
        await Front.Http.EnsureSubmittedAsync(id, spec, Token);
        return await CompareAsync(id, spec);
    }

    /// <summary>The same for a job that the cluster has already accepted.</summary>
    public async Task<JobView> CompareAsync(string id, string spec)
    {
        var job = await CompletedAsync(id);
        await Single.Http.EnsureSubmittedAsync(id, spec, Token);
        var expected = await Single.Http.RowsAsync(id, Token);
        Assert.NotEmpty(expected);
        Assert.Equal(expected.Order(StringComparer.Ordinal), (await Front.Http.RowsAsync(id, Token)).Order(StringComparer.Ordinal));
        return job;
    }

    /// <summary>Kills the worker that starts the next activity of this name, and starts it again.</summary>
    public async Task KillInAsync(string instance, string activity)
    {
        using var found = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var heard = Workers.Select(worker => worker.Process.HearAsync($"Activity '{activity}' of '{instance}'", found.Token)).ToList();
        var first = await Task.WhenAny(heard);
        await first;
        var victim = Workers[heard.IndexOf(first)];
        await victim.Process.KillAsync();
        await found.CancelAsync();
        await victim.StartAsync(Token);
    }

    public Task<ClusterView> MembersAsync() => Front.Http.GetFromJsonAsync<ClusterView>("api/cluster", Responses.Json, Token)!;

    /// <summary>Sends to the hub <c>trades</c> as <c>send</c> does in a member's folder.</summary>
    public async Task SendAsync(MemberProcess member, IReadOnlyList<OutgoingEvent> events)
    {
        var connection = LocalApp.EventHubsAt(member.Http.BaseAddress!, member.Root)!;
        await using var sender = new EventHubSender(() => EventHubConnectionSettings.Parse(connection, EventHubServices.ConnectionName));
        await sender.SendAsync("trades", events, Token);
    }

    /// <summary>Waits until the workers own equal shares of each hub: while a partition moves, output may be repeated.</summary>
    public Task BalancedAsync() => UntilAsync(
        async () =>
        {
            var owners = new List<string>();
            await foreach (var file in Store.ListAsync("azure-webjobs-eventhub", "", Token))
            {
                if (file.Path.Split("/ownership/") is [var hub, _])
                    owners.Add($"{hub} {Convert.ToHexString(await Store.ReadAllAsync(file.Container, file.Path, Token))}");
            }

            return owners.CountBy(owner => owner).Select(share => share.Value).ToList();
        },
        shares => shares.Count == 8 && shares.TrueForAll(partitions => partitions == 2));

    public async ValueTask DisposeAsync()
    {
        foreach (var member in Workers.Append(Front).OfType<MemberProcess>())
            await member.DisposeAsync();
        foreach (var proxy in Proxies)
            proxy.Dispose();
        if (Single is not null)
            await Single.DisposeAsync();
        await _account.DisposeAsync();
        _timeout.Dispose();
        _folder.Delete(recursive: true);
    }

    private async Task StartMembersAsync(IReadOnlyDictionary<string, string> settings, string[]? labels)
    {
        Store = new BlobObjectStore(new BlobServiceClient(_account.ConnectionString));
        Proxies = [new StorageProxy(_account.Ports), new StorageProxy(_account.Ports)];
        Front = Member("front", _account.ConnectionString, "--role", "timers,hubs");
        Workers = [.. Proxies.Select(
            (proxy, i) => Member($"worker{i}", _account.Through(proxy.Ports), "--role", "tasks,streams", "--slots", "1"))];
        Single = await RunningApp.StartAsync(
            settings: settings.ToDictionary(pair => pair.Key.Replace("__", ":"), string? (pair) => pair.Value));
        await Task.WhenAll(Workers.Append(Front).Select(member => member.StartAsync(Token)));

        MemberProcess Member(string name, string account, params string[] arguments) => new(
            Path.Combine(_folder.FullName, name),
            new Dictionary<string, string>(settings)
            {
                ["AzureWebJobsStorage"] = account,
                ["PipelineLabels"] = labels is null || name == "front" ? "" : labels[name[^1] - '0'],
                // Azurite shares the processor with everything else, so it gets fewer queues to be polled.
                ["AzureFunctionsJobHost__extensions__durableTask__storageProvider__partitionCount"] = "2",
            },
            arguments);
    }

    private string Logs() => string.Join('\n', Workers.Append(Front).Select(member => $"--- {member.Name}\n{Tail(member.Output)}"));

    private static string Tail(string output) => output[Math.Max(0, output.Length - 6000)..];
}
