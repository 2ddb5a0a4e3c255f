using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Cluster;

/// <summary>Two members with one slot each, as on Azure, and a folder that they share with their user.</summary>
[Trait("Tier", "Long")]
public sealed class FairShareTests(FairShareTests.Fixture fixture, ITestOutputHelper output) : IClassFixture<FairShareTests.Fixture>
{
    private static CancellationToken None => CancellationToken.None;

    [Fact]
    public async Task BatchJob_WithAHigherPriority_GetsMoreSlotsThanAnEarlierOne()
    {
        var http = await fixture.GetAsync();
        using var data = new TestData();
        var part = data.Parquet("select hash(range) as h from range(260 * 2048)", 2048);
        await http.UploadAsync("numbers", "0.parquet", part, None);
        await SubmitAsync("alone", priority: -50, repeats: 1);
        Assert.Equal([$"{260 * 2048}"], await http.RowsAsync("alone", None));
        Assert.Empty(await fixture.ClaimsAsync());
        // However far the earlier job gets alone, it must have tasks left.
        for (var file = 1; file < 6; file++)
            await http.UploadAsync("numbers", $"{file}.parquet", part, None);

        await SubmitAsync("low", priority: -50, repeats: 50);
        await Poll.UntilAsync(fixture.ClaimsAsync, claims => claims.Count > 0);
        await SubmitAsync("high", priority: 50, repeats: 50);
        await NoteAsync(http, "low", "tasks wait for other jobs; its share is 1 of 2 slots");
        var high = await Poll.ValueAsync(() => Started("high"), tasks => tasks > 60);
        var low = Started("low");
        await Poll.ValueAsync(() => Started("high"), tasks => tasks >= high + 100);

        output.WriteLine($"After {high} and {low} tasks, the jobs got {Started("high") - high} and {Started("low") - low}.");
        Assert.InRange(Started("low") - low, 1, 65);
        await CancelAsync(http, "low");
        await CancelAsync(http, "high");
        await Poll.UntilAsync(fixture.ClaimsAsync, claims => claims.Count == 0);

        int Started(string id) => fixture.Lines($"Activity 'RunStageTask' of '{id}");

        Task SubmitAsync(string id, int priority, int repeats) => http.EnsureSubmittedAsync(id, $$"""
            { "kind": "batch", "name": "{{id}}", "priority": {{priority}}, "options": { "taskSize": "1KB" },
              "query": "select count(nullif(md5(repeat(h::varchar, {{repeats}})), '')) from numbers" }
            """, None);
    }

    [Fact]
    public async Task Simulations_ThatEachNeedAllSlots_TakeTurns_AndAQueryRuns()
    {
        var http = await fixture.GetAsync();
        await http.EnsureSubmittedAsync("endless", """
            { "kind": "simulation", "name": "endless", "program": "shallow-water", "parameters": { "case": 5, "rows": 24, "columns": 48 },
              "ranks": 2, "hosts": 2, "steps": 100000, "outputs": { "every": 1000 }, "checkpoints": { "steps": 20 }, "priority": -10 }
            """, None);
        await Poll.UntilAsync(fixture.ClaimsAsync, claims => claims.Count > 0);

        await http.EnsureSubmittedAsync("water", ClusterWorkload.Simulation, None);
        await http.EnsureSubmittedAsync("query", """{ "kind": "batch", "name": "q", "query": "select 1 as n" }""", None);

        await Poll.UntilAsync(() => http.GetStringAsync(BatchClient.Address("api/jobs")),
            jobs => jobs.Contains("waiting for 2 slots at once", StringComparison.Ordinal));
        Assert.Equal(["1"], await http.RowsAsync("query", None));
        Assert.Equal(1, (await http.EndAsync("water", None)).Output!.Statistics["attempts"]);
        await CancelAsync(http, "endless");
        await Poll.UntilAsync(fixture.ClaimsAsync, claims => claims.Count == 0);
    }

    [Fact]
    public async Task Exec_InPlace_HasTheUsersFolderEnvironmentAndInput_OnlyInTheSharedFolder()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Its programs are those of Linux.");
        var http = await fixture.GetAsync();
        using var elsewhere = new TemporaryFolder();
        var variables = new Dictionary<string, string>
        {
            ["PIPELINE_KEY"] = http.DefaultRequestHeaders.GetValues("x-functions-key").Single(),
            ["SOLVER"] = "cg",
        };
        var command = HostProcess.Command("Pipeline.Embedded", "exec", "--url", $"{http.BaseAddress}", "--in-place",
            "--", "sh", "-c", "read line; echo $line $SOLVER $(pwd) $PIPELINE_KEY > out");

        await using var inside = HostProcess.Start(command, fixture.Shared, variables);
        await inside.SendAsync("deck", None);
        inside.CloseInput();
        await using var outside = HostProcess.Start(command, elsewhere.Path, variables);
        outside.CloseInput();

        Assert.True(await inside.Ended == 0, inside.Said);
        Assert.Equal($"deck cg {fixture.Shared}\n", await File.ReadAllTextAsync(Path.Combine(fixture.Shared, "out")));
        Assert.NotEqual(0, await outside.Ended);
        Assert.Contains("PipelineCommandSharedFolders", outside.Said, StringComparison.Ordinal);
    }

    private static async Task NoteAsync(HttpClient http, string id, string note) =>
        await Poll.UntilAsync(() => http.FindAsync(id, None), job => job?.Progress?.Note == note);

    private static async Task CancelAsync(HttpClient http, string id) =>
        (await http.DeleteAsync(BatchClient.Address($"api/jobs/{id}"))).EnsureSuccessStatusCode();

    public sealed class Fixture : IAsyncLifetime
    {
        private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-shares-");
        private readonly List<MemberProcess> _members = [];
        private AzuriteAccount? _account;
        private Task<HttpClient>? _started;

        internal string Shared => _folder.CreateSubdirectory("shared").FullName;

        public ValueTask InitializeAsync() => ValueTask.CompletedTask;

        public async ValueTask DisposeAsync()
        {
            foreach (var member in _members)
                await member.DisposeAsync();
            if (_account is not null)
                await _account.DisposeAsync();
            _folder.Delete(recursive: true);
        }

        internal Task<HttpClient> GetAsync() => _started ??= StartAsync();

        internal int Lines(string text) => _members.Sum(member => member.Output.AsSpan().Count(text));

        internal Task<List<SlotClaim>> ClaimsAsync() =>
            new SlotLedger(new BlobObjectStore(new(_account!.ConnectionString)), TimeProvider.System).Jobs.ReadAsync(None);

        private async Task<HttpClient> StartAsync()
        {
            await NodeTools.InstallAsync();
            _account = await AzuriteAccount.StartAsync(NodeTools.Folder, None);
            var settings = new Dictionary<string, string>
            {
                ["AzureWebJobsStorage"] = _account.ConnectionString,
                ["AzureFunctionsJobHost__extensions__durableTask__storageProvider__partitionCount"] = "2",
                ["PipelineMaxSlots"] = "2",
                ["PipelineCommandRole"] = "submitter",
                ["PipelineCommandSharedFolders"] = Shared,
            };
            foreach (var name in (string[])["one", "two"])
                _members.Add(new MemberProcess(Path.Combine(_folder.FullName, name), settings, "--role", "tasks", "--slots", "1"));
            await Task.WhenAll(_members.Select(member => member.StartAsync(None)));
            return _members[0].Http;
        }
    }
}
