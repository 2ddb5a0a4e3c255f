using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Simulation;
using Pipeline.Simulation.Planning;
using Pipeline.Simulation.Programs;
using Pipeline.Simulation.Running;
using Pipeline.Storage;
using Pipeline.Tests.Jobs;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Simulation;

/// <summary>Simulations whose activities run on random instances with one slot each.</summary>
[Trait("Tier", "Full")]
public sealed class DistributedSimulationTests(ITestOutputHelper log)
{
    private const int Steps = 104;
    private const string Job = OneSlotInstances<SimulationActivities>.Job;

    private static readonly CancellationToken s_ct = CancellationToken.None;

    private readonly MemoryStore _store = new();

    [Theory]
    [InlineData(1, true, "")]
    [LongData(2, false, "")]
    [LongData(3, true, "")]
    [InlineData(3, false, """, "checkpoints": { "steps": 30 }""")]
    [LongData(2, false, """, "checkpoints": { "steps": 2 }""")]
    public async Task Run_AsManySlotsAsHosts_ComputesEachSuperstepOnce(int hosts, bool isAlwaysCold, string more)
    {
        using var instances = Instances(hosts);
        instances.IsAlwaysCold = isAlwaysCold;

        var output = await RunAsync(instances, hosts, more);

        await AssertUndisturbedResultAsync(output);
        Assert.Equal((Steps, 1), (output.Statistics["superstepsComputed"], output.Statistics["attempts"]));
        Assert.IsType<PublishTask>(instances.Tasks.Last());
        Assert.Single(instances.Tasks.OfType<PublishTask>());
        var left = _store.Paths(JobFiles.Container).Select(path => path.Split('/'))
            .Where(parts => parts.Length > 2).Select(parts => parts[2]);
        Assert.Equal(["checkpoints", "figures", "inputs.json"], left.Distinct());
    }

    [Fact]
    public async Task Run_TwoHosts_TakesAtMostElevenStorageRequestsPerSuperstep()
    {
        using var instances = Instances(2);
        instances.AwaitsBlobs = "/messages/";

        await RunAsync(instances, hosts: 2);

        var requests = instances.TakeRequests();
        log.WriteLine($"{requests / (double)Steps:0.0} requests per superstep, {instances.Tasks.Count} activities");
        // Per superstep two messages are written, read and deleted. An output after every other one takes 8 requests.
        Assert.InRange(requests, 6 * Steps, 11 * Steps);
        Assert.InRange(instances.Tasks.Count, 6, 10);
    }

    [Theory]
    [InlineData(0, "0-1")]
    [InlineData(8, "1-0")]
    [InlineData(77, "0-1")]
    public async Task Run_HostKilled_OthersWaitForItsRedelivery(int superstep, string way)
    {
        using var instances = Instances(2);
        instances.KillAtWrite($"/{superstep:D12}/{way}");

        var output = await RunAsync(instances, hosts: 2);

        await AssertUndisturbedResultAsync(output);
        Assert.Equal((1, 1), (instances.Kills, output.Statistics["attempts"]));
    }

    [Theory]
    [InlineData(300)]
    [InlineData(5)]
    public async Task Run_HostStartsLate_OthersWaitForIt(int peerTimeout)
    {
        using var instances = Instances(2);
        var delay = TimeSpan.FromSeconds(peerTimeout == 5 ? 9 : 90);
        instances.BeforeDelivery = task => task is LegTask { Host: 1, From: 0 } ? instances.OutageAsync(delay) : Task.CompletedTask;

        var output = await RunAsync(instances, hosts: 2, $$""", "peerTimeoutSeconds": {{peerTimeout}}""");

        Assert.Equal((Steps, 1), (output.Statistics["superstepsComputed"], output.Statistics["attempts"]));
    }

    [Fact]
    public async Task Run_MessageCorrupt_RollsBackAndPublishesEveryOutput()
    {
        using var instances = Instances(2);
        instances.Store.OnWrite = (path, bytes) => path.EndsWith("/0000/000000000050/1-0", StringComparison.Ordinal) ? bytes[1..] : bytes;
        var run = RunAsync(instances, hosts: 2);

        // Host 1 checks for a stopped host once a second.
        await instances.UntilAsync(
            () => Task.FromResult(_store.Paths(JobFiles.Container).Any(p => p.Contains("/stopped/", StringComparison.Ordinal))));
        await instances.PolledAsync();
        instances.Clock.Advance(TimeSpan.FromSeconds(2));

        await AssertUndisturbedResultAsync(await run);
        Assert.Equal(2, (await run).Statistics["attempts"]);
    }

    [Theory]
    [InlineData("", 100)]
    [InlineData(""", "peerTimeoutSeconds": 5""", 10)]
    [InlineData(""", "peerTimeoutSeconds": 900""", 300)]
    public async Task Run_MoreHostsThanSlots_FailsInTheFirstAttemptAndPollsLittle(string more, int seconds)
    {
        using var instances = Instances(1);
        instances.Clock.SkipsPauses = true;

        var e = await Assert.ThrowsAsync<JobFailedException>(() => RunAsync(instances, hosts: 2, more));

        Assert.Equal($"1 of 2 hosts did not start within {seconds} s.", e.Error.Message);
        Assert.StartsWith("Ensure that the app can run 2 activities at the same time", e.Error.Advice, StringComparison.Ordinal);
        Assert.Equal(2, instances.Tasks.OfType<LegTask>().Count());
        Assert.InRange(instances.Clock.Elapsed.TotalSeconds, seconds, seconds + 2);
        Assert.InRange(instances.Reads("/messages/"), seconds, seconds + 50);
    }

    [Fact]
    public async Task Run_WithinALongTask_ShowsProgressAndOutputsAndCanBeCancelled()
    {
        using var instances = Instances(2);
        instances.Store.OnWrite = (path, bytes) => path.EndsWith("/000000000021/1-0", StringComparison.Ordinal) ? null : bytes;
        var run = RunAsync(instances, hosts: 2);

        await instances.UntilAsync(
            async () => await instances.ProgressAsync(SimulationOrchestrator.Name) is { TasksDone: 21, TasksTotal: Steps }
                && (await new FigureReader(_store).ReadAsync(Job, -1, s_ct)).Points is [.., { Superstep: 20 }],
            ticks: true);
        Assert.InRange(instances.Shown.Last().Progress.TasksDone, 0, 20);
        Assert.NotNull(await new CheckpointStore(_store).LastAsync(Job, s_ct));
        await JobCancellation.MarkAsync(_store, Job, DateTimeOffset.UtcNow, s_ct);
        await instances.UntilAsync(() => Task.FromResult(run.IsCompleted), ticks: true);

        Assert.True((await Assert.ThrowsAsync<JobFailedException>(() => run)).Error.IsCancellation);
    }

    [Fact]
    public async Task Run_OutputsPublishedWhileComputing_AreInTheResultOnce()
    {
        using var instances = Instances(2);
        var observed = instances.Store.Before;
        instances.Store.Before = async call =>
        {
            if (call.Method == "PUT" && call.Path.EndsWith("/000000000041/0-1", StringComparison.Ordinal))
                await instances.UntilAsync(
                    async () => (await new FigureReader(_store).ReadAsync(Job, 39, s_ct)).Points.Count > 0, ticks: true);
            await observed(call);
        };

        await AssertUndisturbedResultAsync(await RunAsync(instances, hosts: 2));

        Assert.InRange(instances.Tasks.OfType<PublishTask>().Single().From, 40, Steps);
    }

    [Fact]
    public async Task Run_PreparedByAnEarlierVersion_FinishesWithShortTasks()
    {
        using var instances = Instances(2);
        instances.OnResult = json => json.Replace(",\"IsDistributed\":true", "", StringComparison.Ordinal);

        await AssertUndisturbedResultAsync(await RunAsync(instances, hosts: 2));

        Assert.DoesNotContain(instances.Tasks, task => task is LegTask { IsDistributed: true });
    }

    [Fact]
    public async Task Run_OneHostWaitedLong_TheNextTaskIsPacedByTheOther()
    {
        using var instances = Instances(2);
        var reports = 0;
        instances.OnResult = json =>
        {
            var result = System.Text.Json.Nodes.JsonNode.Parse(json)!.AsObject();
            if (result.ContainsKey("Rate"))
                (result["Seconds"], result["Rate"]) = (500, Interlocked.Increment(ref reports) % 2 == 0 ? 0.5 : 0.01);
            return result.ToJsonString();
        };

        await RunAsync(instances, hosts: 2);

        Assert.Equal([8, 38, 68, 98, Steps], instances.Tasks.OfType<LegTask>().Where(leg => leg.Host == 0).Select(leg => leg.To));
    }

    [Theory]
    [InlineData(1, "Went on with 1 host instead of 3: some did not start.")]
    [InlineData(3, "Went on with 1 host instead of 3: they waited for 90 % of their time.")]
    public async Task Run_ChosenHostsThatDoNotGain_GoesOnWithFewer_AndEndsAtTheSameStep(int slots, string warning)
    {
        using var instances = Instances(slots);
        instances.Clock.SkipsPauses = slots == 1;
        instances.OnResult = json => Regex.Replace(json, "\"Times\":{[^}]*}", """ "Times": { "Computing": 1, "Waiting": 9 } """);
        // The first execution of the task that prepares the run has chosen this.
        var inputs = new ProgramInputs(_store);
        inputs.Remember(LayoutChoice.Name, new LayoutChoice(new Layout(3, 3, 5), MinHosts: 1, null, "Chosen."));
        instances.BeforeDelivery = task => task is not JobRun run ? Task.CompletedTask
            : _store.WriteAsync(SimulationFiles.Inputs(run.JobId, run.Run), JsonSerializer.SerializeToUtf8Bytes(inputs.Opened), s_ct);

        var output = await instances.RunAsync<SimulationInput>(
            $$"""
            { "kind": "simulation", "name": "n", "program": "heat", "parameters": { "cells": 33 }, "hosts": "auto", "innerSteps": "auto",
              "steps": {{Steps}}, "outputs": { "every": 30, "fields": true } }
            """,
            SimulationOrchestrator.RunAsync);

        await AssertUndisturbedResultAsync(output, rows: 5);
        Assert.Equal(["Chosen.", warning], output.Warnings);
        Assert.Equal([0, 30, 60, 90, Steps], (await new FigureReader(_store).ReadAsync(Job, -1, s_ct)).Points.Select(point => point.Step));
    }

    private static Task<JobOutput> RunAsync(OneSlotInstances<SimulationActivities> instances, int hosts, string more = "") =>
        instances.RunAsync<SimulationInput>(
            $$"""
            { "kind": "simulation", "name": "n", "program": "heat", "parameters": { "cells": 33 }, "ranks": 6, "hosts": {{hosts}},
              "steps": {{Steps}}, "outputs": { "every": 2 } {{more}} }
            """,
            SimulationOrchestrator.RunAsync);

    private OneSlotInstances<SimulationActivities> Instances(int count) => new(count, _store, configure =>
    {
        var services = new ServiceCollection().AddSingleton<IDataPolicy, NoDataPolicy>().AddJobs().AddSimulation();
        configure(services);
        return services.BuildServiceProvider();
    });

    private async Task AssertUndisturbedResultAsync(JobOutput output, int rows = (Steps / 2) + 1)
    {
        var expected =
            Simulations.Run(await Simulations.PlanAsync(new HeatDefinition(), """{ "cells": 33 }""", steps: Steps), 1).Field("u");
        var checkpoints = new CheckpointStore(_store);
        var last = (await checkpoints.LastAsync(Job, s_ct))!;
        Assert.Equal(expected, (await checkpoints.ReadAsync(Job, last.Run, last.Superstep, s_ct)).Assemble<double>("u")!.Value.Data);
        Assert.Equal(rows, output.Rows);
    }
}
