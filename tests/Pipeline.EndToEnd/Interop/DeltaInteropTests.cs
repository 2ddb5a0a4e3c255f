using System.Globalization;
using System.Text;
using System.Text.Json;
using Pipeline.Client;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Streams;
using Pipeline.Governance;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Interop;

/// <summary>The real delta-rs and Polars read what Pipeline writes, with equal rows, and the other way round.</summary>
public sealed class DeltaInteropTests(ITestOutputHelper output) : IAsyncLifetime
{
    // Each list holds values of one column in the order in which its type widens.
    private static readonly (string Name, string[] Values)[] s_columns =
    [
        ("Order ID", ["n::SMALLINT", "n::BIGINT", "n + 0.5::DOUBLE"]),
        ("sum(x)", ["(n / 4)::DECIMAL(9,2)", "(n / 8)::DECIMAL(20,3)"]),
        ("s", ["{ 'a b': n::INTEGER }", "{ 'a b': n::BIGINT, 'tags': ['x', n::VARCHAR] }"]),
        ("seen", ["DATE '2026-12-01' + n::INTEGER", "TIMESTAMP '2026-12-01 10:00:00.123456' + to_seconds(n)",
            "make_timestamp_ns(1796119200123456789 + n)"]),
        ("pandas time", ["make_timestamp_ns(1796119200123456000 + n * 1000)"]),
        ("millis", ["epoch_ms(1796119200123 + n)::TIMESTAMP_MS"]),
        ("clock", ["TIME '10:00:00' + to_seconds(n)"]),
        ("uuid", ["md5(n::VARCHAR)::UUID"]),
        ("unsigned", ["n::UINTEGER", "18446744073709551615::UBIGINT - n::UBIGINT"]),
        ("m", ["MAP { 'k': n }"]),
    ];

    private readonly TemporaryFolder _folder = new();
    private readonly DuckDb _duck = new();
    private RunningApp _app = null!;
    private PipelineClient _client = null!;
    private int _rows;
    private int _rewrites;

    public async ValueTask InitializeAsync()
    {
        _app = await RunningApp.StartAsync(settings: new Dictionary<string, string?>
        {
            ["PipelineCompactionMinFiles"] = "2",
            ["PipelineStreamCommitInterval"] = "0",
        });
        _client = new PipelineClient(_app.Http);
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _client.Dispose();
        _duck.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Table_AfterEachOfManyRandomChanges_IsReadByOtherEngines()
    {
        using var engines = await DeltaEngines.StartAsync();
        var seed = int.Parse(Environment.GetEnvironmentVariable("PIPELINE_SEED") ?? "33", CultureInfo.InvariantCulture);
        output.WriteLine($"PIPELINE_SEED={seed}");
        var random = new Random(seed);
        await TradeStream.PutAsync(_app.Http, "feed",
            TradeStream.Spec("select id, symbol as who, time as streamed from trades", """ "sinks": [{ "dataset": "t" }] """));
        string[] steps = ["parquet", "parquet", "pyarrow", "csv", "append", "replace", "stream", "compact", "erase"];
        await ChangeAsync("parquet", engines, random, width: 0);
        // Each file has a random choice of the columns, which would be taken for renamed ones.
        await _app.ExecuteAsync("alter table t set (missing_columns = 'warn')");
        for (var width = 0; width < TestTier.Count(gate: 1, inLongRun: 3); width++)
        {
            random.Shuffle(steps);
            foreach (var step in steps)
            {
                output.WriteLine($"{width} {step}");
                await ChangeAsync(step, engines, random, width);
                await AssertEqualAsync(engines, "t");
            }
        }
    }

    [Theory]
    [InlineData("delta-rs")]
    [InlineData("polars")]
    public async Task Table_OfAnotherEngine_IsReadAndAppendedToByBoth(string engine)
    {
        using var engines = await DeltaEngines.StartAsync();
        static string Rows(int first) => "select n as id, n::INTEGER as \"Order ID\", TIMESTAMP '2026-12-01' + to_seconds(n) as local, "
            + $"{{ 'a': [n] }} as s, ['N/A', 'a b=c', NULL][n % 3 + 1] as city from range({first}, {first + 6}) r(n)";
        _duck.Write(Rows(0), _folder["rows.parquet"]);
        await engines.RunAsync($"{engine} append", _folder["theirs"], _folder["rows.parquet"], "city");

        // The log comes last, as from the command line.
        foreach (var file in Directory.GetFiles(_folder["theirs"], "*", SearchOption.AllDirectories)
            .OrderBy(file => file.Contains("_delta_log")))
        {
            var path = Path.GetRelativePath(_folder["theirs"], file).Split(Path.DirectorySeparatorChar).Select(Uri.EscapeDataString);
            await _app.UploadAsync("theirs", string.Join('/', path), await File.ReadAllBytesAsync(file));
        }
        Assert.Equal("6 2", await SummaryAsync());

        await RunAsync("theirs", Rows(6), "append");
        await AssertEqualAsync(engines, "theirs");
        await engines.RunAsync($"{engine} append", PathOf("theirs"), _folder["rows.parquet"], "city");
        await RunAsync("theirs", Rows(12).Replace("n::INTEGER", "n + 5000000000", StringComparison.Ordinal), "append");

        Assert.Equal("24 8", await SummaryAsync());
        await AssertEqualAsync(engines, "theirs");

        async Task<string> SummaryAsync() =>
            string.Join(' ', (await _app.RunAsync(Spec("theirs", "select count(*), count(*) filter (where city = 'N/A') from t")))
                .Rows[0].EnumerateArray());
    }

    [Fact]
    public async Task PartitionedOutput_WithAwkwardValues_IsReadByOtherEngines()
    {
        using var engines = await DeltaEngines.StartAsync();
        const string Query =
            "select n as id, ['N/A', 'Köln 100%', 'a=b?', NULL][n % 4 + 1] as city, "
            + "DATE '2026-12-01' + (n % 2)::INTEGER as day from range(8) r(n)";

        var parts = new { dataset = "parts", partitionBy = new[] { "city", "day" } };
        await _app.RunAsync(JsonSerializer.Serialize(new { kind = "batch", name = "job", query = Query, output = parts }));
        await _app.UploadAsync("parts", "city=x%252Fy/day=2026-12-05/a.csv", "id\n9\n"u8.ToArray());
        await _client.CompleteUploadAsync("parts");

        await AssertEqualAsync(engines, "parts");
    }

    private async Task ChangeAsync(string step, DeltaEngines engines, Random random, int width)
    {
        var (first, before) = (_rows, step is "stream" or "compact" ? await _client.GetDatasetAsync("t") : null);
        _rows += 4;
        var some = s_columns.Where(_ => random.Next(3) > 0)
            .Select(c => $", {c.Values[Math.Min(width, c.Values.Length - 1)]} as {SqlText.Name(c.Name)}");
        var rows = $"select n as id, 'person' || n % 9 as who{string.Concat(some)} from range({first}, {_rows}) r(n)";
        // A name from before a rewrite would be rejected.
        var file = _folder[$"day{_rewrites}-{random.Next(5)}.{(step == "csv" ? "csv" : "parquet")}"];
        switch (step)
        {
            case "parquet" or "pyarrow":
                _duck.Write(rows, file);
                if (step == "pyarrow") await engines.RunAsync("pyarrow copy", "", file);
                await _client.UploadAsync("t", file);
                break;
            case "csv":
                var code = new[] { "80331", "80332", "01067" }[width];
                await File.WriteAllTextAsync(file, $"id,who,zip,logged\n{first},csv,{code},2026-12-01 10:00:0{width}\n");
                await _client.UploadAsync("t", file);
                break;
            case "append":
                await RunAsync("t", $"select * replace (id + {first * 1_000} as id) from t order by id limit 2", "append");
                break;
            case "replace":
                await RunAsync("t", "select * from t where id % 7 <> 0", "replace");
                _rewrites++;
                break;
            case "stream":
                await TradeStream.SendAsync(_app.Services,
                    [new(Encoding.UTF8.GetBytes($$"""{"id":{{first}},"symbol":"S","price":1,"time":"2026-01-31T12:00:00Z"}"""), "S")]);
                await Poll.UntilAsync(() => _client.GetDatasetAsync("t"), now => now.Rows > before!.Rows);
                break;
            case "compact":
                // Two files that are certain to be merged.
                foreach (var name in new[] { $"a{first}.csv", $"b{first}.csv" })
                    await _app.UploadAsync("t", name, Encoding.UTF8.GetBytes($"id,who\n{first},{name}\n"));
                var version = (await _client.CompleteUploadAsync("t")).Dataset!.Version;
                (await _app.Http.PostAsync("api/datasets/t/compact", null)).EnsureSuccessStatusCode().Dispose();
                await Poll.UntilAsync(
                    () => _client.GetDatasetHistoryAsync("t", 1), last => last[0].Version > version && last[0].Operation == "OPTIMIZE");
                break;
            default:
                using (var response = await _app.Http.PostAsJsonAsync(
                    "api/subjects/forget", new SubjectQuery([$"who=person{random.Next(9)}"])))
                    await _app.ResultAsync((await response.Content.ReadFromJsonAsync<SubjectStarted>(Responses.Json))!.Id);
                break;
        }
    }

    private async Task AssertEqualAsync(DeltaEngines engines, string dataset)
    {
        var id = await _app.SubmitAsync(Spec(dataset, "from t"));
        await _app.ResultAsync(id);
        await File.WriteAllBytesAsync(
            _folder["pipeline.parquet"], await _app.Http.GetByteArrayAsync($"api/jobs/{id}/result?format=parquet"));
        var columns = (await _client.GetDatasetAsync(dataset)).Columns!;
        var expected = Read("pipeline");
        Assert.NotEmpty(expected);
        foreach (var engine in DeltaEngines.Names)
        {
            await engines.RunAsync($"{engine} read", PathOf(dataset), _folder[$"{engine}.parquet"]);
            Assert.Equal(expected, Read(engine));
        }

        // Others see stored types, such as a UUID as a string.
        List<string> Read(string name) =>
        [
            .. _duck.Rows(
                $"select {string.Join(", ", columns.Select(c => $"{Value(name, c)}::{c.Type}::VARCHAR"))} "
                + $"from '{_folder[$"{name}.parquet"]}'")
                .Select(row => string.Join('|', row)).Order(StringComparer.Ordinal),
        ];

        // Polars has no maps.
        static string Value(string engine, DatasetColumn column) =>
            engine == "polars" && column.Type.StartsWith("MAP", StringComparison.Ordinal)
            ? $"map_from_entries({SqlText.Name(column.Name)})"
            : SqlText.Name(column.Name);
    }

    private Task RunAsync(string dataset, string query, string mode) => _app.RunAsync(Spec(dataset, query, new { dataset, mode }));

    private static string Spec(string dataset, string query, object? output = null) =>
        JsonSerializer.Serialize(new { kind = "batch", name = "job", tables = new { t = dataset }, query, output }, Responses.Json);

    private string PathOf(string dataset) => Path.Combine(_app.Root, "store", "datasets", dataset);
}
