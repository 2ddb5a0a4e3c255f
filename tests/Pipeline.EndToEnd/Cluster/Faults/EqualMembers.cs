using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Pipeline.Embedded.Cli;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Streams;

namespace Pipeline.EndToEnd.Cluster;

/// <summary>Three processes with all roles, each behind a proxy of its own. The first hosts the event hubs.</summary>
internal sealed class EqualMembers : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-faults-");
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(Kills.All ? 55 : 19));
    private AzuriteAccount _account = null!;

    private EqualMembers()
    {
    }

    public IReadOnlyList<MemberProcess> Members { get; private set; } = [];

    public IReadOnlyList<StorageProxy> Proxies { get; private set; } = [];

    /// <summary>Ends a test that hangs.</summary>
    public CancellationToken Token => _timeout.Token;

    public static async Task<EqualMembers> StartAsync(params (string Name, string Value)[] settings)
    {
        await NodeTools.InstallAsync();
        var cluster = new EqualMembers();
        cluster._account = await AzuriteAccount.StartAsync(NodeTools.Folder, cluster.Token);
        try
        {
            cluster.Proxies = [.. Enumerable.Range(0, 3).Select(_ => new StorageProxy(cluster._account.Ports))];
            cluster.Members = [.. cluster.Proxies.Select((proxy, i) => new MemberProcess(
                Path.Combine(cluster._folder.FullName, $"m{i}"),
                new Dictionary<string, string>(settings.Select(setting => KeyValuePair.Create(setting.Name, setting.Value)))
                {
                    ["AzureWebJobsStorage"] = cluster._account.Through(proxy.Ports),
                    ["AzureFunctionsJobHost__extensions__durableTask__storageProvider__partitionCount"] = "2",
                    ["Pipeline__Cluster__FailoverTimeout"] = "15s",
                    ["Pipeline__EventHubs__Port"] = "0",
                    ["Pipeline__EventHubs__KafkaPort"] = "0",
                    ["PipelineCommandPrograms"] = "sh",
                }))];
            await cluster.Members[0].StartAsync(cluster.Token);
            await Task.WhenAll(cluster.Members.Skip(1).Select(member => member.StartAsync(cluster.Token)));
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
        Func<Task<T>> read, Func<T, bool> isWanted, [CallerArgumentExpression(nameof(isWanted))] string condition = "") =>
        Poll.UntilAsync(
            read, isWanted, PollOptions.Every(1_000, null) with { Timeout = TimeSpan.FromMinutes(6), Details = Logs }, condition);

    /// <summary>Waits until a member's metrics have a series with a value.</summary>
    public Task MetricAsync(int member, string name, string label, int value) => UntilAsync(
        async () => (await Members[member].Http.GetStringAsync("api/metrics", Token)).Split('\n')
            .FirstOrDefault(line => line.StartsWith($"{name}{{", StringComparison.Ordinal) && line.Contains(label)),
        line => line?.Split("} ")[1].Split(' ')[0] == $"{value}", $"{name} {label} of m{member} is {value}");

    public async Task<T> GetAsync<T>(int member, string path) =>
        (await Members[member].Http.GetFromJsonAsync<T>(path, Responses.Json, Token))!;

    /// <summary>The first column of a query's rows, sorted.</summary>
    public async Task<List<string>> ValuesAsync(int member, string query)
    {
        var id = $"check-{Guid.NewGuid():n}";
        await Members[member].Http.EnsureSubmittedAsync(id, JsonSerializer.Serialize(new { kind = "batch", name = "check", query }), Token);
        return [.. (await Members[member].Http.RowsAsync(id, Token)).Select(value => value.Trim('"')).Order(StringComparer.Ordinal)];
    }

    /// <summary>Sends events with the field <c>id</c> to the hub <c>events</c>, as <c>send</c> does in a member's folder.</summary>
    public async Task SendAsync(int member, IEnumerable<int> ids, CancellationToken cancellationToken)
    {
        var connection = LocalApp.EventHubsAt(Members[member].Http.BaseAddress!, Members[member].Root)!;
        await using var sender = new EventHubSender(() => EventHubConnectionSettings.Parse(connection, EventHubServices.ConnectionName));
        await sender.SendAsync(
            "events", [.. ids.Select(id => new OutgoingEvent(Encoding.UTF8.GetBytes($$"""{"id":{{id}}}"""), $"{id % 7}"))],
            cancellationToken);
    }

    public string Logs() => string.Join('\n', Members.Select(member => $"--- {member.Name}\n" + string.Join('\n', member.Output.Split('\n')
        .Where(line => !line.Contains("Activity '", StringComparison.Ordinal) && !line.StartsWith("   ", StringComparison.Ordinal))
        .TakeLast(40).Select(line => line[..Math.Min(line.Length, 400)]))));

    public async ValueTask DisposeAsync()
    {
        foreach (var member in Members)
            await member.DisposeAsync();
        foreach (var proxy in Proxies)
            proxy.Dispose();
        await _account.DisposeAsync();
        _timeout.Dispose();
        _folder.Delete(recursive: true);
    }
}
