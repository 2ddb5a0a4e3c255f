using System.Text;
using System.Text.Json;
using Npgsql;
using Pipeline.Client;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Interop.RoundTrips;

/// <summary>Saves tables as Pipeline, pandas, Polars and psql do. A writer is named by its program and format: <c>pandas csv</c>.</summary>
internal sealed class FileWriters(PipelineClient client, DeltaEngines engines, DuckDb duck)
{
    /// <summary>The part of a table that a writer saves without loss, so that all differences afterwards are the reader's.</summary>
    public static AwkwardTable Restrict(AwkwardTable table, string writer) => writer.Split(' ') switch
    {
        ["pipeline", _] => table,
        ["psql", _] => table.Restrict(column => column.PostgresType is not null, _ => true),
        // pandas writes null and the empty string alike, and in JSON it rounds numbers and times.
        ["pandas", "csv"] => table.Restrict(column => IsInDataFrames(column) && IsScalar(column), value => value.Length > 0),
        ["pandas", "jsonl"] => table.Restrict(column => column.Type is "VARCHAR" or "BOOLEAN" or "VARCHAR[]", _ => true),
        ["pandas", _] => table.Restrict(column => IsInDataFrames(column) && !column.IsNested, _ => true),
        ["polars", "csv"] => table.Restrict(column => IsInDataFrames(column) && IsScalar(column), _ => true),
        // In JSON, Polars writes null for what is not finite.
        ["polars", "jsonl"] => table.Restrict(
            column => IsInDataFrames(column) && column.Name is not ("bytes" or "picture" or "special"), _ => true),
        _ => table.Restrict(IsInDataFrames, _ => true),
    };

    /// <summary>Saves a table.</summary>
    public async Task WriteAsync(AwkwardTable table, string writer, string file)
    {
        switch (writer.Split(' '))
        {
            case ["pipeline", var format]:
                await ExportAsync(table, format, file);
                break;
            case ["psql", _]:
                await CopyAsync(table, file);
                break;
            default:
                duck.Write(table.Select(column => column.Type), $"{file}.source");
                await engines.RunAsync($"convert {writer}", $"{file}.source", file);
                break;
        }
    }

    // The data frames are read from Parquet.
    private static bool IsInDataFrames(AwkwardColumn column) =>
        column.Name is not ("huge" or "endless day" or "endless at" or "span" or "uuid" or "doc" or "counts");

    private static bool IsScalar(AwkwardColumn column) => !column.IsNested && column.Type != "BLOB";

    private static async Task CopyAsync(AwkwardTable table, string file)
    {
        var server = Environment.GetEnvironmentVariable("PIPELINE_TEST_POSTGRES");
        Requires.That(server is not null, "This test needs a PostgreSQL server in PIPELINE_TEST_POSTGRES.");
        var at = new NpgsqlConnectionStringBuilder(server);
        var address = $"postgresql://{at.Username}:{at.Password}@{at.Host}:{at.Port}/{at.Database}?client_encoding=UTF8";
        var copy = $"COPY ({table.Select(column => column.PostgresType!)}) TO STDOUT (FORMAT csv, HEADER)";
        string[] arguments = [address, "--quiet", "--command", "SET timezone = 'Asia/Kolkata'", "--command", copy, "--output", file];
        (await ClientPrograms.RunAsync("psql", ["--set", "ON_ERROR_STOP=1", .. arguments])).Expect(0);
    }

    private async Task ExportAsync(AwkwardTable table, string format, string file)
    {
        await using var content = File.Create(file);
        var query = Encoding.UTF8.GetBytes(JsonSerializer.Serialize(new { query = table.Select(column => column.Type) }));
        var forExcel = format == "excel.csv";
        var type = forExcel ? ResultFormat.Csv : Enum.Parse<ResultFormat>(format, ignoreCase: true);
        Assert.Null(await client.SaveQueryAsync(query, type, content, forExcel));
    }
}
