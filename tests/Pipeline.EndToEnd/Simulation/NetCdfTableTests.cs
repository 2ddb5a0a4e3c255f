using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Samples;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.EndToEnd.Simulation;

/// <summary>SQL over NetCDF files, beside xarray.</summary>
public sealed class NetCdfTableTests : IDisposable
{
    private readonly SampleFolder _sample = new();

    private string Folder => _sample.Folder.Path;

    [Fact]
    public async Task Tables_OfRandomTimesPackingAndFillValues_EqualWhatXarrayReads()
    {
        await PythonScript.RunAsync(
            "Simulation/tables.py", "write", Folder, $"{TestTier.Seed(1)}", $"{TestTier.Count(gate: 80, inLongRun: 600)}");

        foreach (var file in Directory.GetFiles(Folder, "*.nc"))
        {
            using var scratch = TaskFolder.Create();
            File.Copy((await TableFile.ConvertAsync(file, file, TextOptions.None, scratch, default)).Parquet,
                Path.ChangeExtension(file, "parquet"));
        }

        await PythonScript.RunAsync("Simulation/tables.py", "check", Folder);
    }

    [Fact]
    public async Task Files_BehindAConnection_AreReadBySlab_AndSkippedByTheirCoordinates()
    {
        const string OneDay = "select count(*), min(t)::int from 'lake:*.nc' where time = '2021-01-03'";
        await PythonScript.RunAsync("Simulation/tables.py", "series", Folder);
        await using var app = await RunningApp.StartAsync(
            settings: new Dictionary<string, string?> { ["PipelineConnections:lake:directory"] = Folder });

        var all = await app.RunAsync(Job("select count(*) from 'lake:*.nc' where t = (day(time) - 1) * 200000 + y * 500 + x"));
        using var plan = await app.PostAsync(Job(OneDay), "api/jobs/plan");

        Assert.Equal(3_200_000, all.Rows[0][0].GetInt64());
        Assert.Equal("[200000,400000]", (await app.RunAsync(Job(OneDay))).Rows[0].ToString());
        Assert.Equal(1, (await plan.Content.ReadFromJsonAsync<JobPlan>())!.Tables[0].RowGroups);
        await app.RunAsync(Job("create table levels (level int, depth int)"));
        await app.RunAsync(Job("copy into levels from 'lake:*.nc?variable=depth'"));
        Assert.Equal("[4,6]", (await app.RunAsync(Job("select count(*), sum(depth)::int from levels"))).Rows[0].ToString());

        static string Job(string query) =>
            $$"""{ "kind": "batch", "name": "cells", "query": "{{query}}", "options": { "taskSize": "8MB" } }""";
    }

    [Fact]
    public async Task Variables_InFilesOfTheirOwn_MeetSlabBySlab_InSeveralTasks()
    {
        const string Job = """
            { "kind": "batch", "name": "pair", "options": { "taskSize": "4MB" },
              "query": "select count(*), count(*) filter (a = -b and a = (day - 1) * 200000 + y * 500 + x) from 'lake:*.nc'" }
            """;
        await PythonScript.RunAsync("Simulation/tables.py", "pair", Folder);
        await using var app = await RunningApp.StartAsync(
            settings: new Dictionary<string, string?> { ["PipelineConnections:lake:directory"] = Folder });

        using var plan = await app.PostAsync(Job, "api/jobs/plan");

        Assert.InRange(Assert.Single((await plan.Content.ReadFromJsonAsync<JobPlan>())!.Tables).RowGroups, 4, 16);
        Assert.Equal("[1600000,1600000]", (await app.RunAsync(Job)).Rows[0].ToString());
    }

    [Theory]
    [InlineData("", "not loaded", 3_200_000)]
    [LongData("with (duplicates = 'warn')", "flagged", 4_800_000)]
    public async Task CopyInto_OfAMovedFile_CountsItOnce_AndReportsACopy(string options, string stateOfCopy, long rows)
    {
        const string Load = "copy into cells from 'lake:*.nc?variable=t'";
        await PythonScript.RunAsync("Simulation/tables.py", "series", Folder);
        await using var app = await RunningApp.StartAsync(
            settings: new Dictionary<string, string?> { ["PipelineConnections:lake:directory"] = Folder });
        await RunAsync($"create table cells (time timestamp, y int, x int, t float) {options}");
        await RunAsync(Load);

        File.Move(_sample.Folder["2020.nc"], _sample.Folder["old.nc"]);
        File.Copy(_sample.Folder["2021.nc"], _sample.Folder["2021 (1).nc"]);
        await RunAsync(Load);

        Assert.Equal($"[{rows}]", await app.QueryAsync("select count(*) from cells"));
        Assert.Equal($"[\"{stateOfCopy}\"]", await app.QueryAsync("select state from information_schema.files where state <> 'loaded'"));

        Task RunAsync(string query) =>
            app.RunAsync($$"""{ "kind": "batch", "name": "cells", "query": "{{query}}", "options": { "taskSize": "8MB" } }""");
    }

    [Theory]
    [InlineData("era5.grib", "era5.grib", "engine='cfgrib'")]
    [InlineData("renamed.nc", "renamed.nc", "engine='cfgrib'")]
    [InlineData("store", "store/zarr.json", "open_zarr")]
    public async Task Query_OfZarrOrGrib_SaysHowToConvertIt(string table, string file, string words)
    {
        Directory.CreateDirectory(_sample.Folder["store"]);
        await File.WriteAllTextAsync(_sample.Folder[file], "GRIB");

        var outcome = await PipelineCommand.RunAsync(Folder, "query", $"from './{table}'");

        Assert.Contains(words, outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task ClimateSample_FromGeopotentialThroughAnEnsemble_HasTheMeanAndSpreadOfXarray()
    {
        await _sample.RunAsync("run", SampleFolder.Sample("climate", "ensemble.json"));
        await _sample.RunAsync("query", "from forecast", "--save", "forecast.parquet");

        await PythonScript.RunAsync("Simulation/tables.py", "ensemble", Folder);
    }

    [Fact]
    public async Task Geopotential_ThatTheSpecCallsMetres_IsRefused()
    {
        await using var app = await RunningApp.StartAsync();
        await app.UploadAsync("fields", "z.nc", await File.ReadAllBytesAsync(SampleFolder.Sample("data", "reanalysis/era5-like.nc")));
        var converted = await app.EndAsync(await app.SubmitAsync(Spec("")));

        var problem = await app.RefusedAsync(Spec(""", "units": "m" """));

        Assert.Contains("Remove 'units' to have it converted.", problem.Detail, StringComparison.Ordinal);
        Assert.StartsWith("Converted 'height' from geopotential", converted.Output!.Warnings![0], StringComparison.Ordinal);
        Assert.InRange((await app.ResultAsync(converted.Id)).Rows[0][2].GetDouble() / 5.101e14, 5_625, 5_640);

        static string Spec(string units) => $$"""
            { "kind": "simulation", "name": "flow", "program": "shallow-water", "steps": 1,
              "parameters": { "height": { "file": "fields/z.nc", "variable": "z", "indices": { "pressure_level": 1 } {{units}} } } }
            """;
    }

    public void Dispose() => _sample.Dispose();
}
