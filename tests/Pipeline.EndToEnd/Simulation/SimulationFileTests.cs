using System.Net;
using System.Text.Json;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Simulation.Programs;

namespace Pipeline.EndToEnd.Simulation;

/// <summary>The files that simulations read and write. xarray, netCDF4 and NumPy are the peers.</summary>
public sealed class SimulationFileTests(OneApp one) : IClassFixture<OneApp>, IDisposable
{
    private readonly RunningApp _app = one.App;
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-fields-");

    [Fact]
    public async Task Fields_AsXarrayAndNumPySaveThem_GiveNetCdfThatXarrayOpens()
    {
        await PythonAsync("write");
        foreach (var file in _folder.GetFiles())
            await _app.UploadAsync(file.Extension == ".csv" ? "plate" : "fields", file.Name, await File.ReadAllBytesAsync(file.FullName));

        foreach (var name in _folder.GetFiles("plain-*").Select(file => file.Name))
            await SaveAsync($"result-{name}", Heat($"\"fields/{name}\""));
        foreach (var name in _folder.GetFiles("series-*").Select(file => file.Name))
            await SaveAsync($"result-{name}", Heat($$"""{ "file": "fields/{{name}}", "variable": "t", "index": 1 }"""));
        await SaveAsync("result-levels", Heat("""{ "file": "fields/levels.nc", "indices": { "level": 2, "time": 1 } }"""));
        await SaveAsync("result-dataset", Heat("""{ "dataset": "plate" }"""));
        await SaveAsync("flow.nc", """
            { "kind": "simulation", "name": "flow", "program": "shallow-water", "steps": 4, "ranks": 2, "hosts": 2,
              "parameters": { "rows": 16, "columns": 32, "height": "fields/globe.nc" }, "outputs": { "netcdf": true } }
            """);

        await PythonAsync("check");
        await AssertRefusedAsync("\"fields/masked.nc\"", "The value at y 10, x 0 is missing");
        await AssertRefusedAsync("\"fields/series-NETCDF4.nc\"", "Set 'variable' to one of");
        await AssertRefusedAsync("""{ "file": "fields/series-NETCDF4.nc", "variable": "t" }""", "Set 'index' to a number from 0 to 2.");
        await AssertRefusedAsync("""{ "file": "fields/levels.nc", "index": 1 }""", "as in \"indices\": { \"level\": 0 }");
        await AssertRefusedAsync("""{ "file": "fields/levels.nc", "indices": { "level": 3 } }""", "'level' has no index 3.");
        await AssertRefusedAsync("""{ "file": "fields/levels.nc", "indices": { "height": 0 } }""", "Remove 'height' from 'indices'.");
        await AssertRefusedAsync("""{ "file": "fields/levels.nc", "indices": { "level": -1 } }""", "a whole number, from 0.");
    }

    [Fact]
    public async Task Fields_WithRandomConventionsAndDimensions_EqualWhatTheNetCdf4LibraryReads()
    {
        await PythonAsync("conventions");
        var json = await File.ReadAllBytesAsync(Path.Combine(_folder.FullName, "cases.json"));
        var cases = JsonSerializer.Deserialize<List<LibraryField>>(json, JsonSerializerOptions.Web)!;

        Assert.True(cases.Count > 350 && cases.Count(c => c.Values.Contains(null)) > 100, $"{cases.Count} cases");
        Assert.All(cases, expected =>
        {
            var content = File.ReadAllBytes(Path.Combine(_folder.FullName, expected.File));
            var field = FileField.Parse(content, new FieldSelection(Indices: expected.Indices));
            Assert.Equal(expected.Values.Select(value => value ?? double.NaN), field.ReadAll());
        });
    }

    [Fact]
    public async Task ConjugateGradient_WithoutOutputs_HasTheSolutionAsItsResult()
    {
        var id = await _app.SubmitAsync("""
            { "kind": "simulation", "name": "solve", "program": "conjugate-gradient", "parameters":
              { "matrixText": ["%%MatrixMarket matrix coordinate real symmetric", "2 2 3", "1 1 2", "2 1 1", "2 2 3"] } }
            """);

        var result = await _app.ResultAsync(id);

        Assert.Equal(["step", "time", "iterations", "residual", "goal", "converged", "index", "x"], result.Columns.Select(c => c.Name));
        Assert.Equal([(0L, 0.4), (1L, 0.2)], result.Rows.Select(row => (row[6].GetInt64(), Math.Round(row[7].GetDouble(), 12))));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(id, "diagnostics.parquet"));
    }

    [Fact]
    public async Task Artifacts_EarlierFieldsAndFrames_CanBeFetched()
    {
        var id = await _app.SubmitAsync("""
            { "kind": "simulation", "name": "heat", "program": "heat", "steps": 20, "parameters": { "cells": 16 },
              "outputs": { "every": 10, "fields": true, "images": true } }
            """);
        await _app.ResultAsync(id);

        Assert.Equal(HttpStatusCode.OK, await StatusAsync(id, "superstep=000000010.parquet"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(id, "000001.png"));
        Assert.Equal(HttpStatusCode.NotFound, await StatusAsync(id, "superstep=000000011.parquet"));
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static string Heat(string initial) => $$"""
        { "kind": "simulation", "name": "plate", "program": "heat", "steps": 1, "outputs": { "netcdf": true },
          "parameters": { "initial": {{initial}}, "boundary": 280 } }
        """;

    private async Task AssertRefusedAsync(string initial, string words)
    {
        using var response = await _app.PostAsync(Heat(initial));
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        using var problem = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        Assert.Contains(words, problem.RootElement.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    private async Task<HttpStatusCode> StatusAsync(string id, string artifact)
    {
        using var response = await _app.Http.GetAsync(new Uri($"api/jobs/{id}/artifacts/{artifact}", UriKind.Relative));
        return response.StatusCode;
    }

    private async Task SaveAsync(string file, string spec)
    {
        var id = await _app.SubmitAsync(spec);
        await _app.ResultAsync(id);
        var content = await _app.Http.GetByteArrayAsync(new Uri($"api/jobs/{id}/artifacts/fields.nc", UriKind.Relative));
        await File.WriteAllBytesAsync(Path.Combine(_folder.FullName, file), content);
    }

    private Task PythonAsync(string action) => PythonScript.RunAsync("Simulation/fields.py", action, _folder.FullName);

    private sealed record LibraryField(string File, Dictionary<string, int> Indices, double?[] Values);
}
