using Pipeline.Jobs;

namespace Pipeline.Batch;

/// <summary>Where a run of a batch job keeps what.</summary>
internal static class BatchFiles
{
    /// <summary>The number of the first data file of a small write. Those of tasks are lower.</summary>
    public const long FirstOfSmallWrite = 900_000_000_000_000;

    /// <summary>The state that a task leaves, in the container of jobs.</summary>
    public static string State(BatchTaskRef task) => $"{JobFiles.Work(task.JobId, task.Run)}{task.Stage}/{task.Level}-{task.Index:D5}.parquet";

    /// <summary>The folder of a run's shuffle objects, in the container of jobs.</summary>
    public static string Shuffles(JobRun run) => $"{JobFiles.Work(run.JobId, run.Run)}shuffle/";

    /// <summary>The shuffle object of a task, in the container of jobs.</summary>
    public static string Shuffle(BatchTaskRef task) =>
        $"{Shuffles(task.JobRun)}{task.Stage}-{(task.IsRelay ? "relay-" : "")}{task.Index:D5}";

    /// <summary>Names the files that a task has written to a dataset, in the container of jobs.</summary>
    public static string Added(BatchTaskRef task) => $"{JobFiles.Work(task.JobId, task.Run)}{task.Stage}/{task.Index:D5}.json";

    /// <summary>The folder of a run's result, in the container of results.</summary>
    public static string Parts(JobRun run) => $"{JobFiles.Result(run.JobId)}{run.Run}/";

    /// <summary>A part of the result, in the container of results.</summary>
    public static string Part(JobRun run, int index) => $"{Parts(run)}part-{index:D5}.parquet";

    /// <summary>A file that a job writes to a dataset (see <see cref="Storage.DatasetFolders.IsTableFile"/>).</summary>
    public static string Published(BatchOutputSpec output, JobRun run, long index, string folder = "") =>
        $"{output.Dataset}/{folder}{Name(run, index)}";

    /// <summary>The name of such a file, without its folders.</summary>
    public static string Name(JobRun run, long index) => $"{run.JobId}~{run.Run}-{index:D5}.parquet";

    /// <summary>Whether a job wrote a dataset's file, also under the names that jobs gave before datasets had logs.</summary>
    public static bool IsOf(string? jobId, string path) => jobId is not null && path[(path.LastIndexOf('/') + 1)..] is var name
        && (name.StartsWith($"{jobId}~", StringComparison.Ordinal) || name.StartsWith($"{jobId}.", StringComparison.Ordinal));

    /// <summary>Whether an attempt at a small write of a run has written a dataset's file.</summary>
    public static bool IsOfSmallWrite(JobRun run, string path)
    {
        const int DigitsOfIndex = 9;
        var first = Name(run, FirstOfSmallWrite);
        var name = path[(path.LastIndexOf('/') + 1)..];
        return name.Length == first.Length
            && name.StartsWith(first[..^(DigitsOfIndex + Storage.DatasetFolders.Extension.Length)], StringComparison.Ordinal);
    }

    /// <summary>Names the files that a task has rewritten, in the container of jobs.</summary>
    public static string Rewritten(JobRun run, int task) => $"{JobFiles.Work(run.JobId, run.Run)}rewrite/{task:D5}.json";

    /// <summary>The result of a statement, in the container of results.</summary>
    public static string Summary(JobRun run) => JobFiles.Summary(run.JobId, run.Run);
}
