using System.Text;
using System.Text.Json;
using Pipeline.Commands;
using Pipeline.Jobs;
using Pipeline.Storage;
using static System.Net.HttpStatusCode;
using static Pipeline.Tests.Runners.ScriptedRunner;

namespace Pipeline.Tests.Runners;

/// <summary>What a pool's token and a task's token open, and what they do not.</summary>
[Trait("Tier", "Full")]
public sealed class RunnerRightsTests
{
    private const string Table = """, "tables": { "patients": "patients" }""";

    private static readonly HttpMethod s_get = HttpMethod.Get, s_put = HttpMethod.Put, s_post = HttpMethod.Post,
        s_delete = HttpMethod.Delete;
    private static readonly byte[] s_done = RunnerClient.Format(new TaskEnd(TaskOutcome.Completed, """{"done":1}"""));

    [Fact]
    public async Task TaskToken_ReadsOnlyItsPinnedInputs_AndWritesOnlyItsOwnOutputs()
    {
        await using var app = await StartWithTablesAsync();
        await app.Cluster.Storage.Objects.WriteAsync("datasets", "notes/0.txt", new MemoryStream("zero"u8.ToArray()), default, default);
        await app.Cluster.Storage.Objects.WriteAsync("datasets", "notes/1.txt", new MemoryStream("one"u8.ToArray()), default, default);
        using var runner = new ScriptedRunner(app);
        await app.SubmitAsync("true");
        var foreign = RunOf(await runner.TakeAsync());
        await app.SubmitAsync("true", Table + """, "each": { "file": "notes/*.txt" }, "parallel": 1, "relayOutput": true""");
        var task = await runner.TakeAsync();
        var (run, own) = (RunOf(task), DataFileOf(app, "patients"));

        Assert.Equal("zero", Encoding.UTF8.GetString(await runner.SendAsync(task, s_get, "content" + Blob("datasets", "notes/0.txt"))));
        await runner.SendAsync(task, s_get, "content" + Blob("datasets", own));
        await runner.SendAsync(task, s_put, "content" + Blob("jobs", $"{run.Staged()}000000-a.parquet"), [1]);
        (string, string)[] closed =
        [
            ("datasets", "notes/1.txt"), ("datasets", DataFileOf(app, "secrets")), ("datasets", DeltaPath.Commit("patients", 0)),
            ("jobs", JobPlans.PathOf(foreign)), ("jobs", $"{foreign.Results()}000000.json"),
            ("results", $"{foreign.Archives()}000000-a.tar"),
            ("jobs", $"{run.Results()}000001.json"), ("jobs", $"{run.Staged()}000001-a.parquet"), ("jobs", run.Output()),
            ("jobs", JobFiles.Spec(run.JobId)), ("jobs", JobOwnerFile.PathOf(run.JobId)), ("jobs", "inbox/job.json"),
            ("access", "pools.json"), ("runners", $"offers/{run.JobId}/"), ("jobs", ""),
        ];
        foreach (var (container, path) in closed)
        {
            var blob = Blob(container, path);
            foreach (var (method, route) in new[] { (s_get, $"content{blob}"), (s_get, $"object{blob}"), (s_get, $"object{blob}&list=1") })
                await runner.ExpectAsync(Forbidden, task, method, route);
        }
        foreach (var (container, path) in closed.Concat([("datasets", own), ("jobs", JobPlans.PathOf(run))]))
        {
            var blob = Blob(container, path);
            (HttpMethod, string)[] changes = [(s_put, $"content{blob}"), (s_put, $"parts{blob}&upload=a"), (s_delete, $"object{blob}")];
            foreach (var (method, route) in changes)
                await runner.ExpectAsync(Forbidden, task, method, route, [1]);
        }
        await runner.ExpectAsync(BadRequest, task, s_put, "content" + Blob("jobs", $"{run.Staged()}000000-a/../../plan.json"), [1]);
        await runner.ExpectAsync(Forbidden, task, s_get, $"object{Blob("jobs", OutputRelay.FolderOf(run.JobId))}&list=1");

        // Another version of an input is no input.
        var newer = await app.Cluster.Storage.Objects.WriteAsync("datasets", "notes/0.txt", new MemoryStream([1]), default, default);
        await runner.ExpectAsync(Conflict, task, s_get, "content" + Blob("datasets", "notes/0.txt"));
        await runner.ExpectAsync(
            Forbidden, task, s_get, $"content{Blob("datasets", "notes/0.txt")}&etag={Uri.EscapeDataString(newer.ETag)}");
        Assert.Contains(PoolRules.ScopeRule, await AuditAsync(app));
    }

    [Theory]
    [InlineData("expired")]
    [InlineData("removed")]
    [InlineData("rotated")]
    [InlineData("ended")]
    [InlineData("taken over")]
    public async Task TaskToken_WhoseLeaseHasEnded_OpensNothing(string how)
    {
        await using var app = await RunnerFixture.StartAsync();
        await app.SubmitAsync("true");
        using var runner = new ScriptedRunner(app);
        var task = await runner.TakeAsync();
        var (plan, result) = (Blob("jobs", JobPlans.PathOf(RunOf(task))), Blob("jobs", $"{RunOf(task).Results()}000000.json"));
        await runner.SendAsync(task, s_get, $"content{plan}");

        await (how switch
        {
            "expired" => Task.Run(() => app.Cluster.Clock.Advance(TimeSpan.FromSeconds(task.LeaseSeconds))),
            "removed" => app.RunAsync("pools", "remove", "lab"),
            "rotated" => app.RunAsync("pools", "rotate", "lab"),
            "ended" => runner.RunAsync(task),
            _ => runner.TakeAsync(step: TimeSpan.FromSeconds(10)),
        });

        (HttpMethod, string)[] requests =
        [
            (s_get, $"content{plan}"), (s_get, $"object{plan}"), (s_put, $"content{result}"), (s_put, $"parts{result}&upload=a"),
            (s_delete, $"object{result}"), (s_post, "renew"), (s_post, "log"), (s_post, "end"),
        ];
        foreach (var (method, route) in requests)
            await runner.ExpectAsync(Unauthorized, task, method, route, method == s_get ? null : s_done);
        if (how is "removed" or "rotated")
            Assert.Equal(Unauthorized, (await Assert.ThrowsAsync<RunnerRejectedException>(runner.PollAsync)).Status);
    }

    [Fact]
    public async Task Pool_ThatIsRemoved_EndsItsRunner_AndFailsTheJobThatWaitsForIt()
    {
        await using var app = await RunnerFixture.StartAsync();
        var runner = app.StartRunner();
        var id = await app.SubmitAsync("exec sleep 1000");
        await runner.WaitForLineAsync("started");

        await app.RunAsync("pools", "remove", "lab");

        await Assert.ThrowsAsync<RunnerRejectedException>(() => runner.Ended);
        Assert.Contains("No pool has the labels gpu any more", (await app.WaitAsync(id, TimeSpan.FromSeconds(10))).Error!.Message);
        Assert.Empty(app.Leftovers());
    }

    [Fact]
    public async Task Tokens_OpenNoOtherRoute_AndARunnerDeclaresNothing()
    {
        await using var app = await RunnerFixture.StartAsync();
        var other = (await app.RunAsync("pools", "add", "office", "--label", "cpu")).Out.Trim();
        await app.SubmitAsync("true");
        await Poll.ValueAsync(() => app.Leftovers().Count(), count => count == 2);
        using var http = new HttpClient { BaseAddress = app.Url, DefaultRequestHeaders = { Authorization = new("Bearer", other) } };
        using var runner = new ScriptedRunner(app);

        var claim = JsonSerializer.Serialize(runner.State, Responses.Json)[..^1] + ""","labels":["gpu"],"pool":"lab"}""";
        using var poll = await http.PostAsync("api/runner/poll", new StringContent(claim));
        Assert.Null(RunnerClient.Parse<PollResponse>(await poll.Content.ReadAsByteArrayAsync()).Task);

        var task = await runner.TakeAsync();
        foreach (var token in (string[])[app.Token, task.Token])
        {
            http.DefaultRequestHeaders.Authorization = new("Bearer", token);
            Assert.Equal(Unauthorized, (await http.GetAsync("api/jobs")).StatusCode);
            Assert.Equal(Unauthorized, (await app.Cluster.AnyHost().SendAsync(s_post, "pools/mine", "{}", token)).Status);
        }
        await runner.ExpectAsync(Unauthorized, task with { Token = app.Token }, s_post, "renew");
        await runner.ExpectAsync(Unauthorized, task, s_post, "poll", RunnerClient.Format(runner.State));
        foreach (var result in (string[])["{}", """{"done":2}""", """{"done":1,"failures":-1}""", "nonsense"])
            await runner.ExpectAsync(BadRequest, task, s_post, "end", RunnerClient.Format(new TaskEnd(TaskOutcome.Completed, result)));
        runner.State = runner.State with { Version = "1.0" };
        Assert.Contains("Install that version", (await Assert.ThrowsAsync<RunnerRejectedException>(runner.PollAsync)).Message);
        var stored = await app.Cluster.Storage.Objects.ReadAllAsync("access", "pools.json", default);
        Assert.DoesNotContain(app.Token, Encoding.UTF8.GetString(stored));
    }

    [Fact]
    public async Task Pool_RunsOnlyTheJobsOfItsUsers_WhoGainNoRightOnTheApp()
    {
        await using var app = await RunnerFixture.StartAsync();
        var (anna, ben) = (await app.Cluster.AddUserAsync("anna", "submitter"), await app.Cluster.AddUserAsync("ben", "submitter"));
        Assert.Contains("user:anna may not run jobs on pool lab", (await app.TrySubmitAsync("true", key: anna)).Body);
        Assert.NotEqual(0, (await app.TryAsAsync(anna, "pools", "update", "lab", "--user", "anna")).ExitCode);

        await app.RunAsync("groups", "add", "researchers", "anna");
        await app.RunAsync("pools", "update", "lab", "--user", "researchers");
        app.Cluster.ExpireCaches();

        Assert.Equal(Forbidden, (await app.TrySubmitAsync("true", key: ben)).Status);
        Assert.Contains("is not allowed", (await app.TryAsAsync(anna, "exec", "--", "bash", "-c", "true")).Error);
        await app.SubmitAsync("true", """, "env": { "A": "1" }""", anna);
        using var runner = new ScriptedRunner(app);
        var task = await runner.TakeAsync();
        await app.RunAsync("pools", "update", "lab", "--no-users");
        Assert.Contains(PoolRules.UsersRule, await runner.ExpectAsync(Forbidden, task, s_post, "renew"));
    }

    [Fact]
    public async Task Task_ReadsWithTheGrantsOfItsOwner_WhomTheAuditLogNames()
    {
        await using var app = await StartWithTablesAsync("--user", "public");
        var anna = await app.Cluster.AddUserAsync("anna", "submitter");
        await app.RunAsync("grants", "add", "select", "patients", "admin");
        app.Cluster.ExpireCaches();
        Assert.Equal(Forbidden, (await app.TrySubmitAsync("true", Table, anna)).Status);
        await app.RunAsync("grants", "add", "select", "patients", "anna");
        app.Cluster.ExpireCaches();
        var id = await app.SubmitAsync("true", Table, anna);
        using var runner = new ScriptedRunner(app);
        var (task, read) = (await runner.TakeAsync(), "content" + Blob("datasets", DataFileOf(app, "patients")));
        await runner.SendAsync(task, s_get, read);

        await app.RunAsync("query", "revoke select on patients from anna");
        app.Cluster.ExpireCaches();

        Assert.Contains(DataAccess.Rule, await runner.ExpectAsync(Forbidden, task, s_get, read));
        var records = (await AuditAsync(app)).Split('\n').Where(line => line.Contains("runner scripted of pool lab")).ToList();
        Assert.Equal(2, records.Count);
        Assert.All(
            records, line => Assert.True(line.Contains("user:anna") && line.Contains(id) && line.Contains("datasets/patients"), line));
    }

    [Fact]
    public async Task Residency_IsJudgedByThePoolsRegion_AtSubmission_AtTheLease_AndAtEachRead()
    {
        await using var app = await StartWithTablesAsync();
        var host = app.Cluster.AnyHost();
        Assert.Equal(OK, (await host.SendAsync(s_put, "datasets/patients/policy", """{ "regions": ["westeurope"] }""")).Status);
        app.Cluster.ExpireCaches();
        using var abroad =
            new ScriptedRunner(app, (await app.RunAsync("pools", "add", "us", "--label", "gpu", "--region", "eastus")).Out.Trim());
        using var unknown = new ScriptedRunner(app, (await app.RunAsync("pools", "add", "somewhere", "--label", "gpu")).Out.Trim());
        using var runner = new ScriptedRunner(app);
        await app.WaitAsync(await app.SubmitAsync("true", Table), job => job.Progress?.Note is not null);

        Assert.Null((await abroad.PollAsync()).Task);
        Assert.Null((await unknown.PollAsync()).Task);
        await app.RunAsync("pools", "update", "lab", "--region", "northeurope");
        Assert.Null((await runner.PollAsync()).Task);
        Assert.Contains("only in westeurope, but pool lab is in northeurope", (await app.TrySubmitAsync("true", Table)).Body);
        await app.RunAsync("pools", "update", "lab", "--region", "West Europe");
        var (task, read) = (await runner.TakeAsync(), "content" + Blob("datasets", DataFileOf(app, "patients")));
        await runner.SendAsync(task, s_get, read);
        await app.RunAsync("pools", "update", "lab", "--region", "eastus");
        Assert.Contains("residency/read", await runner.ExpectAsync(Forbidden, task, s_get, read));

        // An error may quote the data, so the task hub does not get it.
        await runner.SendAsync(
            task, s_post, "end", RunnerClient.Format(new TaskEnd(TaskOutcome.Failed, Error: new JobError("Bad row: Ada"))));
        Assert.Equal("Bad row: Ada", (await app.WaitAsync(task.JobId)).Error!.Message);
        Assert.DoesNotContain("Ada", JsonSerializer.Serialize(await app.Cluster.Hub.GetHistoryAsync(task.JobId, default)));
    }

    [Fact]
    public async Task ErasureReport_NamesThePoolsThatHadTasks_AlsoRemovedOnes()
    {
        await using var app = await StartWithTablesAsync();
        await app.RunAsync("pools", "add", "unused", "--label", "cpu");
        app.StartRunner();
        await app.CompleteAsync(await app.SubmitAsync("true", Table));
        await app.RunAsync("pools", "remove", "lab");

        await app.Cluster.SkipWaitsAsync(app.RunAsync("subject", "forget", "name=Ada Lovelace", "--save", "report.json"));

        var report = await File.ReadAllTextAsync(app["report.json"]);
        Assert.Contains("the disks of the runners of pool lab", report);
        Assert.DoesNotContain("unused", report);
    }

    [Fact]
    public async Task Checkpoint_ThatNamesAnotherJobsBlob_IsNeitherCopiedNorServed()
    {
        await using var app = await RunnerFixture.StartAsync();
        var id = await app.SubmitAsync("true", """, "retries": 0, "gang": { "launcher": "mpi", "ranks": 1, "checkpoint": "state" }""");
        using var runner = new ScriptedRunner(app);
        var task = await runner.TakeAsync();
        var saved = new GangAttempt(app.Cluster.Storage.Objects, RunOf(task), 0).Saved;

        await runner.SendAsync(
            task, s_put, "content" + Blob("jobs", saved), RunnerClient.Format(new Checkpoint("", [["other/spec.json"]])));
        await runner.SendAsync(task, s_post, "end", RunnerClient.Format(new TaskEnd(TaskOutcome.Completed, """{"outcome":0}""")));

        Assert.Contains("names files of another run", (await app.WaitAsync(id)).Error!.Message);
        Assert.Contains("names files of another run", (await app.TryAsync("result", id, "--files", "saved")).Error);
    }

    private static async Task<RunnerFixture> StartWithTablesAsync(params string[] poolOptions)
    {
        var app = await RunnerFixture.StartAsync(poolOptions: ["--lease", "1h", .. poolOptions]);
        await app.Cluster.SkipWaitsAsync(
            app.RunAsync("query", "create table patients as select 'Ada Lovelace' as name; create table secrets as select 1 as n"));
        return app;
    }

    private static JobRun RunOf(LeasedTask task) => JsonSerializer.Deserialize<TaskRange>(task.Input, StoredJson.Options)!.Run;

    private static string DataFileOf(RunnerFixture app, string table) =>
        app.Cluster.Storage.Paths("datasets").Single(path => path.StartsWith($"{table}/") && path.EndsWith(".parquet"));

    private static async Task<string> AuditAsync(RunnerFixture app) => (await app.RunAsync("audit", "--output", "csv")).Out;
}
