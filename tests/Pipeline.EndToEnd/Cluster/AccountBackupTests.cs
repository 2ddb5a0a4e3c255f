using System.Text;
using System.Text.Json;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Pipeline.Batch;
using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Cli.Backups;
using Pipeline.Embedded.Cluster;
using Pipeline.Embedded.Hosting;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Streams;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Cluster;

/// <summary>
/// A backup of a running app restores to a state that the app had at one moment, between a folder and a storage account in any direction.
/// </summary>
public sealed class AccountBackupTests(ITestOutputHelper output) : IDisposable
{
    private const string Counts = """
        { "hub": "events", "columns": { "id": "BIGINT" }, "from": "earliest",
          "query": "select id % 2 as odd, count(*) as n from events group by odd" }
        """;

    private readonly TemporaryFolder _folder = new();
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(15));
    private int _rounds;

    private CancellationToken Token => _timeout.Token;

    public void Dispose()
    {
        _timeout.Dispose();
        _folder.Dispose();
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task App_MovedUnderLoadToAClusterAndBack_KeepsItsJobsRowsAndCounts()
    {
        await NodeTools.InstallAsync();
        await using var account = await AzuriteAccount.StartAsync(NodeTools.Folder, Token);
        var settings = SettingsOf(account);

        string key;
        await using (var laptop = await ServeAsync("laptop"))
        {
            using var http = ClientOf(laptop);
            key = laptop.Host.FunctionKey;
            await TradeStream.PutAsync(http, "counts", Counts);
            await RunJobAsync(http, "create", "create table added as select 'none' as job");
            await UnderLoadAsync(http, "laptop", () => PipelineAsync(0, [], "backup", "laptop.zip", "--root", "laptop"));
        }

        Assert.Contains("serve --cluster", await PipelineAsync(0, settings, "restore", "laptop.zip", "--root", "first"));
        Assert.Contains("not empty", await PipelineAsync(8, settings, "restore", "laptop.zip", "--root", "other"));
        Assert.Contains("store of its own", await PipelineAsync(2, settings, "backup", "mixed.zip", "--root", "laptop"));
        await using (MemberProcess first = new(_folder["first"], settings), second = new(_folder["second"], settings))
        {
            await first.StartAsync(Token);
            await second.StartAsync(Token);
            Assert.Equal([key], second.Http.DefaultRequestHeaders.GetValues("x-functions-key"));
            await CheckAsync(second.Http, "second");
            (await second.Http.DeleteAsync("api/jobs/create?purge=1", Token)).EnsureSuccessStatusCode();

            Assert.Contains("folder of member first", await PipelineAsync(2, settings, "backup", "cluster.zip", "--root", "second"));
            await UnderLoadAsync(second.Http, "second", () => PipelineAsync(0, settings, "backup", "cluster.zip", "--root", "first"));
        }

        await PipelineAsync(0, [], "restore", "cluster.zip", "--root", "back");
        await using var back = await ServeAsync("back");
        using var client = ClientOf(back);
        await CheckAsync(client, "back");
        Assert.Null(await client.FindAsync("create", Token));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Restore_IntoTwoAccounts_KeepsVersionsAndPausesStreamsWithoutTheirHubs()
    {
        await NodeTools.InstallAsync();
        await using var source = await AzuriteAccount.StartAsync(NodeTools.Folder, Token);
        await using var host = await AzuriteAccount.StartAsync(NodeTools.Folder, Token);
        await using var data = await AzuriteAccount.StartAsync(NodeTools.Folder, Token);
        var (from, to) = (SettingsOf(source), SettingsOf(host));
        to["PipelineStorage"] = data.ConnectionString;
        var (original, name, now) = (AccountsOf(from), new string('n', 40_000), DateTime.UtcNow);
        var input = JsonSerializer.Serialize(new JobInput("wide", name, Kind: "batch"));
        await original.Instances!.WriteAsync(
            [new(new(0, "wide", BatchOrchestrator.Name, "", now, null, null, null), OrchestrationRuntimeStatus.Running, now, input,
                null, null, null)], Token);
        var spec = JsonSerializer.Deserialize<JsonElement>(Counts);
        await new DefinitionStore(original.Of("streams"))
            .WriteAsync(new("counts", 1, StreamStatus.Running, now, now, new StreamStart(), false, 2, spec), null, Token);
        var versions = await Task.WhenAll(((string[])["datasets", "grid"]).Select(
            container => original.Of(container).WriteAsync(container, "é/a b", new MemoryStream([1, 2]), default, Token)));

        Assert.Contains("shows 1 as failed", await PipelineAsync(0, from, "backup", "b.zip", "--root", "source"));
        Assert.Matches("Paused, .*: counts", await PipelineAsync(0, to, "restore", "b.zip", "--root", "target"));

        foreach (var container in (string[])["grid-secrets", "subject-secrets"])
            await AccountsOf(to).Of(container).WriteAsync(container, "a", new MemoryStream([1]), default, Token);
        Assert.Contains("only the app's working state", await PipelineAsync(2, SettingsOf(host), "backup", "c.zip", "--root", "half"));
        Assert.Contains("only the app's data", await PipelineAsync(2, SettingsOf(data), "backup", "c.zip", "--root", "half"));

        foreach (var version in versions)
        {
            // Each is the first request of its store.
            var (container, path, etag) = (version.Container, version.Path, version.ETag);
            Assert.Equal(version with { IsRestored = true }, await AccountsOf(to).Of(container).FindAsync(container, path, Token));
            Assert.Equal(2, await AccountsOf(to).Of(container).ReadRangeAsync(container, path, 0, new byte[2], etag, Token));
            var store = AccountsOf(to).Of(container);
            await OverwriteAsync();
            await Assert.ThrowsAsync<ConditionFailedException>(OverwriteAsync);
            await Assert.ThrowsAsync<ConditionFailedException>(
                () => store.ReadRangeAsync(container, path, 0, new byte[2], etag, Token));

            Task OverwriteAsync() =>
                store.WriteAsync(container, path, new MemoryStream([3, 4]), WriteCondition.IfMatch(etag), Token);
        }

        await using var member = new MemberProcess(_folder["target"], to);
        await member.StartAsync(Token);
        var job = (await member.Http.FindAsync("wide", Token))!;
        Assert.Equal((name, JobStatus.Failed), (job.Name, job.Status));
        Assert.Equal(StreamStatus.Paused, (await TradeStream.StateAsync(member.Http, "counts")).Status);

        await AccountsOf(to).Cluster.WriteAsync(RestoreMarker.Path, new RestoreMarker(now), Token);
        Assert.Contains("has not finished", await PipelineAsync(7, to, "serve", "--cluster", "--port", "0", "--root", "late"));
    }

    private static Dictionary<string, string> SettingsOf(AzuriteAccount account) => new()
    {
        ["AzureWebJobsStorage"] = account.ConnectionString,
        ["AzureFunctionsJobHost__extensions__durableTask__storageProvider__partitionCount"] = "2",
        ["Pipeline__EventHubs__Port"] = "0",
        ["Pipeline__EventHubs__KafkaPort"] = "0",
    };

    private static AppAccounts AccountsOf(Dictionary<string, string> settings) =>
        new(new ConfigurationBuilder().AddInMemoryCollection(settings!).Build());

    private static HttpClient ClientOf(LocalApp app) =>
        new() { BaseAddress = app.Host.BaseAddress, DefaultRequestHeaders = { { "x-functions-key", app.Host.FunctionKey } } };

    private async Task<LocalApp> ServeAsync(string root)
    {
        var options = new EmbeddedHostOptions { Root = _folder[root], Url = new Uri("http://127.0.0.1:0"), Logging = _ => { } };
        var app = await LocalApp.StartAsync(options, Assert.Fail, Token);
        app.Announce();
        return app;
    }

    private async Task<string> PipelineAsync(int exitCode, Dictionary<string, string> settings, params string[] arguments)
    {
        await using var command = HostProcess.Start(HostProcess.Command("Pipeline.Embedded", arguments), _folder.Path, settings);
        Assert.True(await command.Ended.WaitAsync(Token) == exitCode, command.Said);
        output.WriteLine(command.Said);
        return command.Said;
    }

    private async Task<List<string>> RunJobAsync(HttpClient http, string id, string query)
    {
        await http.EnsureSubmittedAsync(id, JsonSerializer.Serialize(new { kind = "batch", name = "test", query }), Token);
        return [.. (await http.RowsAsync(id, Token)).Select(value => value.Trim('"'))];
    }

    private async Task SendAsync(HttpClient http, string root)
    {
        var connection = LocalApp.EventHubsAt(http.BaseAddress!, _folder[root])!;
        await using var sender = new EventHubSender(() => EventHubConnectionSettings.Parse(connection, EventHubServices.ConnectionName));
        await sender.SendAsync(
            "events", [.. Enumerable.Range(0, 10).Select(id => new OutgoingEvent(Encoding.UTF8.GetBytes($$"""{"id":{{id}}}"""), $"{id}"))],
            Token);
    }

    // Jobs run one after another, and each adds its id to a table.
    private async Task UnderLoadAsync(HttpClient http, string root, Func<Task> act)
    {
        using var stop = new CancellationTokenSource();
        var (first, load) = (_rounds, Task.WhenAll(RepeatAsync(() => SendAsync(http, root)), RepeatAsync(InsertAsync)));
        try
        {
            await Poll.UntilAsync(() => Task.FromResult(_rounds), rounds => rounds > first + 2 || load.IsFaulted);
            await act();
        }
        finally
        {
            await stop.CancelAsync();
            await load;
        }

        Task InsertAsync() => RunJobAsync(http, $"add-{++_rounds:D4}", $"insert into added values ('add-{_rounds:D4}')");

        async Task RepeatAsync(Func<Task> write)
        {
            for (; !stop.IsCancellationRequested; await Task.Delay(200, Token))
                await write();
        }
    }

    private async Task CheckAsync(HttpClient http, string root)
    {
        var jobs = (await http.GetFromJsonAsync<JobPage>("api/jobs?top=1000", Responses.Json, Token))!.Jobs
            .Where(job => job.Id.StartsWith("add-", StringComparison.Ordinal)).ToLookup(job => job.Status == JobStatus.Completed);
        var rows = await RunJobAsync(http, $"check-{root}", "from added where job <> 'none'");
        Assert.True(jobs[true].Count() >= 2);
        Assert.All(jobs[false], job => Assert.Contains("when the backup was taken", job.Error!.Message));
        Assert.Equal(jobs[true].Select(job => job.Id).Order(), rows.Except(jobs[false].Select(job => job.Id)).Order());
        Assert.Distinct(rows);
        Assert.Equal(["1, 0, 0, 1"], await http.RowsAsync("add-0001", Token));

        // New events follow those in the restored hubs, and each is counted once.
        var before = await CountAsync(http, after: 0);
        await SendAsync(http, root);
        Assert.Equal(before + 10, await CountAsync(http, after: before));
    }

    // Waits until the stream's total is the length of its hub.
    private static async Task<long> CountAsync(HttpClient http, long after) => (await Poll.UntilAsync(
        async () => (
            State: await TradeStream.StateAsync(http, "counts"),
            Total: (await TradeStream.RowsAsync(http, "counts")).Sum(row => JsonSerializer.Deserialize<long[]>(row)![1])),
        now => now.State is { Lag: 0, Alarms: [] } && now.Total > after
            && now.Total == now.State.Partitions.Where(one => one.Stage == StreamStage.Input).Sum(one => one.SequenceNumber + 1))).Total;
}
