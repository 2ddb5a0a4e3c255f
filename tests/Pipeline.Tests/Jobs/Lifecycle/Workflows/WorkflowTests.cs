using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Tests.Api;

namespace Pipeline.Tests.Jobs.Workflows;

/// <summary>Workflows from the command line to the app and back.</summary>
public sealed class WorkflowTests(WholeApp app) : IClassFixture<WholeApp>, IDisposable
{
    // Without volunteers, it runs until it is cancelled.
    private const string Endless = """
        { "kind": "grid", "project": "p", "application": "alignment", "retries": 3,
          "parameters": { "reference": "genome/a.fasta", "reads": { "count": 2, "length": 20, "seed": 1 } } }
        """;

    private readonly WorkflowBed _bed = new(app);

    public void Dispose() => _bed.Dispose();

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Run_WithLocalDataAndFiles_RunsTheStepsInDataOrder()
    {
        _bed.Write("data/orders/a.csv", "shop,amount\na,1\na,2\nb'--,4\nc,8\n");
        _bed.Write("sql/rates.csv", "rate\n10\n");
        _bed.Write("sql/clean.sql", "select shop, amount * rate as amount from orders, 'rates.csv' where amount < $max;");
        _bed.Write("sum.json",
            """{ "kind": "batch", "name": "sum", "id": "x", "tables": { "t": "parts" }, "query": "select sum(n)::int as n from t" }""");
        var spec = _bed.Workflow("local", """
            "parameters": { "max": 0 },
            "steps": {
              "sum": { "file": "sum.json", "output": { "dataset": "sum" } },
              "clean": { "file": "sql/clean.sql", "output": { "dataset": "clean" } },
              "part": { "forEach": { "shop": ["a", "b'--"] }, "tables": { "t": "clean" },
                        "output": { "dataset": "parts", "mode": "append" },
                        "query": "select sum(amount)::int as n from t where shop = $shop" } }
            """);

        Assert.Matches(@"(?s)1  clean\n.*2  part × 2  after clean\n.*3  sum  after part\n", await _bed.RunAsync("plan", spec));
        var rows = await _bed.RunAsync("run", spec, "--set", "max=5", "--output", "csv");

        Assert.Equal("70", await _bed.QueryAsync("from sum"));
        Assert.Matches(@"part\[2\],batch,Completed,1,[\d.]+,local--part--2", rows);
        Assert.Equal(["clean", "part[1]"], (await _bed.StepsAsync("local"))[3].DependsOn);
        Assert.Contains("40", await _bed.RunAsync("result", "local--part--2"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Submit_WithErrorsInSeveralSteps_ReportsAllAndRunsNothing()
    {
        var run = await _bed.TryAsync("run", _bed.Workflow("errors", """
            "steps": {
              "first": { "query": "select 1 as n", "output": { "dataset": "future" } },
              "fine": { "tables": { "t": "future" }, "query": "select n from t" },
              "typo": { "tables": { "t": "future", "u": "futuer" }, "query": "selec n from t", "after": ["frist"] },
              "model": { "kind": "scoring", "model": "none", "dataset": "future", "output": "scored" },
              "a": { "tables": { "t": "b" }, "query": "from t", "output": { "dataset": "a" } },
              "b": { "tables": { "t": "a" }, "query": "from t", "output": { "dataset": "b" } } }
            """), "--output", "json");

        Assert.Equal(3, run.ExitCode);
        var errors = JsonElement.Parse(run.Error[run.Error.IndexOf('{', StringComparison.Ordinal)..]).GetProperty("errors");
        Assert.Equal(
            ["/steps/a", "/steps/model/model", "/steps/typo/after/0", "/steps/typo/query", "/steps/typo/tables/u"],
            errors.EnumerateArray().Select(error => error.GetProperty("pointer").GetString()).Order(StringComparer.Ordinal));
        Assert.Equal(5, (await _bed.TryAsync("job", "errors--first")).ExitCode);
    }

    [Fact]
    public async Task Restart_AfterAFailedCheck_ContinuesThereAndDeletesOnlyItsOwnJobs()
    {
        await _bed.ReplaceAsync("limits", "select 1 as max");
        var run = await _bed.TryAsync("run", _bed.Workflow("checked", """
            "steps": {
              "load": { "query": "select * from range(4) t(n)", "output": { "dataset": "loaded" } },
              "small": { "kind": "check", "tables": { "t": "loaded", "l": "limits" }, "query": "select n from t, l where n > max" },
              "use": { "tables": { "t": "loaded" }, "query": "select count(*) from t" },
              "other": { "query": "select 1" } }
            """));

        Assert.Equal(4, run.ExitCode);
        Assert.Contains("Step 'small' failed: The check returned 2 rows.", run.Error, StringComparison.Ordinal);
        Assert.Equal("load:Completed small:Failed use:Skipped other:Completed", await _bed.StatusesAsync("checked"));

        var second = await _bed.RunAsync("restart", "checked");
        Assert.Equal(4, (await _bed.TryAsync("job", second, "--watch")).ExitCode);
        await _bed.ReplaceAsync("limits", "select 9 as max");
        var third = await _bed.RunAsync("restart", second);
        Assert.Contains("checked--load", await _bed.RunAsync("job", third, "--watch"), StringComparison.Ordinal);
        Assert.Equal("load:Reused small:Completed use:Completed other:Reused", await _bed.StatusesAsync(third));

        await _bed.RunAsync("jobs", "delete", third);
        Assert.Equal(5, (await _bed.TryAsync("job", $"{third}--use")).ExitCode);
        Assert.False((await _bed.Http.GetAsync(new Uri($"api/jobs/{third}--use/spec", UriKind.Relative))).IsSuccessStatusCode);
        await _bed.RunAsync("job", "checked--load");
    }

    [Fact]
    public async Task Retries_OfAFailedOrRejectedStep_AreJobsOfTheirOwn()
    {
        // The columns of a PIVOT are not known at submission, so the last step is rejected only when it starts.
        var run = await _bed.TryAsync("run", _bed.Workflow("retried", """
            "retries": 2, "retryDelay": "0s",
            "steps": {
              "text": { "query": "pivot (select 's' as k, 'x' as v) on k using min(v)", "output": { "dataset": "texts" } },
              "fails": { "tables": { "t": "texts" }, "query": "select s::int from t" },
              "rejected": { "tables": { "t": "texts" }, "query": "select nope from t", "retries": 1 } }
            """));

        Assert.Equal(4, run.ExitCode);
        var steps = await _bed.StepsAsync("retried");
        Assert.Equal([(1, "retried--text"), (3, "retried--fails--retry2"), (2, null)], steps.Select(step => (step.Attempts, step.JobId)));
        Assert.Contains("Could not convert", steps[1].Note, StringComparison.Ordinal);
        Assert.Contains("\"nope\" not found", steps[2].Note, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Run_WithAGraphLargerThanAnActivityCanReturn_SchedulesAllOfIt()
    {
        var values = $"[{string.Join(',', Enumerable.Range(1, 150))}]";
        var run = await _bed.TryAsync("run", _bed.Workflow("wide", $$"""
            "steps": {
              "gate": { "kind": "check", "query": "select 1" },
              "first": { "kind": "simulation", "program": "heat", "steps": "${n}", "forEach": { "n": {{values}} }, "after": ["gate"] },
              "second": { "kind": "simulation", "program": "heat", "steps": "${n}", "forEach": { "n": {{values}} }, "after": ["first"] },
              "last": { "query": "select 1" } }
            """));

        Assert.Contains("Step 'gate' failed", run.Error, StringComparison.Ordinal);
        var steps = await _bed.StepsAsync("wide");
        Assert.Equal((300, StepStatus.Completed), (steps.Count(step => step.Status == StepStatus.Skipped), steps[^1].Status));
        Assert.Equal(["first"], steps[^2].DependsOn);
    }

    [Fact]
    public async Task Run_WithFilesThatAreMissingOrIncludeThemselves_ReportsEach()
    {
        var spec = _bed.Workflow("self", """ "steps": { "a": { "file": "self.json" }, "b": { "file": "none.sql" } } """);

        var run = await _bed.TryAsync("run", spec);

        Assert.Equal(3, run.ExitCode);
        Assert.Contains("  /steps/a/file: self.json: self.json includes itself.", run.ErrorLines);
        Assert.Contains("  /steps/b/file: There is no file none.sql.", run.ErrorLines);
    }

    [Theory]
    [InlineData("whole", "whole", JobStatus.Canceled)]
    [InlineData("part", "part--one", JobStatus.Failed)]
    public async Task Cancel_StopsRunningStepsWithoutRetries(string id, string cancelled, JobStatus status)
    {
        _bed.Write("data/genome/a.fasta", $">a\n{string.Concat(Enumerable.Repeat("ACGTTGCA", 20))}\n");
        await _bed.RunAsync("submit", _bed.Workflow(id, $$"""
            "steps": { "one": {{Endless}}, "two": {{Endless}}, "last": { "query": "select 1", "after": ["one"] } }
            """));
        await Poll.UntilAsync(() => _bed.StepsAsync(id), steps => steps.Count(step => step.JobId is not null) == 2);

        await _bed.RunAsync("cancel", cancelled);
        if (cancelled != id)
            await _bed.RunAsync("cancel", $"{id}--two");

        Assert.Equal(4, (await _bed.TryAsync("job", id, "--watch")).ExitCode);
        Assert.Equal(status, (await _bed.GetAsync<JobView>($"api/jobs/{id}")).Status);
        Assert.Equal("one:Canceled two:Canceled last:Skipped", await _bed.StatusesAsync(id));
        Assert.Equal(JobStatus.Canceled, (await _bed.GetAsync<JobView>($"api/jobs/{id}--two")).Status);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Backfill_RepeatedAndOverlapping_RunsEachDateOnceAndInOrder()
    {
        await _bed.ReplaceAsync("blocked", "select date '2026-01-02' as day");
        var spec = _bed.Workflow("days", """
            "parameters": { "day": "{today}" },
            "steps": {
              "log": { "query": "select day($day) as n", "output": { "dataset": "log", "mode": "append" } },
              "gate": { "kind": "check", "tables": { "t": "blocked" }, "query": "from t where day = $day", "after": ["log"] } }
            """);
        string[] command = ["backfill", spec, "--from", "2026-01-01", "--to", "2026-01-03"];

        Assert.Equal(4, (await _bed.TryAsync(command)).ExitCode);
        Assert.Equal(4, (await _bed.TryAsync(command)).ExitCode);
        Assert.Equal("1 2", await _bed.QueryAsync("from log order by n"));

        await _bed.ReplaceAsync("blocked", "select date '2000-01-01' as day");
        var failed = (await _bed.GetAsync<JobPage>("api/jobs?kind=workflow")).Jobs.First(job => job.Name == "backfill of days");
        await _bed.RunAsync("restart", failed.Id, "--wait");
        var id = await _bed.RunAsync([.. command, "--no-wait"]);
        Assert.Equal("2026-01-01:Reused 2026-01-02:Completed 2026-01-03:Completed", await _bed.StatusesAsync(id));

        await _bed.RunAsync("backfill", spec, "--from", "2026-01-03", "--to", "2026-01-04", "--parallel", "2");
        await _bed.RunAsync("backfill", spec, "--from", "2026-01-04", "--to", "2026-01-04", "--rerun");
        Assert.Equal("1 2 3 4 4", await _bed.QueryAsync("from log order by n"));
        Assert.Equal(3, (await _bed.TryAsync("backfill", spec, "--from", "2020-01-01", "--to", "2026-01-01")).ExitCode);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task RunByHand_ThatWouldAppendAnIntervalAgain_IsRejected()
    {
        await _bed.RunAsync("submit", _bed.Write("yearly.json", """
            { "kind": "batch", "name": "yearly", "schedule": "0 0 1 1 *", "query": "select $start as start",
              "parameters": { "start": "{intervalStart}" }, "output": { "dataset": "years", "mode": "append" } }
            """));
        await _bed.RunAsync("schedules", "run", "yearly", "--wait");

        var again = await _bed.TryAsync("schedules", "run", "yearly", "--wait");

        Assert.Contains("has run for the last complete interval", again.Error, StringComparison.Ordinal);
        Assert.Equal("1", await _bed.QueryAsync("select count(*) from years"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Backfill_OfTimesThatTheScheduleHasAppended_IsRejected()
    {
        const string Job = """
            "kind": "batch", "name": "nightly", "query": "select day($day::date) as n", "output": { "dataset": "nights", "mode": "append" }
            """;
        var ran = $$"""{ {{Job}}, "id": "nightly-20260102T0500Z", "parameters": { "day": "2026-01-02" } }""";
        await _bed.RunAsync("submit", _bed.Write("ran.json", ran), "--wait");
        var spec = _bed.Write("nightly.json", $$"""{ {{Job}}, "schedule": "0 5 * * *", "parameters": { "day": "{today}" } }""");

        var rejected = await _bed.TryAsync("backfill", spec, "--from", "2026-01-01", "--to", "2026-01-03");
        await _bed.RunAsync("backfill", spec, "--from", "2026-01-01", "--to", "2026-01-01");

        Assert.Contains("has run 1 of these times", rejected.Error, StringComparison.Ordinal);
        Assert.Equal("1 2", await _bed.QueryAsync("from nights order by n"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Subscription_WhenAJobOrStatementWritesItsInput_RunsAndRejectsALoop()
    {
        await _bed.ReplaceAsync("source", "select 1 as n");
        _bed.Write("upsert.sql", "merge into latest t using copied s on t.n = s.n when not matched then insert *");
        await _bed.RunAsync("subscriptions", "add", _bed.Workflow("follow", """
            "retries": 5, "retryDelay": "0s",
            "steps": {
              "create": { "query": "create table if not exists latest (n integer)" },
              "copy": { "tables": { "t": "source" }, "query": "from t", "output": { "dataset": "copied", "mode": "replace" } },
              "upsert": { "file": "upsert.sql" } }
            """));

        await _bed.ReplaceAsync("source", "select 2 as n");
        await ArrivesAsync(2);
        await _bed.RunAsync("query", "insert into source values (3)");
        await ArrivesAsync(3);

        Assert.Equal(["source"], Assert.Single((await _bed.GetAsync<SubscriptionList>("api/subscriptions")).Subscriptions).Datasets);
        var loop = await _bed.TryAsync("subscriptions", "add", _bed.Write("back.json", """
            { "kind": "batch", "name": "back", "tables": { "t": "latest" }, "query": "from t",
              "output": { "dataset": "source", "mode": "append" } }
            """));
        Assert.Contains("back, follow would trigger each other", loop.Error, StringComparison.Ordinal);
        await _bed.RunAsync("subscriptions", "delete", "follow");
        Assert.Equal(5, (await _bed.TryAsync("subscriptions", "delete", "follow")).ExitCode);

        Task ArrivesAsync(int n) => Poll.UntilAsync(
            () => _bed.TryAsync("query", "from latest", "--output", "csv"), run => run.Out.Contains($"{n}", StringComparison.Ordinal));
    }
}
