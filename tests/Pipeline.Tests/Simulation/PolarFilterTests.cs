using Pipeline.Simulation.Programs;
using Pipeline.Simulation.Running;

namespace Pipeline.Tests.Simulation;

/// <summary>The shallow-water model with its polar filter, beside the same without.</summary>
public sealed class PolarFilterTests
{
    [Fact]
    public async Task TimeStep_AtAQuarterDegree_IsFiftyTimesAsLong_AndHalvesWithTheCells()
    {
        var (coarse, fine, plain) = (await StepsAsync(360, "true"), await StepsAsync(720, "true"), await StepsAsync(720, "false"));

        Assert.InRange(plain / fine, 50, 500);
        Assert.InRange(fine / coarse, 1.9, 2.1);

        static async Task<double> StepsAsync(int rows, string filter) => (await Simulations.PlanAsync(new ShallowWaterDefinition(),
            $$"""{ "rows": {{rows}}, "columns": {{2 * rows}}, "days": 15, "polarFilter": {{filter}} }""")).Supersteps;
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(24, 0)]
    [InlineData(24, 90)]
    [LongData(32, 45)]
    [LongData(48, 87)]
    public async Task Case2_AfterFiveDays_KeepsItsMass_AndHasAtMostTwiceTheError(int rows, int tilt)
    {
        var flow = $""" "case": 2, "tiltDegrees": {tilt}, "rows": {rows}, "columns": {2 * rows}, "days": 5 """;
        var plan = await Simulations.PlanAsync(new ShallowWaterDefinition(), $$"""{ {{flow}}, "polarFilter": true }""");

        var (start, filtered) = (Simulations.Run(plan, 1, supersteps: 0), Simulations.Run(plan, 1));

        var plain = Simulations.Run(await Simulations.PlanAsync(new ShallowWaterDefinition(), $"{{{flow}}}"), 1);
        Assert.InRange(Math.Abs((filtered.Figures()["mass"] / start.Figures()["mass"]) - 1), 0, 1e-13);
        Assert.InRange(Math.Sqrt(filtered.Figures()["squaredError"] / plain.Figures()["squaredError"]), 0, 2);
        Assert.InRange(MaxError(filtered) / MaxError(plain), 0, 2);

        double MaxError(RankGroup end) => end.Field("height").Zip(start.Field("height"), (a, b) => Math.Abs(a - b)).Max();
    }

    [Theory]
    [InlineData(4, 1)]
    [InlineData(3, 4)]
    public async Task Run_PerturbedOnAnyRanks_GivesTheSameBits_ButOthersForAnotherSeed(int ranks, int innerSteps)
    {
        var expected = await RunAsync(seed: 1, 1, 1);

        Assert.Equal(expected, await RunAsync(seed: 1, ranks, innerSteps));
        Assert.NotEqual(expected, await RunAsync(seed: 2, 1, 1));

        static async Task<double[]> RunAsync(int seed, int ranks, int inner)
        {
            var parameters = $$"""{ "rows": 37, "columns": 45, "polarFilter": true, "perturbation": 1, "seed": {{seed}} }""";
            var end = Simulations.Run(await Simulations.PlanAsync(new ShallowWaterDefinition(), parameters, ranks, 20, inner), ranks);
            return [.. end.Field("height"), .. end.Field("u"), .. end.Field("v")];
        }
    }

    [Fact]
    public void BalancedNoise_AtMidLatitudes_HasItsSize_AndGeostrophicWinds()
    {
        const double Latitude = Math.PI / 4, Step = 1e-5;
        var members = Enumerable.Range(1, 400).Select(seed => new BalancedNoise(5, 500_000, (ulong)seed)).ToList();

        Assert.InRange(Math.Sqrt(members.Average(noise => Math.Pow(noise.At(FlowField.Surface, 1, Latitude), 2))), 4.5, 5.5);
        Assert.All(members, noise =>
        {
            var eastward = -(Stream(noise, 1, Latitude + Step) - Stream(noise, 1, Latitude - Step)) / (2 * Step * Sphere.Radius);
            var northward = (Stream(noise, 1 + Step, Latitude) - Stream(noise, 1 - Step, Latitude)) / (2 * Step * Sphere.Radius);
            Assert.Equal(eastward, noise.At(FlowField.Eastward, 1, Latitude), 1e-4);
            Assert.Equal(northward / Math.Cos(Latitude), noise.At(FlowField.Northward, 1, Latitude), 1e-4);
        });

        static double Stream(BalancedNoise noise, double longitude, double latitude) =>
            Sphere.Gravity * noise.At(FlowField.Surface, longitude, latitude) / (2 * Sphere.Rotation * Math.Sin(latitude));
    }
}
