using System.Security.Cryptography;
using Pipeline.Jobs;
using Pipeline.Tests.Cli;

namespace Pipeline.Tests.Runners;

/// <summary>Command jobs on runners, against an app with the Flex profile that allows no program but <c>sh</c> itself.</summary>
[Trait("Tier", "Full")]
public sealed class RunnerJobTests
{
    private static readonly TimeSpan s_step = TimeSpan.FromSeconds(5);

    [Fact]
    public async Task Exec_WithTheThreeCommands_ReturnsOutputLogsRowsAndLargeFiles()
    {
        await using var app = await RunnerFixture.StartAsync();
        var large = RandomNumberGenerator.GetBytes((2 * RunnerProtocol.PartBytes) + 17);
        await File.WriteAllBytesAsync(app["large.bin"], large);
        const string Script = "echo hello {task}; pwd > out/{task}.dir; cp large.bin out/{task}.bin; printf 'n\\n{task}\\n' > rows.csv";
        using var stop = new CancellationTokenSource();
        var runner = CliRun.OfAsync(
            environment => environment with { Interrupted = stop.Token },
            "runner", "--url", $"{app.Url}", "--token", app.Token, "--name", "ws");

        var exec = await app.RunAsync(
            "exec", "--requires", "gpu", "--count", "2", "--file", "large.bin", "--artifact", "out/*",
            "--rows", "rows.csv", "--into", "numbers",
            "--", "bash", "-c", Script);

        Assert.Equal(["hello 0", "hello 1"], exec.Out.Split('\n').Where(line => line.Contains("hello")).Select(line => line[^7..]).Order());
        Assert.Equal(SHA256.HashData(large), SHA256.HashData(await File.ReadAllBytesAsync(app["out/1.bin"])));
        Assert.Equal(["0", "1"], await app.RowsAsync("query", "from numbers order by n"));
        var job = (await app.RowsAsync("jobs")).Single(row => row.Contains("command")).Split(',')[0];
        var log = (await app.RunAsync("logs", job)).Out;
        Assert.Contains("Started on runner ws of pool lab.", log);
        Assert.Matches("task 1 on ws: .*hello 1", log);
        Assert.Equal(["lab,gpu,westeurope,operators,1,0,0"], await app.RowsAsync("pools"));
        await Poll.ValueAsync(() => Directory.Exists(File.ReadAllText(app["out/1.dir"]).Trim()), exists => !exists);
        Assert.Empty(app.Leftovers());
        await stop.CancelAsync();
        Assert.Equal(0, (await runner).ExitCode);
        Assert.Equal(["lab,gpu,westeurope,operators,0,0,0"], await app.RowsAsync("pools"));
    }

    [Fact]
    public async Task Job_WithoutARunner_SaysForWhichLabelsItWaits_AndNoInstanceWaits()
    {
        await using var app = await RunnerFixture.StartAsync();
        var id = await app.SubmitAsync("true", """, "each": { "count": 2 }, "cpus": 3""");

        var waiting = await app.WaitAsync(id, job => job.Progress?.Note is not null);

        Assert.Equal("waiting for a runner with the label gpu, and 3 cores", waiting.Progress!.Note);
        await Poll.UntilAsync(() => app.RowsAsync("pools"), rows => rows is ["lab,gpu,westeurope,operators,0,0,2"]);
        var pool = (await Embedded.Cli.PipelineClient.Create(app.Url, app.Cluster.OperatorKey).ListPoolsAsync(default)).Single();
        Assert.Equal("labels gpu; no runner is up; 2 tasks waiting", Embedded.Cli.Doctor.PoolChecks.Describe(pool).Detail);
        // The app's only instance for tasks runs one at a time.
        await app.RunAsync("query", "create table meanwhile as select 1 as n");

        await app.StartRunner("small", options => options with { Size = new(2, 0), IdleTimeout = TimeSpan.FromMilliseconds(300) }).Ended;
        Assert.Equal(0, (await app.Cluster.GetJobAsync(id)).Progress!.TasksDone);
        await app.StartRunner("once", options => options with { Size = new(4, 0), Once = true }).Ended;
        await app.WaitAsync(id, job => job.Progress is { TasksDone: 1, Note: not null });
        app.StartRunner("last", options => options with { Size = new(4, 0) });
        await app.CompleteAsync(id);
    }

    [Fact]
    public async Task Task_ThatTakesADay_KeepsItsLease_AndItsHistoryStaysShort()
    {
        await using var app = await RunnerFixture.StartAsync(poolOptions: ["--lease", "1h"]);
        var id = await app.SubmitAsync("true");
        using var runner = new ScriptedRunner(app);
        var task = await runner.TakeAsync();

        for (var minutes = 0; minutes < 24 * 60; minutes += 30)
        {
            app.Cluster.Clock.Advance(TimeSpan.FromMinutes(30));
            await runner.SendAsync(task, HttpMethod.Post, "renew");
        }
        await runner.RunAsync(task);

        await app.CompleteAsync(id);
        Assert.Single((await app.RunAsync("logs", id)).Out.Split('\n'), line => line.Contains("Started on"));
        Assert.InRange((await app.Cluster.Hub.GetHistoryAsync(id, default))!.Count, 1, 500);
    }

    [Theory]
    [InlineData("killed")]
    [InlineData("cut off")]
    [InlineData("stopped")]
    public async Task Runner_ThatIsLost_HasItsTaskRepeated_AndItsRowsCountOnce(string how)
    {
        await using var app = await RunnerFixture.StartAsync();
        var first = app.StartRunner("first");
        var script = $"if mkdir {app["began"]}; then while [ ! -e {app["go"]} ]; do sleep 0.05; done; v=late; else v=repeat; fi; "
            + "printf 'v\\n%s\\n' $v > rows.csv";
        var id = await app.SubmitAsync(script, """, "output": { "files": "rows.csv", "dataset": "counted" }""");
        await Poll.ValueAsync(() => Directory.Exists(app["began"]), exists => exists);

        first.Network.IsCut = how == "cut off";
        await (how switch { "killed" => first.KillAsync(), "stopped" => first.StopAsync(), _ => Task.CompletedTask });
        // Only a lease that was not returned has to expire.
        await app.WaitAsync(id, job => job.Progress?.Note is not null, how == "stopped" ? null : s_step);
        await File.WriteAllTextAsync(app["go"], "");
        first.Network.IsCut = false;
        app.StartRunner("second");

        await app.CompleteAsync(id);
        Assert.Equal(["repeat"], await app.RowsAsync("query", "from counted"));
        Assert.Contains(how == "stopped" ? "Returned by runner first" : "The lease of runner first of pool lab has expired",
            (await app.RunAsync("logs", id)).Out);
    }

    [Fact]
    public async Task Runner_CutOffForItsWholeLease_KillsItsProgramAndDeletesItsFiles()
    {
        await using var app = await RunnerFixture.StartAsync();
        var clock = new InProcess.ClusterClock();
        await using var runner = new TestRunner(app.Url, new RunnerOptions(app.Token, "one", RunnerState.Linux), [], clock);
        await app.SubmitAsync($"echo $$ $PWD > {app["tmp"]}; mv {app["tmp"]} {app["began"]}; exec sleep 1000");
        await Poll.ValueAsync(() => File.Exists(app["began"]), exists => exists);
        var began = (await File.ReadAllTextAsync(app["began"])).Trim().Split(' ', 2);

        runner.Network.IsCut = true;
        await Poll.ValueAsync(
            () => Directory.Exists(began[1]), exists => !exists, new PollOptions { Step = () => Task.Run(() => clock.Advance(s_step)) });

        await runner.WaitForLineAsync("the lease has ended. The app was not reachable");
        Assert.False(Directory.Exists($"/proc/{began[0]}"));
    }

    [Fact]
    public async Task Cancel_StopsTheProgram_KeepsItsFiles_AndWithdrawsTheWaitingTasks()
    {
        await using var app = await RunnerFixture.StartAsync(poolOptions: ["--lease", "1h"]);
        var runner = app.StartRunner();
        var id = await app.SubmitAsync(
            $"echo half > part.txt; echo {{task}} >> {app["began"]}; exec sleep 1000", """, "each": { "count": 3 }""");
        await Poll.ValueAsync(() => File.Exists(app["began"]), exists => exists);

        await app.RunAsync("cancel", id);

        await runner.WaitForLineAsync("cancelled.");
        await Poll.ValueAsync(() => app.Leftovers().ToList(), left => left.Count == 0, app.Advancing(s_step));
        await app.TryAsync("result", id, "--files", "saved");
        var saved = Assert.Single(Directory.GetFiles(app["saved"], "part.txt", SearchOption.AllDirectories));
        Assert.Equal("half\n", await File.ReadAllTextAsync(saved));
        Assert.Single(await File.ReadAllLinesAsync(app["began"]));
    }

    [Fact]
    public async Task Job_WhoseFirstTaskFails_WithdrawsTheOthers_AndShowsTheProgramsError()
    {
        await using var app = await RunnerFixture.StartAsync();
        var id = await app.SubmitAsync("echo broken >&2; exit 3", """, "each": { "count": 20 }""");

        await app.StartRunner(adjust: options => options with { Once = true }).Ended;

        var job = await app.WaitAsync(id);
        Assert.Contains("exited with code 3.\nbroken", job.Error!.Message);
        Assert.Empty(app.Leftovers());
    }

    [Fact]
    public async Task Runner_WithAListOfPrograms_RejectsOthers()
    {
        await using var app = await RunnerFixture.StartAsync();
        app.StartRunner(programs: "python3");

        var job = await app.WaitAsync(await app.SubmitAsync($"touch {app["ran"]}"));

        Assert.Contains("The runner allows only python3", job.Error!.Message);
        Assert.False(File.Exists(app["ran"]));
    }

    [Fact]
    public async Task Task_ThatKillsEachRunner_FailsItsJobAtLast()
    {
        await using var app = await RunnerFixture.StartAsync();
        var id = await app.SubmitAsync("true");
        using var runner = new ScriptedRunner(app);

        for (var lease = 0; lease < Offer.MaxFailures; lease++)
            await runner.TakeAsync(step: TimeSpan.FromSeconds(30));

        var job = await app.WaitAsync(id, TimeSpan.FromSeconds(30));
        Assert.Equal("The lease of runner scripted of pool lab has expired: it was killed or cut off.", job.Error!.Message);
        Assert.Empty(app.Leftovers());
    }

    [Fact]
    public async Task Table_WithDeletedRows_ReachesTheProgramWithoutThem()
    {
        await using var app = await RunnerFixture.StartAsync();
        await app.Cluster.SkipWaitsAsync(
            app.RunAsync("query", "create table source as from range(1000) t(n); delete from source where n > 2"));
        app.StartRunner();

        await app.CompleteAsync(await app.SubmitAsync(
            "cp tables/source/*.parquet copy.parquet",
            """, "tables": { "source": "source" }, "output": { "files": "copy.parquet", "dataset": "copied" }"""));

        Assert.Equal(["0", "1", "2"], await app.RowsAsync("query", "from copied order by n"));
    }

    [Fact]
    public async Task Workflow_WithStepsOnARunner_PassesTheirFilesOn()
    {
        await using var app = await RunnerFixture.StartAsync();
        app.StartRunner();

        var submitted = await app.Cluster.AnyHost().SendAsync(HttpMethod.Post, "jobs", """
            { "kind": "workflow", "name": "steps", "steps": {
              "make": { "kind": "command", "requires": ["gpu"], "command": ["bash", "-c", "printf 'n\\n7\\n' > a"], "artifacts": ["a"] },
              "load": { "kind": "command", "requires": ["gpu"], "command": ["cp", "a", "b.csv"], "after": ["make"],
                        "output": { "files": "b.csv", "dataset": "loaded" } } } }
            """);
        var job = app.Cluster.WaitForJobAsync(submitted);
        await Poll.ValueAsync(() => job.IsCompleted, hasEnded => hasEnded, app.Advancing(TimeSpan.FromSeconds(1)));

        Assert.Null((await job).Error);
        Assert.Equal(["7"], await app.RowsAsync("query", "from loaded"));
    }

    [Fact]
    public async Task Commands_WithBadInput_SayWhatToDo()
    {
        await using var app = await RunnerFixture.StartAsync();
        (string[] Args, string Error)[] cases =
        [
            (["pools", "add", "lab", "--label", "x"], "There is a pool 'lab' already"),
            (["pools", "add", "other"], "--label gpu"),
            (["pools", "add", "Big_One!", "--label", "x"], "lower-case letters"),
            (["pools", "add", "other", "--label", "a,b"], "without spaces or commas"),
            (["pools", "add", "other", "--label", "x", "--user", "nobody"], "There is no user or group 'nobody'"),
            (["pools", "add", "other", "--label", "x", "--lease", "1s"], "lease"),
            (["pools", "update", "none", "--label", "x"], "There is no pool 'none'"),
            (["pools", "update", "lab"], "Name what changes"),
            (["runner"], "Pass the token"),
            (["runner", "--token", "pool_wrong"], "No pool has this token"),
            (["runner", "--token", app.Token, "--name", "../x"], "A runner's name"),
            (["runner", "--token", app.Token, "--advertise", "host:80"], "without a port"),
            (["runner", "--token", app.Token, "--idle-exit", "soon"], "such as 30s"),
            (["exec", "--requires", "tpu", "--", "sh", "-c", "true"], "pools add"),
            (["exec", "--requires", "gpuu", "--", "sh", "-c", "true"], "lacks the labels gpuu. These exist: gpu."),
            (["exec", "--ranks", "2", "--mpi", "--", "sh"], "Add a pool of runners"),
        ];
        foreach (var (args, error) in cases)
        {
            var run = await app.TryAsync(args);
            Assert.True(run.ExitCode != 0 && run.Error.Contains(error), $"{string.Join(' ', args)}: {run.Error}");
        }
        Assert.Contains("cannot run a job in your folder", (await app.TrySubmitAsync("true", """, "inPlace": true""")).Body);
    }

    [Fact]
    public async Task Task_ThatWaitsForABusyRunner_IsNoObstacle()
    {
        await using var app = await RunnerFixture.StartAsync();
        var client = Embedded.Cli.PipelineClient.Create(app.Url, app.Cluster.OperatorKey);
        await app.SubmitAsync("exec sleep 1000", """, "each": { "count": 2 }, "cpus": 2""");
        app.StartRunner(adjust: options => options with { Size = new(2, 1L << 30) });

        var busy = await Poll.UntilAsync(
            () => client.ListPoolsAsync(default), pools => pools[0] is { Waiting: 1, Runners: [{ Running: 1 }] });

        Assert.Empty(busy[0].Obstacles);
    }

    [Fact]
    public async Task Jobs_ThatNoRunnerCanTake_AreCountedAndExplained()
    {
        await using var app = await RunnerFixture.StartAsync();
        var client = Embedded.Cli.PipelineClient.Create(app.Url, app.Cluster.OperatorKey);
        await app.SubmitAsync("exec sleep 1000", """, "each": { "count": 2 }, "cpus": 2""");
        await app.SubmitAsync("true", """, "cpus": 64""");
        var gang = await app.SubmitAsync("true", """, "gang": { "launcher": "mpi", "ranks": 2, "hosts": 2 }""");
        // A submission moves the app's clock, possibly past the time for which a runner counts as up.
        app.StartRunner(adjust: options => options with { Size = new(2, 1L << 30) });

        var pool = (await Poll.UntilAsync(
            () => client.ListPoolsAsync(default), pools => pools[0] is { Waiting: 3, Runners: [{ Running: 1 }] }))[0];
        Assert.Equal(
            "labels gpu; up: one; 3 tasks waiting. A task needs 64 cores, which no runner has. "
            + "A gang needs 2 runners on Linux with --advertise in one network, and the pool has 0.",
            Embedded.Cli.Doctor.PoolChecks.Describe(pool).Detail);
        Assert.Equal((2, 1L << 30), (pool.Runners[0].Cpus, pool.Runners[0].Memory));
        Assert.Contains("Warning: pool lab cannot run all that waits. A task needs 64 cores", (await app.RunAsync("pools")).Error);
        await app.RunAsync("cancel", gang);
        await Poll.UntilAsync(() => client.ListPoolsAsync(default), pools => pools[0].Waiting == 2, app.Advancing(s_step));
    }

    [Fact]
    public async Task Program_ThatTheRunnerLacks_NamesTheRunnerAndItsPath()
    {
        await using var app = await RunnerFixture.StartAsync();
        app.StartRunner("ws");

        var job = await app.WaitAsync(
            await app.SubmitSpecAsync("""{ "kind": "command", "name": "test", "requires": ["gpu"], "command": ["no-such-program"] }"""));

        Assert.Contains("'no-such-program' is not installed on runner ws", job.Error!.Message);
        Assert.Contains("the runner's PATH", job.Error.Advice);
    }

    [Fact]
    public async Task Task_HasAShortTemporaryFolder_ThatIsDeletedWithIt()
    {
        await using var app = await RunnerFixture.StartAsync();
        app.StartRunner();

        await app.CompleteAsync(await app.SubmitAsync($"touch $TMPDIR/left && printf %s $TMPDIR > {app["where"]}"));

        var folder = await File.ReadAllTextAsync(app["where"]);
        Assert.False(Directory.Exists(folder));
        Assert.StartsWith(Path.GetTempPath(), folder);
        Assert.InRange(folder.Length - Path.GetTempPath().Length, 1, 20);
    }

    [Fact]
    public async Task Runner_WithTheNameOfALiveOne_Exits_ButReplacesAKilledOne()
    {
        await using var app = await RunnerFixture.StartAsync();
        var first = app.StartRunner();
        await first.WaitForLineAsync("waiting for tasks");

        var second = await app.TryAsync("runner", "--token", app.Token, "--name", "one");

        Assert.NotEqual(0, second.ExitCode);
        Assert.Contains("has a running runner 'one' already", second.Error);
        Assert.Equal(["lab,gpu,westeurope,operators,1,0,0"], await app.RowsAsync("pools"));
        Assert.False(first.Ended.IsCompleted);

        await first.KillAsync();
        var restarted = app.StartRunner();
        await app.CompleteAsync(await app.SubmitAsync("true"));
        Assert.False(restarted.Ended.IsCompleted);
    }

    [Fact]
    public async Task Exec_ThatIsCancelledWhileItWaits_OffersNoFiles()
    {
        await using var app = await RunnerFixture.StartAsync();
        var exec = app.TryAsync("exec", "--requires", "gpu", "--", "sh", "-c", "true");
        await Poll.UntilAsync(() => app.RowsAsync("pools"), rows => rows[0].EndsWith(",1"), app.Advancing(s_step));

        await app.RunAsync("cancel", (await app.RowsAsync("jobs")).Single().Split(',')[0]);

        await Poll.ValueAsync(() => exec.IsCompleted, hasEnded => hasEnded, app.Advancing(s_step));
        Assert.DoesNotContain("--files", (await exec).Error);
    }

    [Fact]
    public async Task Rotate_DuringATask_OffersItAgainAtOnce_AndSaysWhy()
    {
        await using var app = await RunnerFixture.StartAsync(poolOptions: ["--lease", "1h"]);
        var id = await app.SubmitAsync("true");
        using var old = new ScriptedRunner(app);
        await old.TakeAsync();

        using var next = new ScriptedRunner(app, (await app.RunAsync("pools", "rotate", "lab")).Out.Trim());

        await next.RunAsync((await next.PollAsync()).Task!);
        await app.CompleteAsync(id);
        Assert.Contains("runner scripted of pool lab has ended: the pool has a new token.", (await app.RunAsync("logs", id)).Out);
    }

    [Fact]
    public async Task Runner_ThatIsStoppedWhileTheAppIsAway_DoesNotWaitForItsLease()
    {
        await using var app = await RunnerFixture.StartAsync(poolOptions: ["--lease", "1h"]);
        var runner = app.StartRunner();
        await app.SubmitAsync($"touch {app["began"]}; exec sleep 1000");
        await Poll.ValueAsync(() => File.Exists(app["began"]), exists => exists);
        runner.Network.IsCut = true;

        var stopping = runner.StopAsync();

        await runner.WaitForLineAsync("The app is not reachable, and will offer the task again");
        await stopping;
    }
}
