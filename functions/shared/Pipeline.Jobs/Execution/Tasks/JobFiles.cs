using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Where a job keeps what: the names of its blobs.</summary>
internal static class JobFiles
{
    /// <summary>The container of specs and of jobs' own working state.</summary>
    public const string Container = "jobs";

    /// <summary>The container of results, a folder a job.</summary>
    public const string Results = "results";

    /// <summary>The folder, in <see cref="Container"/>, where version 1.3 stored claims on slots. No job can have this id.</summary>
    internal const string Slots = "_slots";

    /// <summary>The folder, in <see cref="Container"/>, of the local files that users have sent for command jobs.</summary>
    internal const string Snapshots = "_snapshots";

    /// <summary>The extension of the blobs that carry a program's standard streams.</summary>
    internal const string StreamExtension = ".stdio";

    // What people put into the container of jobs, and the answers to them.
    private static readonly string[] s_noJobs =
        ["inbox", "receipts", "subscriptions", "uploads", ExportRecord.Folder, LastExport.Folder, Slots, Snapshots];

    /// <summary>Whether a folder of <see cref="Container"/> is a job's.</summary>
    internal static bool IsJob(string folder) => !s_noJobs.Contains(folder);

    /// <summary>The spec as it was sent, in <see cref="Container"/>.</summary>
    public static string Spec(string jobId) => $"{jobId}/spec.json";

    /// <summary>A mark, in <see cref="Container"/>, that the job was cancelled: tasks that see it stop.</summary>
    public static string Cancelled(string jobId) => $"{jobId}/cancelled";

    /// <summary>Where, in <see cref="Container"/>, the job's own data may be processed.</summary>
    internal static string Policy(string jobId) => $"{jobId}/{DataUse.PolicyFile}";

    /// <summary>Why the job failed, in <see cref="Container"/>, where that may quote data with a policy.</summary>
    internal static string Error(string jobId) => $"{jobId}/error.txt";

    /// <summary>The columns of a wide result, in <see cref="Container"/>: see <see cref="ResultSchemas"/>.</summary>
    internal static string Columns(string jobId) => $"{jobId}/columns.json";

    /// <summary>The folder, in <see cref="Container"/>, of the job's log.</summary>
    internal static string Log(string jobId) => $"{jobId}/log/";

    /// <summary>The W3C <c>traceparent</c> of the job's tasks, in <see cref="Container"/>; only where traces are exported.</summary>
    internal static string Trace(string jobId) => $"{jobId}/traceparent";

    /// <summary>Names the job's last run, in <see cref="Container"/>: see <see cref="Jobs.LastRun"/>.</summary>
    public static string LastRun(string jobId) => $"{jobId}/last-run";

    /// <summary>The folder, in <see cref="Container"/>, of what one run of a job keeps between its stages. A job that is restarted
    /// runs anew in another folder, so that it cannot mistake old files for its own.</summary>
    public static string Work(string jobId, string run) => $"{jobId}/{run}/";

    /// <summary>The folder of a job's result, in <see cref="Results"/>.</summary>
    public static string Result(string jobId) => $"{jobId}/";

    /// <summary>The result of a statement, in <see cref="Results"/>. It is written after the commit.</summary>
    internal static string Summary(string jobId, string run) => $"{Result(jobId)}{run}/summary.parquet";

    /// <summary>The folders, each with its container, of all that a job has.</summary>
    public static IEnumerable<(string Container, string Folder)> Folders(string jobId) => [(Container, $"{jobId}/"), (Results, Result(jobId))];
}
