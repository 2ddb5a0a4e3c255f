using System.Text.Json;
using Pipeline.Jobs;

namespace Pipeline.Tests.Batch;

/// <summary>Runs one query over the table <c>t</c>.</summary>
internal static class BedQueries
{
    public static string Spec(string table, string query, string more = "") =>
        $$"""
        { "kind": "batch", "name": "test", "tables": { "t": {{JsonSerializer.Serialize(table)}} },
          "query": {{JsonSerializer.Serialize(query)}} {{more}} }
        """;

    /// <summary>The rows of a job, each with its values joined by '|'.</summary>
    public static async Task<List<string>> RowsAsync(this BatchBed bed, string spec)
    {
        var (_, outcome) = await bed.RunAsync(spec, $"job{Guid.NewGuid():N}");
        var files = string.Join(", ", outcome.Files.Select(file => $"'{bed.Folder[JobFiles.Results, file]}'"));
        return [.. bed.Duck.Rows($"SELECT coalesce(CAST(COLUMNS(*) AS VARCHAR), 'null') FROM read_parquet([{files}])").Select(
            row => string.Join('|', row))];
    }

    /// <summary>The error of a job's final task; null if it succeeds.</summary>
    public static async Task<string?> ErrorAsync(this BatchBed bed, string spec)
    {
        var (run, _) = await bed.RunStagesAsync(spec, $"job{Guid.NewGuid():N}");
        return (await bed.Activities.RunFinalTask(run, default)).Report.Error?.Message;
    }

    /// <summary>The one reason for which a spec is rejected.</summary>
    public static async Task<SpecFault> FaultAsync(this BatchBed bed, string spec) =>
        Assert.Single((await Assert.ThrowsAsync<SpecException>(() => bed.CheckAsync(spec))).Faults);
}
