using System.Text;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Simulation;
using Pipeline.Simulation.Output;
using Pipeline.Simulation.Planning;
using Pipeline.Simulation.Programs;
using Pipeline.Simulation.Running;
using Pipeline.Simulation.Spec;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Simulation;

/// <summary>How a simulation is divided among hosts, which must not change its result.</summary>
public sealed class LayoutTests
{
    private const string Auto = """ "hosts": "auto", "innerSteps": "auto" """;

    private static readonly InstancePool s_twoMembers = new(Count: 2, Slots: 2, Cores: 1, Memory: 1_392 << 20);

    [Theory]
    [InlineData(64, 0.02, 1)]
    [InlineData(512, 0.0003, 2)]
    [InlineData(512, 0.5, 1)]
    public async Task Fastest_ByTheCostOfAMessage_TakesASecondHostOnlyIfItGains(int rows, double latency, int hosts)
    {
        var spec = await ReadAsync(rows, Auto + """, "outputs": { "every": 600 }, "checkpoints": { "steps": 100 } """);

        var layout =
            new LayoutPlanner(spec, s_twoMembers).Fastest(new ComputeCost(rows * rows * 4e-8, 50_000), new ExchangeCost(latency, 1e-8));

        Assert.Equal((hosts, hosts > 1, 0), (layout.Hosts, layout.InnerSteps > 1, 100 % layout.InnerSteps));
    }

    [Theory]
    [InlineData(512, 512, 1024)]
    [InlineData(8192, 1024, 1024)]
    public async Task Measure_TimesTheWholeGrid_UpToAMillionCells(int rows, int sampleRows, int sampleColumns)
    {
        var (grid, samples) = ((await ReadAsync(rows, Auto)).Plan.Grid!, new List<(int, int)>());

        ComputeCost.Measure(grid with { CreateSample = Create }, steps: 1);

        Assert.Equal((sampleRows, sampleColumns), Assert.Single(samples));

        SimulationProgram Create(int down, int across)
        {
            samples.Add((down, across));
            return grid.CreateSample(16, 32);
        }
    }

    [Fact]
    public async Task Smallest_GridBeyondAnInstance_IsRefusedWithTheHostsThatWouldDo()
    {
        var elastic = s_twoMembers with { Count = null };
        var (one, open) = (await ReadAsync(8192, """ "hosts": 1 """), await ReadAsync(8192, Auto));

        Assert.Contains("set 'hosts' and 'ranks' to 9, or", Refusal(one, elastic), StringComparison.Ordinal);
        Assert.Contains("with that many members (this app has 2)", Refusal(open, s_twoMembers), StringComparison.Ordinal);
        Assert.Equal(9, new LayoutPlanner(open, elastic).Smallest().Hosts);
        Assert.Equal(9, new LayoutPlanner(await ReadAsync(8192, """ "hosts": 9, "ranks": 9 """), elastic).Smallest().Hosts);

        static string Refusal(SimulationSpec spec, InstancePool pool) =>
            Assert.Throws<SpecException>(new LayoutPlanner(spec, pool).Smallest).Faults[0].Detail;
    }

    [Theory]
    [InlineData("heat", """{ "cells": 600 }""")]
    [InlineData("shallow-water", """{ "rows": 256, "columns": 512 }""")]
    public async Task HostBytes_OfARank_AreWhatItAllocates_AndItsCheckpointAddsNone(string name, string parameters)
    {
        var plan = await Simulations.PlanAsync(name == "heat" ? new HeatDefinition() : new ShallowWaterDefinition(), parameters, steps: 1);
        var before = GC.GetAllocatedBytesForCurrentThread();

        var group = Simulations.Run(plan, 1);
        group.Save(Stream.Null);
        group.Show(Stream.Null, fields: true);

        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / (double)LayoutMemory.HostBytes(plan, new(1, 1, 1)), 0.9, 1.1);
    }

    [Theory]
    [InlineData(3, 1, 1, 4)]
    [InlineData(1, 3, 1, 2)]
    [InlineData(1, 3, 3, 3)]
    [InlineData(0.1, 0.3, 1, 4)]
    public void AfterTask_HostsThatMostlyWait_BecomeFewer(double computing, double waiting, int minHosts, int expected)
    {
        var shape = new SimulationShape(4, 0, 100) { Choice = new LayoutChoice(new(4, 4, 1), minHosts, null, "") };

        Assert.Equal(expected, HostScaling.AfterTask(shape, new HostTimes(computing, waiting)).Hosts);
        Assert.Equal(4, HostScaling.AfterTask(shape with { Choice = null }, new HostTimes(computing, waiting)).Hosts);
    }

    [Fact]
    public void Complete_HostsThatMostlyWaited_Warns()
    {
        var output = new JobOutput([], "", [], 0, 0, 0, new Dictionary<string, long>());
        var state = new SimulationState("run", new SimulationShape(2, 0, 100), 100, 100, 0);

        var warning = Assert.Single(SimulationProgress.Complete(output, state with { Times = new(2, 18) }).Warnings!);

        Assert.StartsWith("The 2 hosts spent 90 % of their time waiting for messages through blobs.", warning, StringComparison.Ordinal);
        Assert.Null(SimulationProgress.Complete(output, state with { Times = new(18, 2) }).Warnings);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Collectives_OnAnyNumberOfHosts_GiveTheBitsOfOne()
    {
        var (program, random) = (new CollectivesDefinition(usesAll: true), new Random(TestTier.Seed(1)));
        var (hub, plan) = (new SimulationHub(program), await Simulations.PlanAsync(program, steps: 4));
        for (var hosts = 2; hosts <= TestTier.Count(gate: 11, inLongRun: 33); hosts++)
        {
            var ranks = random.Next(hosts, 40);

            await hub.RunAsync(
                $$"""{ "kind": "simulation", "name": "n", "program": "collectives", "ranks": {{ranks}}, "hosts": {{hosts}}, "steps": 4 }""",
                $"on{hosts}");

            Assert.Equal(Simulations.Run(plan, ranks).Field("value"), await hub.FieldAsync("value", $"on{hosts}"));
        }
    }

    [Fact]
    public async Task From_ACheckpointOfVersion14_GoesOnWithTheSameBits()
    {
        const string Spec = """{ "kind": "simulation", "name": "n", "program": "heat", "parameters": { "cells": 16 }, "steps": 9 }""";
        var (hub, plan) = (new SimulationHub(), await Simulations.PlanAsync(new HeatDefinition(), """{ "cells": 16 }""", steps: 9));
        var whole = SnapshotFormat.Write(Simulations.Run(plan, 2, supersteps: 5).Save());
        await hub.Store.WriteAsync(SimulationFiles.Checkpoint("old", "run", 5, 0, 1), whole, default);
        await hub.Store.WriteAsync(JobFiles.Spec("old"), Encoding.UTF8.GetBytes(Spec), default);
        await new CheckpointStore(hub.Store).AnnounceAsync("old", new("run", "heat", 5, 1), default);

        await hub.RunAsync(Spec[..^1] + """, "from": "old", "hosts": 2 }""");

        Assert.Equal(Simulations.Run(plan, 1).Field("u"), await hub.FieldAsync("u"));
    }

    private static Task<SimulationSpec> ReadAsync(int rows, string fields) => SimulationSpec.ReadAsync(
        JobSpec.Parse(Encoding.UTF8.GetBytes($$"""
            { "kind": "simulation", "name": "n", "program": "shallow-water", "steps": 50000, {{fields}},
              "parameters": { "rows": {{rows}}, "columns": {{2 * rows}} } }
            """), null),
        [new ShallowWaterDefinition()], new ProgramInputs(new MemoryStore()), default);
}
