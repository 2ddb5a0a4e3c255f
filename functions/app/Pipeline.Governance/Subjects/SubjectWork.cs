using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Where a job about a person keeps what, while it runs and after.</summary>
internal static class SubjectWork
{
    /// <summary>What the names of files end with that have rows of the person.</summary>
    public const string RowsExtension = ".rows.jsonl";

    /// <summary>What a task has found.</summary>
    public static string Receipt(JobRun run, int place) => string.Create(CultureInfo.InvariantCulture, $"{run.Folder}{place:D6}.json");

    /// <summary>The rows that a task has copied, until all are together.</summary>
    public static string Rows(JobRun run, int place) => string.Create(CultureInfo.InvariantCulture, $"{run.Folder}{place:D6}{RowsExtension}");

    /// <summary>The report, among the job's results.</summary>
    public static string Report(string jobId) => $"{JobFiles.Result(jobId)}report.json";

    /// <summary>All that was found, among the job's results.</summary>
    public static string Archive(string jobId) => $"{JobFiles.Result(jobId)}export.zip";

    /// <summary>The report as a table, among the job's results.</summary>
    public static string Table(string jobId) => $"{JobFiles.Result(jobId)}00000.parquet";

    /// <summary>What is read for a copy.</summary>
    public static DataUse Use(string jobId, SubjectPlan plan) => new(DataFlow.OfJob(jobId), plan.Sources, [DataUse.Result(jobId)]);
}
