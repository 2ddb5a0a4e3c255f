using Pipeline.Jobs;

namespace Pipeline.Tests.Jobs.Recovery;

[Trait("Tier", "Full")]
public sealed class JobRecoveryTests(StoppingApp app) : IClassFixture<StoppingApp>
{
    private const string Grouped = "select n, max(kind) as kind from numbers group by n";
    private const string Split = """ "kind": "batch", "options": { "shufflePartitions": 3 } """;
    private const string Small = """ "kind": "batch", "query": "select 1" """;

    private readonly string _id = $"j{Guid.NewGuid():n}"[..12];

    [Theory]
    [InlineData("PlanBatch")]
    [InlineData("RunStageTask")]
    [InlineData("LayOutPartitions")]
    [InlineData("RunFinalTask")]
    public async Task Batch_StoppedAfterAnyTask_WritesItsRowsOnce(string activity)
    {
        var append = $$""" "output": { "dataset": "{{_id}}", "mode": "append" } """;

        AssertRestarted(await app.RunAsync($"{_id}a", $""" {Split}, "query": "create table {_id} as {Grouped}" """, new Stop(activity)));
        AssertRestarted(await app.RunAsync($"{_id}b", $""" {Split}, "query": "insert into {_id} {Grouped}" """, new Stop(activity)));
        AssertRestarted(await app.RunAsync($"{_id}c", $""" {Split}, "query": "{Grouped}", {append} """, new Stop(activity)));

        Assert.Equal(900, await app.CountAsync(_id));
    }

    [Fact]
    public async Task Statements_StoppedAfterTheirCommit_AreNotAppliedAgain()
    {
        string[] statements = [$"create table {_id} as select 1 as n", $"insert into {_id} values (1)", $"update {_id} set n = n + 1"];

        foreach (var (i, sql) in statements.Index())
            AssertRestarted(await app.RunAsync($"{_id}{i}", $""" "kind": "batch", "query": "{sql}" """, new Stop("PlanBatch")));

        Assert.Equal(2, await app.CountAsync($"(from {_id} where n = 2)"));
    }

    [Fact]
    public async Task WideBatch_WhoseChunkOrItselfIsStopped_WritesItsRowsOnce()
    {
        await app.User.RunAsync($"""
            create table {_id}_files partitioned by (p) as
            select n as p, n, list_transform(range(60), i -> sha256(n || '-' || i))::text as t from numbers where n < 258
            """);
        var spec = $$"""
            "kind": "batch", "options": { "taskSize": "1KB" }, "query": "select n, t from {{_id}}_files",
            "output": { "dataset": "{{_id}}", "mode": "append" }
            """;

        var job = await app.RunAsync(_id, spec, new Stop("RunStageTask", $"{_id}-", [_id]), new Stop("RunStageTask", "-r1"));

        AssertRestarted(job);
        Assert.Contains(job.Output!.Warnings!, warning => warning.StartsWith("A part of the job was restarted", StringComparison.Ordinal));
        Assert.Equal(258, await app.CountAsync(_id));
    }

    [Theory]
    [InlineData("@")]
    [InlineData("@--b")]
    [InlineData("@ @--b")]
    public async Task Workflow_StoppedWithOrWithoutItsStep_RunsEachStepOnce(string victims)
    {
        var spec = $$"""
            "kind": "workflow", "retries": 1, "retryDelay": "1s", "steps": {
              "a": { "query": "create table {{_id}} as select 1 as n" },
              "b": { "query": "insert into {{_id}} values (2)", "after": ["a"] },
              "c": { "query": "insert into {{_id}} values (3)", "after": ["b"] } }
            """;
        var stop = new Stop("PlanBatch", $"{_id}--b", victims.Replace("@", _id, StringComparison.Ordinal).Split(' '));

        AssertRestarted(await app.RunAsync(_id, spec, stop));

        Assert.Equal(3, await app.CountAsync(_id));
    }

    [Theory]
    [InlineData("RunCommandTasks")]
    [InlineData("CommitCommand")]
    public async Task Command_Stopped_AppendsItsRowsOnce(string activity)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Its program needs a Unix shell.");
        var spec = $$"""
            "kind": "command", "command": ["sh", "-c", "(echo n; echo 1) > out.csv"], "each": { "count": 3 },
            "output": { "files": "out.csv", "dataset": "{{_id}}", "mode": "append" }
            """;

        AssertRestarted(await app.RunAsync(_id, spec, new Stop(activity)));

        Assert.Equal(3, await app.CountAsync(_id));
    }

    [Theory]
    [InlineData("ReadImport")]
    [InlineData("CommitImport")]
    public async Task Import_Stopped_AddsItsRowsOnce(string activity)
    {
        app.Expect(new Stop(activity));
        var folder = Directory.CreateDirectory(Path.Combine(app.Root, "store", "datasets", _id)).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "a.csv"), "n,m\n1,1\n2,2\n");
        await File.WriteAllTextAsync(Path.Combine(folder, "_SUCCESS"), "");
        await Poll.ValueAsync(() => app.HasStopped, hasStopped => hasStopped);

        var imports = (await app.User.SendAsync("GET jobs?kind=import")).GetProperty("jobs").EnumerateArray();
        foreach (var import in imports) await app.EndAsync(import.GetProperty("id").GetString()!);

        Assert.Equal(2, await app.CountAsync(_id));
    }

    [Theory]
    [InlineData("TrainEstimator", """ "kind": "training", "model": "linear", "data": { "dataset": "numbers", "label": "kind" } """)]
    [InlineData("RunSupersteps", """
        "kind": "simulation", "program": "shallow-water", "ranks": 1, "parameters": { "case": 5, "rows": 16, "columns": 32, "days": 1 }
        """)]
    public async Task OtherKinds_Stopped_StartAgain(string activity, string spec) =>
        AssertRestarted(await app.RunAsync(_id, spec, new Stop(activity)));

    [Fact]
    public async Task Grid_WithAnOutputTable_ResumesItsRunThreeTimes()
    {
        var folder = Directory.CreateDirectory(Path.Combine(app.Root, "store", "datasets", "genes")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "g.fasta"), $">g\n{new string('A', 200)}\n");
        var spec = $$"""
            "kind": "grid", "application": "alignment", "output": "{{_id}}",
            "parameters": { "reference": "genes/g.fasta", "reads": { "count": 1, "length": 30 } }
            """;

        var job = await app.RunAsync(_id, spec, [new Stop("SplitGrid"), .. Enumerable.Repeat(new Stop("ResumeGrid"), JobRestarts.Max)]);

        var files = Path.Combine(app.Root, "store", JobFiles.Container, _id);
        Assert.Single(Directory.EnumerateFiles(files, "shape.json", SearchOption.AllDirectories));
        Assert.Equal(JobRestarts.Stopped.Message, job.Error?.Message);
    }

    [Fact]
    public async Task Job_StoppedAgainAndAgain_FailsAfterThreeRestarts()
    {
        var job = await app.RunAsync(_id, Small, [.. Enumerable.Repeat(new Stop("PlanBatch"), 4)]);

        Assert.Equal(JobRestarts.Stopped.Message, job.Error?.Message);
        Assert.Contains("restarted 3 times", job.Error!.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Job_WhoseOwnErrorQuotesAShutdown_IsNotRestarted()
    {
        const string Quoted = "No process is associated with this object";

        var job = await app.RunAsync(_id, $""" "kind": "batch", "query": "select error('{Quoted}' || n)::int from numbers" """);

        Assert.Contains(Quoted, job.Error!.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("restarted", job.Error.Advice, StringComparison.Ordinal);
    }

    private static void AssertRestarted(JobView job)
    {
        Assert.Null(job.Error);
        Assert.Contains(job.Output!.Warnings ?? [], warning => warning.Contains("The job was restarted once", StringComparison.Ordinal));
    }
}
