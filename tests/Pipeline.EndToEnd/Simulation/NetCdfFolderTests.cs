using System.Text.Json;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Samples;

namespace Pipeline.EndToEnd.Simulation;

/// <summary>A query of NetCDF files sees the dimensions of its variables, and the files are combined by their coordinates.</summary>
[Trait("Tier", "Full")]
public sealed class NetCdfFolderTests : IDisposable
{
    private static readonly (string Sql, string Expected)[] s_results =
    [
        ("select sum(pr)::int, (select count(*) from (from 'lake:helper')) from 'lake:helper'", "[4,12]"),
        ("select count(*), count(pr + tas + vectors) from (from 'lake:helper')", "[12,12]"),
        ("select sum(vectors)::int from 'lake:helper'", "[12]"),
        ("select count(tas) from (from 'lake:extras')", "[4]"),
        ("select count(*), count(pr), count(tas), count(pr + tas) from 'lake:longer'", "[10,6,8,4]"),
        ("select sum(pr)::int, (select sum(tas)::int from 'lake:grids') from 'lake:grids'", "[4,4]"),
        ("select count(pr), count(distinct file) from 'lake:twice'", "[8,2]"),
        ("select count(tas), count(distinct file) from 'lake:rates'", "[124,2]"),
        ("select count(tas), count(distinct file) from 'lake:units'", "[8,2]"),
        ("describe 'lake:units'", "[\"time\","),
        ("select count(ok), (select count(y) from 'lake:floats') from 'lake:floats'", "[3,3]"),
        ("select sum(height)::int from 'lake:sites'", "[13]"),
        ("select sum(mask)::int from 'lake:masked'", "[2]"),
        ("select sum(mask)::int from 'lake:masked' where tas > 0", "[4]"),
        ("select (sum(mask) filter (tas > 0))::int from 'lake:masked'", "[4]"),
        ("select sum(mask)::int, sum(tas)::int from 'lake:masked' where time = '2050-01-01' and lat > 0", "[2,2]"),
        ("select sum(mask)::int, sum(tas)::int, time as t from 'lake:masked' group by t", "[2,2,"),
        ("select sum(mask)::int, time from (from 'lake:masked') group by all", "[2,"),
        ("select (sum(mask) over (partition by time))::int from 'lake:masked'", "[2]"),
        ("select count(*) from 'lake:models' where time = date '2050-02-30' and file = 'a.nc'", "[2]"),
        ("with days as (select time as t, tas from 'lake:models') select count(tas), max(month(t)) from days where t = '2050-3-1'",
            "[4,3]"),
        ("select count(distinct time::date), count(distinct strftime(time, '%Y-%m')) from 'lake:models/a.nc'", "[360,12]"),
        ("select count(tas) from 'lake:models/a.nc' where date_trunc('month', time) = make_date(2050, 2, 1)", "[60]"),
        ("select year(time) // 100 as year, count(tas) from 'lake:models/a.nc' group by year", "[20,720]"),
        ("select max(time)::varchar from 'lake:round'", "2749-07-16 22:00:00"),
        ("select sum(tas)::int from 'lake:late'", "[4]"),
        ("select sum(precip)::int, sum(\"PRECIP\")::int from 'lake:cases'", "[2,11]"),
        ("select sum(forecast.tas)::int, (select sum(tas)::int from 'lake:groups.nc') from 'lake:groups.nc'", "[12,4]"),
        ("select string_agg(flag || code, '' order by time) from 'lake:NETCDF3_CLASSIC.cdf'", "[\"GabBcdGef\"]"),
        ("select string_agg(flag || code, '' order by time) from 'lake:NETCDF4.cdf'", "[\"GabBcdGef\"]"),
        ("select max(edges)::varchar from 'lake:NETCDF4.cdf'", "[\"2000-01-04 00:00:00\"]"),
    ];

    private static readonly (string Sql, string Expected)[] s_errors =
    [
        ("select sum(pr * tas) from 'lake:grids'", "'pr.nc' and 'tas.nc' do not align: their coordinates of 'lat' differ"),
        ("select sum(pr), sum(vectors) from 'lake:helper'", "'pr' repeat along 'three'"),
        ("select sum(mask) from 'lake:masked' where year = 2050", "'mask' repeat along 'time'"),
        ("select sum(mask) from 'lake:masked' where time = '2050-01-01' or lat > 0", "'mask' repeat along 'time'"),
        ("select sum(mask), max(time) from 'lake:masked'", "'mask' repeat along 'time'"),
        ("select sum(mask) from 'lake:masked' group by month(time)", "'mask' repeat along 'time'"),
        ("select sum(mask) from 'lake:masked' group by rollup (time)", "'mask' repeat along 'time'"),
        ("select sum(mask) from 'lake:masked' group by tas", "'mask' repeat along 'time'"),
        ("select sum(mask) from (select year(time) as time, mask from 'lake:masked') group by time", "'mask' repeat along 'time'"),
        ("select sum(pr), max(vectors) from 'lake:helper'", "'pr' repeat along 'three'"),
        ("from 'lake:noon'", "do not align: their coordinates of 'time' differ"),
        ("select sum(pr) from 'lake:twice'", "'pr_2050.nc' and 'pr_2051.nc' overlap along 'time'"),
        ("select avg(tas) from 'lake:rates'", "'day.nc' and 'month.nc' cover one period at different frequencies"),
        ("select sum(pr * tas) from 'lake:unpaired'", "'pr_b.nc' has no file of 'tas' to go with it"),
        ("select avg(tas) from 'lake:units'", "'tas' has the units 'K' in 'a.nc', but 'degC' in 'b.nc'"),
        ("select max(time) from 'lake:late'", "Cannot decode 'time'"),
        ("select sum(Precip) from 'lake:cases'", "may be the variable 'precip' or 'PRECIP'"),
    ];

    private readonly SampleFolder _sample = new();

    private string Folder => _sample.Folder.Path;

    public void Dispose() => _sample.Dispose();

    [Fact]
    public async Task Aggregates_OverRandomCollections_EqualThoseOfXarray()
    {
        await PythonScript.RunAsync("Simulation/folders.py", Folder, $"{TestTier.Seed(1)}", $"{TestTier.Count(gate: 16, inLongRun: 150)}");
        var cases = JsonSerializer.Deserialize<Case[]>(
            await File.ReadAllTextAsync(_sample.Folder["queries.json"]), JsonSerializerOptions.Web)!;
        await using var app = await StartAsync();

        Assert.Contains(cases, one => one.Rows.Length > 1);
        foreach (var (sql, expected) in cases)
        {
            var answer = await AskAsync(app, sql);
            Assert.True(answer.TryGetProperty("rows", out var rows), $"{sql}: {answer}");
            var actual = rows.Deserialize<double[][]>()!.SelectMany(row => row).ToList();
            var wanted = expected.SelectMany(row => row).ToList();
            var areEqual = actual.Count == wanted.Count && actual.Zip(wanted).All(pair => Math.Abs(pair.First - pair.Second) < 1e-6);
            Assert.True(areEqual, $"{sql}: {string.Join(' ', actual)} instead of {string.Join(' ', wanted)}");
        }
    }

    [Fact]
    public async Task AwkwardFiles_GiveTheRightValues_OrTheReason()
    {
        await PythonScript.RunAsync("Simulation/folders.py", Folder);
        await using var app = await StartAsync();

        foreach (var (sql, expected) in s_results.Concat(s_errors))
        {
            var answer = await AskAsync(app, sql);
            var actual = answer.TryGetProperty("rows", out var rows) ? $"{rows[0]}" : $"{answer.GetProperty("detail")}";
            Assert.True(actual.Contains(expected, StringComparison.Ordinal), $"{sql}: {actual}");
        }

        Assert.Contains(
            "The column 'file' tells them apart", await WarningsAsync("select avg(tas) from 'lake:models'"), StringComparison.Ordinal);
        Assert.Contains("'mask', which count once", await WarningsAsync("select sum(mask) from 'lake:masked'"), StringComparison.Ordinal);
        Assert.Contains(
            """["tas","DOUBLE","YES",null,null,null,"time, lat","K",null,"Heat"]""", $"{await AskAsync(app, "describe 'lake:noon'")}",
            StringComparison.Ordinal);

        async Task<string> WarningsAsync(string sql) =>
            string.Join(' ', (await AskAsync(app, sql)).GetProperty("warnings").EnumerateArray());
    }

    [Fact]
    public async Task LocalFolder_WithALongPath_IsCombined_AndFollowsItsFiles()
    {
        await PythonScript.RunAsync("Simulation/folders.py", Folder);
        var folder = $"{new string('c', 60)}/{new string('d', 60)}";
        Directory.CreateDirectory(_sample.Folder[folder.Split('/')[0]]);
        Directory.Move(_sample.Folder["longer"], _sample.Folder[folder]);
        await File.WriteAllTextAsync(_sample.Folder[folder, "README.txt"], "Two variables");
        string[] query = ["query", $"select count(*) from '{folder}'", "--output", "csv"];

        var both = await _sample.RunAsync(query);
        var upload = await PipelineCommand.RunAsync(Folder, "upload", folder, "stacked", "--append");
        File.Delete(_sample.Folder[folder, "tas.nc"]);
        var one = await _sample.RunAsync(query);

        Assert.Equal(["10", "6"], new[] { both, one }.Select(outcome => outcome.Out.Split('\n')[1].Trim()));
        Assert.Contains("Skipped 'README.txt'", both.Error, StringComparison.Ordinal);
        Assert.Contains("have different variables", upload.Error, StringComparison.Ordinal);
    }

    private static async Task<JsonElement> AskAsync(RunningApp app, string sql)
    {
        using var response = await app.PostAsync(JsonSerializer.Serialize(new { query = sql }), "api/query");
        return JsonSerializer.Deserialize<JsonElement>(await response.Content.ReadAsStringAsync());
    }

    private Task<RunningApp> StartAsync() =>
        RunningApp.StartAsync(settings: new Dictionary<string, string?> { ["PipelineConnections:lake:directory"] = Folder });

    private sealed record Case(string Sql, double[][] Rows);
}
