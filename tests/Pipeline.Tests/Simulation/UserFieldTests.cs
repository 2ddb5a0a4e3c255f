using System.Runtime.InteropServices;
using System.Text;
using Pipeline.NetCdf;
using Pipeline.Simulation;
using Pipeline.Simulation.Imaging;
using Pipeline.Simulation.Output;
using Pipeline.Simulation.Programs;
using Pipeline.Simulation.Running;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Simulation;

/// <summary>Field programs that start from a user's data. Files that other programs write are in the end-to-end tests.</summary>
public class UserFieldTests
{
    private readonly MemoryStore _store = new();

    [Fact]
    public async Task Heat_SourceOnARectangle_ReachesTheSteadyState()
    {
        // The source is the negative discrete Laplacian of this mode, which is therefore the steady state above the boundary.
        static double Mode(int row, int column) => Math.Sin(Math.PI * (row + 1) / 7) * Math.Sin(Math.PI * (column + 1) / 11);
        var eigenvalue = (4 - 2 * Math.Cos(Math.PI / 7) - 2 * Math.Cos(Math.PI / 11)) / (0.5 * 0.5);
        await PutAsync("q.npy", Npy(6, 10, (row, column) => 3 * eigenvalue * Mode(row, column)));
        var parameters = """{ "source": "f/q.npy", "spacing": 0.5, "boundary": 20, "diffusivity": 3 }""";

        var u = Simulations.Run(await Simulations.PlanAsync(new HeatDefinition(), parameters, 2, 600, store: _store), 2).Field("u");

        Assert.All(u, (value, i) => Assert.Equal(20 + Mode(i / 10, i % 10), value, 1e-9));
    }

    [Theory]
    [InlineData("heat")]
    [InlineData("advection-diffusion")]
    public async Task Run_AnyRanksAndInnerSteps_GiveTheSameBits(string name)
    {
        var random = new Random(3);
        await PutAsync("u.npy", Npy(14, 23, (_, _) => random.NextDouble()));
        await PutAsync("q.npy", Npy(14, 23, (_, _) => random.NextDouble()));
        ProgramDefinition program = name == "heat" ? new HeatDefinition() : new AdvectionDiffusionDefinition();

        Assert.Equal(await RunAsync(1, 1), await RunAsync(6, 3));

        async Task<double[]> RunAsync(int ranks, int inner) => Simulations.Run(
            await Simulations.PlanAsync(program, """{ "initial": "f/u.npy", "source": "f/q.npy" }""", ranks, 30, inner, _store),
            ranks).Field("u");
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Initialise_FromALargeFile_ReadsOnlyTheRanksRows()
    {
        const int Rows = 16_384, Columns = 128, Ranks = 8;
        var account = new SimulatedStorage(TimeProvider.System, seed: 0);
        var store = new StorageClient(account, host: 0, default);
        var file = Npy(Rows, Columns, (row, column) => (row * Columns) + column);
        await store.WriteAsync("datasets", "f/u.npy", new MemoryStream(file), WriteCondition.None, default);
        var plan = await Simulations.PlanAsync(new HeatDefinition(), """{ "initial": "f/u.npy" }""", Ranks, 1, store: store);
        account.TakeRequests();

        var part = Assert.Single(new RankGroup(plan.Create, Ranks, first: 5, count: 1).Save().Parts);

        Assert.InRange(account.TakeRequests().Sum(request => request.Bytes), file.Length / Ranks, 2 * file.Length / Ranks);
        var expected = Enumerable.Range(5 * part.Window.Count, part.Window.Count).Select(cell => (double)cell).ToArray();
        Assert.True(MemoryMarshal.Cast<byte, double>(part.Data.Span).SequenceEqual(expected));
    }

    [Fact]
    public async Task ShallowWater_TheMountainAsAFile_EqualsTheTestCase()
    {
        var (sphere, flow) = (new Sphere(16, 32), new WilliamsonCase(5, 0));
        await PutAsync("ground.npy", Npy(16, 32, (row, column) => flow.Ground(sphere.Longitude(column), sphere.Latitude(row))));

        var (expected, actual) = (await RunAsync(""), await RunAsync(""", "topography": "f/ground.npy" """));

        Assert.All(expected.Zip(actual), pair => Assert.Equal(pair.First, pair.Second, 1e-7));

        async Task<double[]> RunAsync(string more) => Simulations.Run(await Simulations.PlanAsync(
            new ShallowWaterDefinition(), $$"""{ "rows": 16, "columns": 32, "timeStep": 100 {{more}} }""", 2, 50, store: _store),
            2).Field("height");
    }

    [Fact]
    public async Task ShallowWater_FlatSurfaceOverDeepRoughGround_StaysAtRest()
    {
        var random = new Random(1);
        await PutAsync("ground.npy", Npy(9, 20, (_, _) => -30_000 * random.NextDouble()));
        await PutAsync("height.npy", Npy(4, 4, (_, _) => 100));
        var parameters = """{ "rows": 16, "columns": 32, "topography": "f/ground.npy", "height": "f/height.npy" }""";

        var group = Simulations.Run(await Simulations.PlanAsync(new ShallowWaterDefinition(), parameters, 2, 300, store: _store), 2);

        Assert.InRange(group.Figures()["fastest"], 0, 1e-8);
    }

    [Theory]
    [InlineData("""{ "initial": "f/none.npy" }""", "initial", "There is no such file")]
    [InlineData("""{ "initial": "f/text.nc" }""", "initial", "neither NetCDF nor .npy")]
    [InlineData("""{ "initial": "f/era5.grib" }""", "initial", "engine='cfgrib'")]
    [InlineData("""{ "initial": "f/era5.zarr" }""", "initial", "open_zarr")]
    [InlineData("""{ "initial": "f/gap.npy" }""", "initial", "The value at row 2, column 3 is missing")]
    [InlineData("""{ "initial": { "dataset": "none" } }""", "initial", "none")]
    [InlineData("""{ "initial": {} }""", "initial", "Set either 'file' or 'dataset'.")]
    [InlineData("""{ "initial": "f/a.npy", "source": "f/b.npy" }""", "source", "It has 5 × 4 cells; 'initial' has 4 × 5.")]
    [InlineData("""{ "initial": "f/a.npy", "cells": 8 }""", "cells", "applies only without")]
    [InlineData("""{ "topography": "f/a.npy" }""", "topography", "the ground (9000 m) reaches the surface")]
    [InlineData("""{ "topography": { "file": "f/a.npy", "units": "km" } }""", "topography", "The field is in 'km'.")]
    public async Task Plan_BadField_NamesTheCause(string parameters, string name, string words)
    {
        await PutAsync("text.nc", "hello"u8.ToArray());
        await PutAsync("gap.npy", Npy(4, 5, (row, column) => (row, column) == (2, 3) ? double.NaN : 1));
        await PutAsync("a.npy", Npy(4, 5, (_, _) => 9000));
        await PutAsync("b.npy", Npy(5, 4, (_, _) => 1));
        ProgramDefinition program = name == "topography" ? new ShallowWaterDefinition() : new HeatDefinition();

        var fault = Assert.Single((await Simulations.CheckAsync(program, parameters, steps: 1, store: _store)).Faults);

        Assert.Equal($"/parameters/{name}", fault.Pointer);
        Assert.Contains(words, fault.Detail, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Parse_CorruptFiles_AreReadOrRefused()
    {
        var plan = await Simulations.PlanAsync(new HeatDefinition(), """{ "cells": 4 }""", steps: 1);
        var output = Simulations.Run(plan, 1).Show(fields: true);
        var values = output.Assemble<double>("u")!.Value.Data;
        byte[] netCdf = [.. NetCdfFormat.Header(output, plan, "heat"), .. NetCdfFormat.Encode([0, 1, .. values])];
        NetCdfFormat.SetRecordCount(netCdf, 1);
        Assert.Equal(values, FileField.Parse(netCdf, new()).ReadAll());
        var (random, files) = (new Random(7), new[] { netCdf, Npy(3, 3, (_, _) => 1) });

        for (var i = 0; i < 4000; i++)
        {
            var file = files[i % 2][..(i % 5 == 0 ? random.Next(1, files[i % 2].Length) : ^0)];
            file[random.Next(file.Length)] = (byte)random.Next(256);
            var thrown = Record.Exception(() => FileField.Parse(file, new()).Normalize());
            Assert.True(thrown is null or FormatException, $"File {i}: {thrown}");
            thrown = Record.Exception(() =>
            {
                var location = new FileLocation("a.nc", "", file.Length, "a.nc");
                var (cells, layout) = NetCdfTable.SelectAll(location, null, _ => NetCdfTable.Open(new MemoryStream(file)));
                NetCdfTable.Describe(layout, cells);
            });
            Assert.True(thrown is null or FormatException, $"File {i} as a table: {thrown}");
        }
    }

    [Theory]
    [InlineData(-1, 1, "-1 -0.5 0 0.5 1")]
    [InlineData(5000, 5960, "5000 5240 5480 5720 5960")]
    [InlineData(293.15, 293.154, "293.15 293.151 293.152 293.153 293.154")]
    public void Numbers_OfAFramesScale_Differ(double low, double high, string expected) =>
        Assert.Equal(expected, string.Join(' ', ScaleLabels.Numbers(new ColourRange(low, high))));

    private static byte[] Npy(int rows, int columns, Func<int, int, double> value)
    {
        var header = $"{{'descr': '<f8', 'fortran_order': False, 'shape': ({rows}, {columns}), }}\n";
        var values = Enumerable.Range(0, rows * columns).Select(i => value(i / columns, i % columns)).ToArray();
        byte[] start = [0x93, .. "NUMPY"u8, 1, 0, (byte)header.Length, 0];
        return [.. start, .. Encoding.ASCII.GetBytes(header), .. MemoryMarshal.AsBytes(values.AsSpan())];
    }

    private Task<ObjectInfo> PutAsync(string name, byte[] content) =>
        _store.WriteAsync("datasets", $"f/{name}", new MemoryStream(content), WriteCondition.None, CancellationToken.None);
}
