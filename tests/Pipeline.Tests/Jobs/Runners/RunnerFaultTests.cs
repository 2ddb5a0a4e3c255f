using Pipeline.Jobs;

namespace Pipeline.Tests.Runners;

/// <summary>Whatever happens to its runners, a job completes, and the outputs of exactly one run of each task count.</summary>
[Trait("Tier", "Full")]
public sealed class RunnerFaultTests(ITestOutputHelper output)
{
    private const int Tasks = 24;
    private const int Runners = 3;

    // Fewer than the failures that one task may have.
    private const int Faults = 8;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(TestTier.Seed(1), TestTier.Count(gate: 2, inLongRun: 12))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Job_WithKilledAndCutOffRunners_CountsEachTaskOnce(int seed)
    {
        await using var app = await RunnerFixture.StartAsync(seed);
        var random = new Random(seed);
        var count = 0;
        var runners = Enumerable.Range(0, Runners).Select(_ => Start()).ToList();
        // Each run has a value of its own in its row and in its artifact. It ends once the test has let its task pass.
        var script = $"echo {{task}} >> {app["runs"]}; while [ {{task}} -ge $(cat {app["limit"]}) ]; do sleep 0.02; done; "
            + "printf 'task,run\\n{task},%s\\n' $$ > rows.csv; echo $$ > out/{task}";
        await LetPassAsync(0);
        var id = await app.SubmitAsync(script, $$"""
            , "each": { "count": {{Tasks}} }, "parallel": {{Runners}}, "artifacts": ["out/*"],
            "output": { "files": "rows.csv", "dataset": "counted" }
            """);

        // Every runner is now within a program, so the first fault makes a task run twice.
        await Poll.ValueAsync(() => File.Exists(app["runs"]) ? File.ReadAllLines(app["runs"]).Length : 0, runs => runs == Runners);
        for (var fault = 0; fault < Faults; fault++)
        {
            var index = await Poll.ValueAsync(
                () => Enumerable.Range(0, Runners).Where(i => runners[i].IsBusy).OrderBy(_ => random.Next()).FirstOrDefault(-1),
                found => found >= 0,
                app.Advancing(TimeSpan.FromSeconds(2)));
            // Every seed has a killed runner and a late result.
            var kind = fault < 2 ? fault : random.Next(4);
            output.WriteLine($"Fault {kind} of runner {index}.");
            await InjectAsync(kind, index, limit: (fault + 1) * Tasks / (Faults + 1));
        }
        await LetPassAsync(Tasks);

        await app.CompleteAsync(id, TimeSpan.FromSeconds(3));
        var rows = (await app.RowsAsync("query", "from counted order by task")).Select(row => row.Split(',')).ToList();
        Assert.Equal(Enumerable.Range(0, Tasks).Select(task => $"{task}"), rows.Select(row => row[0]));
        await app.RunAsync("result", id, "--files", "saved");
        Assert.All(rows, row => Assert.Equal(row[1], File.ReadAllText(app[$"saved/out/{row[0]}"]).Trim()));
        Assert.True((await File.ReadAllLinesAsync(app["runs"])).Length > Tasks, "No task was repeated.");

        TestRunner Start()
        {
            var runner = app.StartRunner($"runner-{count++}");
            var losses = new Random(random.Next());
            // The lease of a lost poll would count as a failure of its task.
            runner.Network.LosesResponse = request => !request.RequestUri!.AbsolutePath.EndsWith("/poll") && Draw(losses);
            return runner;
        }

        async Task InjectAsync(int kind, int index, int limit)
        {
            var runner = runners[index];
            if (kind is 0 or 2)
            {
                await (kind == 0 ? runner.KillAsync() : runner.StopAsync());
                runners[index] = Start();
                await LetPassAsync(limit);
                return;
            }
            // Its program ends while it is cut off: for longer than its lease, or only briefly.
            runner.Network.IsCut = true;
            await LetPassAsync(limit);
            app.Cluster.Clock.Advance(TimeSpan.FromSeconds(kind == 1 ? 61 : 5));
            runner.Network.IsCut = false;
        }

        async Task LetPassAsync(int tasks)
        {
            await File.WriteAllTextAsync(app["next"], $"{tasks}");
            File.Move(app["next"], app["limit"], overwrite: true);
        }
    }

    [Fact]
    public async Task Result_WhoseWriteLandsAfterTheRepeat_DoesNotCount()
    {
        await using var app = await RunnerFixture.StartAsync();
        using var late = app.Cluster.Storage.Hold(request => request.Method == "PUT" && request.Path.EndsWith("tasks/000000.json"));
        var first = app.StartRunner("first");
        var id = await app.SubmitAsync(
            $"mkdir {app["began"]} && v=late || v=repeat; printf 'v\\n%s\\n' $v > rows.csv",
            """, "output": { "files": "rows.csv", "dataset": "counted" }""");
        await late.Sent;
        first.Network.IsCut = true;
        await app.WaitAsync(id, job => job.Progress?.Note is not null, TimeSpan.FromSeconds(5));

        using var commit = app.Cluster.Storage.Hold(request => request.Method == "LIST" && request.Path.EndsWith("/tasks/"));
        app.StartRunner("second");
        await commit.Sent;
        late.Release();
        first.Network.IsCut = false;
        await first.WaitForLineAsync("the lease has ended");
        commit.Release();

        await app.CompleteAsync(id);
        Assert.Equal(["repeat"], await app.RowsAsync("query", "from counted"));
    }

    [Theory]
    [InlineData("offers/")]
    [InlineData("queues/")]
    public async Task Offer_WhoseBlobIsLost_IsRestoredByTheNextCheck(string folder)
    {
        await using var app = await RunnerFixture.StartAsync();
        var id = await app.SubmitAsync("true");
        await app.WaitAsync(id, job => job.Progress?.Note is not null);

        var lost = app.Leftovers().Single(path => path.StartsWith(folder));
        await app.Cluster.Storage.Objects.DeleteAsync(RunnerFiles.Container, lost, default);
        app.StartRunner();

        await app.CompleteAsync(id, TimeSpan.FromSeconds(2));
    }

    [Theory]
    [InlineData("DELETE", "/open_")]
    [InlineData("PUT", "/taken_")]
    public async Task Task_ThatARunnerIsTaking_CountsAtMostOnceForAScaler(string method, string entry)
    {
        await using var app = await RunnerFixture.StartAsync();
        var id = await app.SubmitAsync("true");
        await app.WaitAsync(id, job => job.Progress?.Note is not null);
        using var late = app.Cluster.Storage.Hold(request => request.Method == method && request.Path.Contains(entry));
        app.StartRunner();

        await late.Sent;

        Assert.InRange(app.Leftovers().Count(path => path.StartsWith("queues/")), 0, 1);
        late.Release();
        await app.CompleteAsync(id);
    }

    [Fact]
    public void Queue_ServesTheOwnerWithFewestRunningTasks_AndThenTheirHighestPriority()
    {
        QueueEntry[] entries =
        [
            Entry("running", "anna", 0, 1) with { IsTaken = true }, Entry("old", "anna", 0, 2), Entry("urgent", "anna", 100, 3),
            Entry("low", "ben", -100, 4), Entry("new", "ben", 0, 5),
        ];

        var parsed = entries.Select(entry => QueueEntry.Parse($"queues/lab/{entry.Name}")!).ToList();

        Assert.Equal(entries, parsed);
        Assert.Equal(["new", "low", "urgent", "old"], OfferQueues.InTurn(parsed).Select(entry => entry.Id));

        static QueueEntry Entry(string id, string owner, int priority, long ticks) =>
            new(false, owner, priority, ticks, 0, "", id, "a_b.c");
    }

    private static bool Draw(Random random)
    {
        lock (random)
            return random.Next(12) == 0;
    }
}
