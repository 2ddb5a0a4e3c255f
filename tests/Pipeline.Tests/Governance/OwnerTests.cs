using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;
using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Governance;

/// <summary>Jobs, commits, schedules and subscriptions name their user, and run only while that user may.</summary>
public sealed class OwnerTests(TeamApp app) : IClassFixture<TeamApp>
{
    [Fact]
    public async Task Workflow_ItsStepsAndTheirCommits_NameTheUser()
    {
        await app.SendAsync("operator", "PUT datasets/notes/files/a.csv", Created, "id\n1\n");
        await app.SendAsync("operator", "POST datasets/notes/complete", OK);

        var records = await app.RecordsOfAsync(async () =>
        {
            await app.SendAsync("submitter", "POST jobs?id=flow", Accepted, """
                { "kind": "workflow", "name": "w", "steps": { "a": { "query": "insert into notes values (2)" } } }
                """);
            Assert.Equal("user:submitter", (await app.CompletedAsync("flow")).Owner);
        });

        Assert.Equal("user:submitter", (await app.CompletedAsync(WorkflowFiles.JobIdOf("flow", "a", 1))).Owner);
        Assert.Single(records, entry => entry is { Who: "user:submitter", Action: "INSERT", Writes: ["datasets/notes"] });
        var history = await app.ReadAsync<DatasetVersionView[]>("datasets/notes/history");
        Assert.Equal(["user:submitter", "user:operator"], history.Select(version => version.User).Distinct());
        foreach (var command in (string[])["jobs", "job flow", "datasets history notes"])
            Assert.Contains("user:submitter", await app.CliAsync("reader", command.Split(' ')), StringComparison.Ordinal);
    }

    [Fact]
    public Task Spec_ThatNamesAnOwner_IsRejected() => app.SendAsync(
        "submitter", "POST jobs", BadRequest, """{ "kind": "batch", "name": "j", "query": "select 1", "owner": "user:operator" }""");

    [Theory]
    [InlineData(typeof(Pipeline.Commands.CommandInput))]
    [InlineData(typeof(Pipeline.Grid.GridInput))]
    [InlineData(typeof(Pipeline.Simulation.SimulationInput))]
    [InlineData(typeof(Pipeline.Training.TrainingInput))]
    public void Input_OfAJobThatContinuesAsNew_KeepsTheOwner(Type type)
    {
        var first = new JobInput("id", "name") { Owner = new Owner("user:anna", Role.Submitter) };

        var next = JsonSerializer.Serialize(JsonSerializer.Deserialize(JsonSerializer.Serialize(first), type));

        Assert.Equal(first.Owner, JsonSerializer.Deserialize<JobInput>(next)!.Owner);
    }

    [Fact]
    public async Task Schedule_RunsAsItsOwner_UntilThatUserIsRemoved()
    {
        var spec = Yearly("export", "copy staff to 'lake:staff.csv'");
        await app.AddUserAsync("leaver", "submitter");
        await app.SendAsync("leaver", "POST jobs", Created, spec);

        var records = await app.RecordsOfAsync(() => MakeDueAsync("export"));
        var job = await app.CompletedAsync((await app.ReadAsync<ScheduleView>("schedules/export")).Last!.JobId!);
        Assert.Equal("user:leaver", job.Owner);
        Assert.Contains(records, entry => entry is { Who: "user:leaver", Action: "COPY" } && entry.For == $"job {job.Id}");

        var notes = await app.CliAsync("operator", "users", "remove", "LEAVER");
        Assert.Contains("Schedule export will pause", notes, StringComparison.Ordinal);
        await app.AddNamesakeAsync("leaver", "operator");
        var paused = await MakeDueAsync("export");
        Assert.Equal((ScheduleState.Paused, "Its owner user:leaver was removed."), (paused.Status, paused.PauseReason));
        Assert.Null(paused.Last);

        await app.SendAsync("operator", "POST schedules/export/resume", Conflict);
        await app.SendAsync("submitter", "POST jobs", OK, spec);
        var taken = await app.ReadAsync<ScheduleView>("schedules/export");
        Assert.True(taken is { Status: ScheduleState.Active, Owner: "user:submitter", PauseReason: null }, taken.ToString());
    }

    [Fact]
    public async Task Schedule_WhoseJobCannotStart_LeavesAFailedJobThatCanBeRestarted()
    {
        await app.RunAsync("operator", "create or replace table rooms as select 1 as desk");
        await app.SendAsync("submitter", "POST jobs", Created, Yearly("by-desk", "select desk from rooms"));
        await app.RunAsync("operator", "create or replace table rooms as select 1 as seat");

        var id = (await MakeDueAsync("by-desk")).Last!.JobId;

        var failed = await Poll.UntilAsync(() => app.ReadAsync<JobPage>("jobs?status=failed"), page => page.Jobs.Count > 0);
        var job = Assert.Single(failed.Jobs);
        Assert.Equal((id, "batch", "user:submitter"), (job.Id, job.Kind, job.Owner));
        Assert.Contains("desk", job.Error!.Message, StringComparison.Ordinal);
        Assert.True(Pipeline.Monitoring.Notification.OfFailure(job) is { Type: "schedule.failed", Subject: "by-desk" });

        await app.RunAsync("operator", "create or replace table rooms as select 1 as desk");
        using var restarted = JsonDocument.Parse(await app.SendAsync("submitter", $"POST jobs/{id}/restart", Accepted));
        await app.CompletedAsync(restarted.RootElement.GetProperty("id").GetString()!);
    }

    [Fact]
    public async Task Schedule_OfADemotedOperator_PausesOnlyIfItNeedsThatRole()
    {
        await app.AddUserAsync("demoted", "operator");
        await app.SendAsync("demoted", "POST jobs", Created, Yearly("drops", "drop table if exists scrap purge"));
        await app.SendAsync("demoted", "POST jobs", Created, Yearly("reads", "from staff"));
        await app.CliAsync("operator", "users", "role", "demoted", "submitter");

        Assert.Equal("Its owner user:demoted lost the role operator.", (await MakeDueAsync("drops")).PauseReason);
        await app.CompletedAsync((await MakeDueAsync("reads")).Last!.JobId!);
    }

    [Fact]
    public async Task Owner_ANamedKeyOfTheSettings_LosesItsRightsWithIt()
    {
        new Caller(Role.Submitter, "key:reports").Enter();
        var owner = await With("reports", Role.Submitter).OfCallerAsync(default);

        Assert.Null(await With("reports", Role.Submitter).FindPauseReasonAsync(owner, default));
        Assert.Contains("lost the role", await With("reports", Role.Reader).FindPauseReasonAsync(owner, default), StringComparison.Ordinal);
        Assert.Contains("was removed", await With("other", Role.Submitter).FindPauseReasonAsync(owner, default), StringComparison.Ordinal);

        Owners With(string key, Role role) => new(null, app.Get<AccessSettings>() with { Keys = [([], role, key)] });
    }

    [Fact]
    public async Task Subscription_RunsAsItsOwner_UntilThatUserLosesTheRole()
    {
        const string Spec = """{ "kind": "batch", "name": "s", "tables": { "staff": "staff" }, "query": "from staff" }""";
        await app.AddUserAsync("subscriber", "submitter");
        await app.SendAsync("subscriber", "PUT subscriptions/s", Created, Spec);
        await app.RunAsync("operator", "insert into staff values (2)");
        var started = await Poll.UntilAsync(ReadAsync, one => one.LastJobId is not null);
        Assert.Equal("user:subscriber", (await app.CompletedAsync(started.LastJobId!)).Owner);

        var notes = await app.CliAsync("operator", "users", "role", "subscriber", "analyst");
        await app.RunAsync("operator", "insert into staff values (3)");

        Assert.Contains("Subscription s will pause", notes, StringComparison.Ordinal);
        var paused = await Poll.UntilAsync(ReadAsync, one => one.LastJobId is null);
        Assert.Equal("Its owner user:subscriber lost the role submitter.", paused.PauseReason);
        await app.SendAsync("submitter", "PUT subscriptions/s", OK, Spec);
        Assert.True(await ReadAsync() is { Owner: "user:submitter", PauseReason: null });

        var store = app.Get<IObjectStore>();
        await GovernedBed.PutAsync(store, "jobs/subscriptions", "s.json", $"{Spec} ");
        Assert.Null((await ReadAsync()).Owner);
        await app.SendAsync("submitter", "DELETE subscriptions/s", NoContent);
        Assert.Empty(await store.ListAsync("jobs", "subscriptions/", default).ToListAsync());

        async Task<SubscriptionView> ReadAsync() => (await app.ReadAsync<SubscriptionList>("subscriptions")).Subscriptions.Single();
    }

    private static string Yearly(string name, string query) => JsonSerializer.Serialize(
        new { kind = "batch", name, schedule = "0 0 1 1 *", catchUp = 1, tables = new { staff = "staff" }, query });

    private async Task<ScheduleView> MakeDueAsync(string name)
    {
        await app.Get<ScheduleStore>().ChangeAsync(name, old => old! with { Through = old.Through.AddYears(-2), Last = null }, default);
        await app.SendAsync("nobody", "POST tick", OK);
        return await app.ReadAsync<ScheduleView>($"schedules/{name}");
    }
}
