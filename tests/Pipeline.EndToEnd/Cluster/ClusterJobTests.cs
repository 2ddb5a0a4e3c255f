using System.Net;
using System.Text;
using System.Text.Json;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Governance.Releases;
using Pipeline.EndToEnd.Streams;
using Pipeline.Governance;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Streams.Sinks;

namespace Pipeline.EndToEnd.Cluster;

/// <summary>Three undisturbed members give the results of one process, and repeat no work.</summary>
public sealed class ClusterJobTests(ClusterJobTests.Fixture fixture, ITestOutputHelper output) : IClassFixture<ClusterJobTests.Fixture>
{
    [Fact]
    public async Task Batch_Shuffled_RunsOnBothWorkersAndSaysWhere()
    {
        var cluster = await fixture.GetAsync();

        await cluster.RunAndCompareAsync("shuffle", ClusterWorkload.Shuffle);

        // Any member answers, and verbs find it by its folder.
        var started = cluster.Workers.ToDictionary(worker => worker.Name, worker => worker.Started("shuffle"));
        var tasks = await cluster.UntilAsync(
            async () => JsonSerializer.Deserialize<MemberTaskList>(
                await VerbAsync(cluster.Workers[1], "cluster", "--job", "shuffle"), Responses.Json)!,
            list => list.Tasks.Count(task => task.Status == MemberTaskStatus.Completed) == started.Values.Sum());
        Assert.Equal(started.OrderBy(pair => pair.Key), tasks.Tasks.CountBy(task => task.Member).OrderBy(pair => pair.Key));
        Assert.Equal(0, cluster.Front.Started("shuffle"));
    }

    [Fact]
    public async Task Cluster_Verb_ShowsRolesSlotsAndLeases()
    {
        var cluster = await fixture.GetAsync();
        await cluster.UntilAsync(cluster.MembersAsync, view => view.Members.Any(member => member.Leases.Contains("timers")));

        var view = JsonSerializer.Deserialize<ClusterView>(await VerbAsync(cluster.Workers[0], "cluster"), Responses.Json)!;

        Assert.Equal(
            ["front Up api,timers,hubs timers,hubs 0", "worker0 Up api,tasks,streams  1", "worker1 Up api,tasks,streams  1"],
            view.Members.Select(m => $"{m.Name} {m.Status} {string.Join(',', m.Roles)} {string.Join(',', m.Leases)} {m.Slots}"));
        Assert.Empty(view.Warnings);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Simulation_OnTwoHosts_ComputesEachSuperstepOnce()
    {
        var cluster = await fixture.GetAsync();

        var statistics = (await cluster.RunAndCompareAsync("water", ClusterWorkload.Simulation)).Output!.Statistics;

        output.WriteLine($"{statistics["superstepsComputed"]} supersteps computed for {statistics["supersteps"]}.");
        Assert.InRange(statistics["superstepsComputed"], 60, 1.05 * 60);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task TrainingAndScoring_OnTwoWorkers_GiveTheSameWeightsAndPredictions()
    {
        var cluster = await fixture.GetAsync();

        await cluster.Front.Http.EnsureSubmittedAsync("train", ClusterWorkload.Training, cluster.Token);
        await cluster.CompletedAsync("train");

        await ClusterWorkload.AssertSameWeightsAsync(cluster);
        await cluster.RunAndCompareAsync(
            "score", """{ "kind": "scoring", "name": "s", "model": "shapes", "dataset": "shapes", "output": "scored" }""");
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Grid_WithAVolunteerAtAWorker_GivesTheSameRows()
    {
        const string Spec = """
            { "kind": "grid", "name": "reads", "application": "alignment", "minQuorum": 1, "adaptive": false,
              "parameters": { "reference": "genes/reference.fasta", "readsPerUnit": 20,
                "reads": { "count": 60, "length": 80, "seed": 4 } } }
            """;
        var cluster = await fixture.GetAsync();
        var random = new Random(11);
        var fasta = Encoding.ASCII.GetBytes($">reference\n{new string(random.GetItems("ACGT".AsSpan(), 2000))}\n");
        var single = new DirectoryObjectStore(Path.Combine(cluster.Single.Root, "store"));
        (IObjectStore Store, HttpClient Http)[] apps = [(cluster.Store, cluster.Workers[0].Http), (single, cluster.Single.Http)];

        foreach (var (index, (store, http)) in apps.Index())
        {
            await store.WriteAsync("datasets", "genes/reference.fasta", new MemoryStream(fasta), WriteCondition.None, cluster.Token);
            await http.EnsureSubmittedAsync("reads", Spec, cluster.Token);
            string[] volunteer =
                ["volunteer", "--url", http.BaseAddress!.AbsoluteUri, "--folder", $"volunteer{index}", "--count", "3", "--normal-priority"];
            await using var command = PipelineCommand.Start(cluster.Front.Root, volunteer);
            (await command.EndAsync(TimeSpan.FromMinutes(6))).Expect(0);
        }

        await cluster.CompareAsync("reads", Spec);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task ImportAndErasure_OfACsvFile_LeaveTheSameRows()
    {
        var cluster = await fixture.GetAsync();
        var csv =
            Encoding.UTF8.GetBytes("email,visits\n" + string.Concat(Enumerable.Range(0, 50).Select(i => $"p{i % 10}@example.org,{i}\n")));
        var single = new DirectoryObjectStore(Path.Combine(cluster.Single.Root, "store"));
        (IObjectStore Store, HttpClient Http)[] apps = [(cluster.Store, cluster.Front.Http), (single, cluster.Single.Http)];

        foreach (var (store, http) in apps)
        {
            // Copied into storage, so that the blob trigger starts an import job.
            await store.WriteAsync("datasets", "people/people.csv", new MemoryStream(csv), WriteCondition.None, cluster.Token);
            await store.WriteAsync("datasets", "people/_SUCCESS", new MemoryStream(), WriteCondition.None, cluster.Token);
            var imports = await cluster.UntilAsync(
                () => http.GetFromJsonAsync<JobPage>("api/jobs?kind=import", Responses.Json, cluster.Token),
                page => page!.Jobs.Any(job => job.Status == JobStatus.Completed));
            Assert.Single(imports!.Jobs);
            using var forget = await http.PostAsJsonAsync("api/subjects/forget", new SubjectQuery(["email=p3@example.org"]), cluster.Token);
            var id = (await forget.Content.ReadFromJsonAsync<SubjectStarted>(Responses.Json, cluster.Token))!.Id;
            await cluster.UntilAsync(() => http.FindAsync(id, cluster.Token), job => job!.Status == JobStatus.Completed);
        }

        var job = await cluster.RunAndCompareAsync(
            "people", """{ "kind": "batch", "name": "p", "tables": { "p": "people" }, "query": "from p" }""");
        Assert.Equal(45, job.Output!.Rows);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Workflow_CompletesOrIsCancelledWithItsSteps()
    {
        var cluster = await fixture.GetAsync();

        await cluster.Front.Http.EnsureSubmittedAsync("chain", """
            { "kind": "workflow", "name": "chain", "steps": {
              "write": { "query": "select 7 as n", "output": { "dataset": "seven" } },
              "check": { "kind": "check", "tables": { "t": "seven" }, "query": "from t where n <> 7" } } }
            """, cluster.Token);

        await WorkflowScenario.CancelAsync(cluster.Front.Http, cluster.Token);

        Assert.Equal(2, (await cluster.CompletedAsync("chain")).Output!.Rows);
    }

    [Fact]
    public async Task Totals_OfAnotherRegion_AreTheSame()
    {
        var cluster = await fixture.GetAsync();
        await ThreeRegions.ApproveAsync(fixture.Regions.West, "wards", ThreeRegions.Release);

        await cluster.RunAndCompareAsync("wards", """{ "kind": "totals", "name": "wards", "release": "wards" }""");
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Stream_ShuffledInBursts_CallsItsWebhookOncePerWindow()
    {
        var cluster = await fixture.GetAsync();
        await using var receiver = await Receiver.StartAsync();
        await cluster.BalancedAsync();
        await TradeStream.PutAsync(cluster.Front.Http, "totals", ClusterWorkload.Stream($$"""{ "webhook": "{{receiver.Url}}" }"""));
        var trades = new TradeStream(seed: 5, count: 3000);
        var expected = trades.Batch(ClusterWorkload.StreamAsBatch);

        // After each burst the stream is idle, which is when the timer's member looks at its partitions.
        foreach (var (index, burst) in trades.Messages.Chunk(1000).Index())
        {
            await cluster.SendAsync(cluster.Workers[index % 2], burst);
            await cluster.UntilAsync(
                () => TradeStream.StateAsync(cluster.Front.Http, "totals"),
                state => state.Counters.Events == (index + 1) * 1000 && state.Partitions.All(partition => partition.Pending == 0));
        }

        await cluster.SendAsync(cluster.Front, TradeStream.Flush(4));
        await cluster.UntilAsync(() => TradeStream.RowsAsync(cluster.Front.Http, "totals"), rows => rows.SequenceEqual(expected));
        await cluster.UntilAsync(
            () => TradeStream.StateAsync(cluster.Front.Http, "totals"), state => state.Partitions.All(p => p.Pending == 0));

        Assert.Equal(expected.Count, receiver.Calls.Sum(call => JsonElement.Parse(call.Body).GetProperty("rows").GetArrayLength()));
        Assert.Distinct(receiver.Calls.Select(call => call.Key));
    }

    [Fact]
    public async Task GrantsAndChanges_AtOneMember_ReachTheCachedResultsOfAnother()
    {
        var cluster = await fixture.GetAsync();
        await VerbAsync(cluster.Front, "query", "create table pay as select 700 as amount");
        var added = await PostAsync(cluster.Front.Http, "users/guest", """{ "role": "analyst" }""");
        using var guest = new HttpClient { BaseAddress = cluster.Workers[0].Http.BaseAddress };
        guest.DefaultRequestHeaders.Add("x-functions-key", JsonElement.Parse(added.Text).GetProperty("key").GetString());

        await VerbAsync(cluster.Front, "query", "grant select on pay to guest");
        Assert.Contains("[700]", (await cluster.UntilAsync(SumAsync, response => response.Status == HttpStatusCode.OK)).Text);

        await VerbAsync(cluster.Front, "query", "insert into pay values (50)");
        Assert.Contains("[750]", (await SumAsync()).Text);

        await VerbAsync(cluster.Workers[1], "query", "revoke all on pay from guest");
        await cluster.UntilAsync(SumAsync, response => response.Status == HttpStatusCode.Forbidden);

        Task<(HttpStatusCode Status, string Text)> SumAsync() => PostAsync(guest, "query", "select sum(amount)::int from pay");
    }

    private static async Task<(HttpStatusCode Status, string Text)> PostAsync(HttpClient client, string route, string body)
    {
        using var content = new StringContent(body);
        using var response = await client.PostAsync(new Uri($"api/{route}", UriKind.Relative), content);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private static async Task<string> VerbAsync(MemberProcess member, params string[] arguments) =>
        (await PipelineCommand.RunAsync(member.Root, [.. arguments, "--root", member.Root, "--output", "json"])).Expect(0).Out;

    /// <summary>One cluster for all of these tests, started by the first so that it can be skipped without Node.js.</summary>
    public sealed class Fixture : IAsyncLifetime
    {
        private Task<ThreeMembers>? _cluster;

        public ThreeRegions Regions { get; } = new();

        public async ValueTask InitializeAsync() => await Regions.InitializeAsync();

        public async ValueTask DisposeAsync()
        {
            if (_cluster?.IsCompletedSuccessfully == true)
                await (await _cluster).DisposeAsync();
            await Regions.DisposeAsync();
        }

        internal Task<ThreeMembers> GetAsync() => _cluster ??= StartAsync();

        private async Task<ThreeMembers> StartAsync()
        {
            var cluster = await ThreeMembers.StartAsync(new Dictionary<string, string>
            {
                ["PipelineWebhookHosts"] = "127.0.0.1",
                ["PipelineRegion"] = "eastus",
                ["PipelineRegionApps__westeurope__url"] = Regions.West.Http.BaseAddress!.ToString(),
                ["PipelineRegionApps__westeurope__key"] = ThreeRegions.KeyOf("westeurope"),
            });
            await ClusterWorkload.UploadAsync(cluster);
            return cluster;
        }
    }
}
