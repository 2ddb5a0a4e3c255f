using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Pipeline.Client;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Interop.RoundTrips;

/// <summary>
/// A value is stored as it was written. A random table goes out through each format, as Pipeline, pandas, Polars and psql write it, and
/// comes back by each way in. In a new table each value is equal, or the report names its column, or the file is refused with the option
/// that settles it. With declared types, each value is equal.
/// </summary>
public sealed class RoundTripTests(ITestOutputHelper output) : IAsyncLifetime
{
    private static readonly string[] s_writers =
    [
        "pipeline csv", "pipeline excel.csv", "pipeline jsonl", "pipeline xlsx", "pipeline arrow", "pipeline parquet", "psql csv",
        "pandas csv", "pandas jsonl", "pandas arrow", "pandas parquet", "polars csv", "polars jsonl", "polars arrow", "polars parquet",
    ];

    private readonly TemporaryFolder _folder = new();
    private readonly DuckDb _duck = new();
    private readonly List<string> _failures = [];
    private RunningApp _app = null!;
    private PipelineClient _client = null!;
    private int _tables;
    private int _refusals;
    private int _columns;
    private int _reportedColumns;

    private enum WayIn
    {
        Upload,
        ImportJob,
        InPlace,
        QueryOfFile,
    }

    public async ValueTask InitializeAsync()
    {
        var settings = new Dictionary<string, string?> { ["PipelineConnections:lake:directory"] = _folder.Path };
        _app = await RunningApp.StartAsync(settings: settings);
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
    public async Task Table_ThroughEachFormatAndWayIn_IsEqualOrReported()
    {
        using var engines = await DeltaEngines.StartAsync();
        var writers = new FileWriters(_client, engines, _duck);
        var random = new Random(Seeds.Next(output));
        for (var round = 0; round < TestTier.Count(gate: 1, inLongRun: 6); round++)
        {
            foreach (var writer in s_writers)
            {
                var table = FileWriters.Restrict(AwkwardTable.Draw(random), writer);
                var file = _folder[$"{round}-{writer.Replace(' ', '.')}"];
                await writers.WriteAsync(table, writer, file);
                _duck.Run($"CREATE OR REPLACE TABLE written AS {table.Select(column => column.Type)}");
                // The command line takes a second to start, so each round gives it another file.
                var ways = WaysIn(file).Where(way => way != WayIn.QueryOfFile || writer == s_writers[2 * round]).ToList();
                // The gate takes one of the ways for each file, and all of them for the first.
                if (!TestTier.IsLong && writer != s_writers[0]) ways = [ways[Array.IndexOf(s_writers, writer) % ways.Count]];
                foreach (var way in ways)
                {
                    await CheckAsync(table, file, way, isDeclared: false);
                    if (way != WayIn.QueryOfFile) await CheckAsync(table, file, way, isDeclared: true);
                }
            }
        }

        output.WriteLine($"{_tables} tables, {_refusals} refused; {_reportedColumns} of {_columns} columns differ and are reported");
        Assert.True(_failures.Count == 0, string.Join('\n', _failures));
        // Refusing all files or naming all columns would keep the promise, too.
        Assert.InRange(_refusals, 0, _tables / 5);
        Assert.InRange(_reportedColumns, 1, _columns / 10);
    }

    private static WayIn[] WaysIn(string file) => Path.GetExtension(file) switch
    {
        ".csv" => [WayIn.Upload, WayIn.ImportJob, WayIn.InPlace, WayIn.QueryOfFile],
        ".parquet" => [WayIn.Upload, WayIn.InPlace, WayIn.QueryOfFile],
        _ => [WayIn.Upload, WayIn.ImportJob, WayIn.QueryOfFile],
    };

    private async Task CheckAsync(AwkwardTable table, string file, WayIn way, bool isDeclared)
    {
        var name = $"t{_tables++}";
        var label = $"{Path.GetFileName(file)} by {way} into a {(isDeclared ? "declared" : "new")} table";
        // A query's options cannot name nested types.
        if (isDeclared && way == WayIn.InPlace) table = table.Restrict(column => !column.IsNested, _ => true);
        if (isDeclared) await _app.ExecuteAsync(Query($"CREATE TABLE {name} ({table.Definitions})"));
        var options = isDeclared ? KeepingAll(file) : TextOptions.None;
        string report;
        try
        {
            report = await LoadAsAdvisedAsync(table, file, name, way, isDeclared, options);
        }
        catch (PipelineException e)
        {
            _failures.Add($"{label}: {e.Message}");
            return;
        }

        var types = await DownloadAsync(name);
        if (_duck.Value("SELECT (SELECT list(id ORDER BY id) FROM written) = (SELECT list(id ORDER BY id) FROM stored)") is not true)
            _failures.Add($"{label}: the rows differ. {report}");
        foreach (var column in table.Columns)
        {
            _columns++;
            if (Difference(column, types[column.Name], file, isDeclared) is not { } difference) continue;
            if (!isDeclared && report.Contains($"'{column.Name}'", StringComparison.Ordinal)) _reportedColumns++;
            else _failures.Add($"{label}: '{column.Name}' {difference}");
        }
    }

    // A refusal must spell the option as this way in takes it.
    // A refusal names the option that loads the file. A last row without a key may repeat a number as large as the sum of all others.
    private async Task<string> LoadAsAdvisedAsync(
        AwkwardTable table, string file, string name, WayIn way, bool isDeclared, TextOptions options)
    {
        while (true)
        {
            try
            {
                return await LoadAsync(table, file, name, way, isDeclared, options);
            }
            catch (PipelineException e) when (options.Decimal is null && e.Message.Contains(DecimalOption(way), StringComparison.Ordinal))
            {
                options = options with { Decimal = DecimalMark.Point };
            }
            catch (PipelineException e) when (!options.Keep.HasFlag(KeepOptions.Totals)
                && e.Message.Contains("Its last row has no date or key", StringComparison.Ordinal))
            {
                options = options with { Keep = options.Keep | KeepOptions.Totals };
            }

            _refusals++;
        }
    }

    private static string DecimalOption(WayIn way) => way == WayIn.InPlace ? "?decimal=point" : "--decimal point";

    // An export to CSV has added apostrophes, which the reader is to remove.
    private static TextOptions KeepingAll(string file) => new(DecimalMark.Point)
    {
        Keep = file.EndsWith("excel.csv", StringComparison.Ordinal) || file.EndsWith("pipeline.csv", StringComparison.Ordinal)
            ? KeepOptions.Spaces : KeepOptions.All,
    };

    private async Task<string> LoadAsync(AwkwardTable table, string file, string name, WayIn way, bool isDeclared, TextOptions options)
    {
        switch (way)
        {
            case WayIn.Upload:
                return string.Join(' ', (await _client.UploadAsync(name, file, options)).Upload!.Warnings);
            case WayIn.ImportJob:
                return await ImportAsync(file, new DatasetUpload(name, options));
            case WayIn.InPlace:
                return await CopyInPlaceAsync(table, file, name, isDeclared, options);
            default:
                return await QueryFileAsync(file, name, options);
        }
    }

    private async Task<string> CopyInPlaceAsync(AwkwardTable table, string file, string name, bool isDeclared, TextOptions options)
    {
        var source = $"lake:{Path.GetFileName(file)}";
        var types = string.Join(',', table.Columns.Select(column => $"{column.Name}={column.Type}"));
        string?[] given =
        [
            options.Decimal is null ? null : "decimal=point", options.Keep == default ? null : $"keep={options.Keep}".Replace(" ", ""),
            isDeclared ? $"types={types}" : null,
        ];
        if (file.EndsWith(".csv", StringComparison.Ordinal)) source = $"{source}?{string.Join('&', given.OfType<string>())}".TrimEnd('?');
        var names = string.Join(", ", table.Columns.Select(column => $"\"{column.Name}\""));
        var query = isDeclared ? $"INSERT INTO {name} SELECT id, {names} FROM source" : $"CREATE TABLE {name} AS FROM source";
        var spec = JsonSerializer.SerializeToUtf8Bytes(new { kind = "batch", name, tables = new { source }, query });
        return await WarningsAsync(await _client.SubmitAsync(spec));
    }

    // A file that comes in parts is converted by a job, however small it is.
    private async Task<string> ImportAsync(string file, DatasetUpload upload)
    {
        var bytes = await File.ReadAllBytesAsync(file);
        var checksum = Convert.ToHexStringLower(SHA256.HashData(bytes));
        using var content = new ByteArrayContent(bytes);
        await _client.UploadPartAsync(upload.Dataset, checksum, 0, content);
        await _client.UploadFileAsync(upload, Path.GetFileName(file), null, checksum);
        return await WarningsAsync((await _client.CompleteUploadAsync(upload, default)).Job!);
    }

    private async Task<string> QueryFileAsync(string file, string name, TextOptions options)
    {
        string[] arguments =
        [
            "query", $"CREATE TABLE {name} AS FROM '{Path.GetFileName(file)}'", "--url", _app.Http.BaseAddress!.AbsoluteUri,
            "--key", _app.Http.DefaultRequestHeaders.GetValues("x-functions-key").Single(),
            .. options.Decimal is null ? [] : (string[])["--decimal", "point"],
            .. options.Keep.HasFlag(KeepOptions.Totals) ? (string[])["--keep", "totals"] : [],
        ];
        var outcome = await PipelineCommand.RunAsync(_folder.Path, arguments);
        return outcome.ExitCode == 0 ? outcome.Error : throw new PipelineException(outcome.Error);
    }

    private async Task<string> WarningsAsync(JobAccepted accepted)
    {
        var job = await _app.EndAsync(accepted.Id);
        return job.Error is { } error ? throw new PipelineException(error.Message) : string.Join(' ', job.Output!.Warnings ?? []);
    }

    // Copies a dataset to the table "stored", with its types.
    private async Task<Dictionary<string, string>> DownloadAsync(string name)
    {
        var file = _folder["stored.download"];
        await using (var content = File.Create(file))
            Assert.Null(await _client.SaveQueryAsync(Encoding.UTF8.GetBytes(Query($"FROM {name}")), ResultFormat.Parquet, content));
        var columns = (await _client.GetDatasetAsync(name)).Columns!;
        var values = columns.Select(column => $"CAST(\"{column.Name}\" AS {column.Type}) AS \"{column.Name}\"");
        _duck.Run($"CREATE OR REPLACE TABLE stored AS SELECT {string.Join(", ", values)} FROM read_parquet('{file}')");
        return columns.ToDictionary(column => column.Name, column => (string)_duck.Value($"SELECT typeof(NULL::{column.Type})")!);
    }

    private string? Difference(AwkwardColumn column, string type, string file, bool isDeclared)
    {
        if (isDeclared && type != column.Type) return $"is {type}";
        var isEqual = type == column.Type ? "v IS NOT DISTINCT FROM w" : $"{AsWritten(column, type, file)} IS NOT DISTINCT FROM w";
        var pairs = $"SELECT written.\"{column.Name}\" AS w, stored.\"{column.Name}\" AS v FROM written JOIN stored USING (id)";
        var differing = _duck.Rows($"SELECT w::VARCHAR, v::VARCHAR FROM ({pairs}) WHERE NOT ({isEqual} OR (w IS NULL AND v IS NULL))");
        return differing is [var first, ..] ? $"has the {type} <{first[1] ?? "null"}> for <{first[0] ?? "null"}>" : null;
    }

    // SQL for the written value, given the stored value v of another type.
    private static string AsWritten(AwkwardColumn column, string type, string file)
    {
        if (column.Type == "VARCHAR")
        {
            // CSV has no types, so that a plain number is one. Other formats say that it is a string.
            var isNumber = file.EndsWith(".csv", StringComparison.Ordinal) && type is "BIGINT" or "DOUBLE";
            const string SameNumber = @"regexp_full_match(w, '-?(0|[1-9]\d*)(\.\d+)?(E\d+)?') AND w::DOUBLE = v";
            return isNumber ? $"CASE WHEN {SameNumber} THEN w END" : "v::VARCHAR";
        }

        if (type == "VARCHAR") return column.FromString;
        // In JSON Lines, objects become structs, whose missing fields are null.
        if (column.Type == "JSON") return "json_merge_patch('{}', to_json(v))";
        if (column.IsNested && column.Name != "ids" && file.EndsWith(".jsonl", StringComparison.Ordinal))
            return $"list_transform([to_json(v)::VARCHAR], lambda v: {column.FromString})[1]";
        // A DOUBLE stands for the number that it is printed as.
        return type == "DOUBLE" && column.Type != "FLOAT" ? $"TRY_CAST(v::VARCHAR AS {column.Type})" : $"TRY_CAST(v AS {column.Type})";
    }

    private static string Query(string sql) => JsonSerializer.Serialize(new { query = sql });
}
