using System.Text.Json.Serialization;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>What a task tells its orchestration: figures and names, never rows.</summary>
/// <param name="Tasks">How many tasks this is the report of: 1, or more in a sum.</param>
/// <param name="Rows">Rows in its output.</param>
/// <param name="Bytes">Bytes of its output.</param>
/// <param name="RowsRead">Rows read from datasets, before filters.</param>
/// <param name="BytesRead">Bytes read from storage.</param>
/// <param name="FetchMs">Milliseconds spent fetching input.</param>
/// <param name="QueryMs">Milliseconds spent in SQL.</param>
/// <param name="WriteMs">Milliseconds spent writing output.</param>
/// <param name="Error">Why it failed, where trying again cannot help; what can heal is thrown instead and tried again.</param>
/// <param name="Slowest">The slowest tasks of a sum, slowest first.</param>
/// <param name="RowsTaken">Rows read of what earlier tasks left.</param>
/// <param name="IsDivided">Whether the task did not fit into its memory, and was done in parts.</param>
/// <param name="BytesSpilled">The most that it had moved from memory to disk at once; in a sum, that of all tasks together.</param>
public sealed record TaskReport(
    int Tasks = 1,
    long Rows = 0,
    long Bytes = 0,
    long RowsRead = 0,
    long BytesRead = 0,
    long FetchMs = 0,
    long QueryMs = 0,
    long WriteMs = 0,
    JobError? Error = null,
    IReadOnlyList<TaskTiming>? Slowest = null,
    long RowsTaken = 0,
    bool IsDivided = false,
    long BytesSpilled = 0)
{
    // As many as a person wants to look at.
    private const int MostSlowest = 5;

    /// <summary>The sum of no reports.</summary>
    public static TaskReport None { get; } = new(Tasks: 0);

    /// <summary>Scored rows that lie outside the model's training range.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal long RowsOutsideRange { get; init; }

    /// <summary>What was guessed, skipped or changed in files that were read in place; null if nothing was.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>From a probe: how many bundles run the splits after the probes; 0 if each runs alone.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int Bundles { get; init; }

    /// <summary>Whether this attempt read files of tables, and copied none of them to its disk.</summary>
    internal bool IsInPlace { get; init; }

    /// <summary>How long the task took.</summary>
    internal long Milliseconds => FetchMs + QueryMs + WriteMs;

    /// <summary>The sum of two reports; the first error wins.</summary>
    public TaskReport Add(TaskReport other) => new(
        Tasks + other.Tasks,
        Rows + other.Rows,
        Bytes + other.Bytes,
        RowsRead + other.RowsRead,
        BytesRead + other.BytesRead,
        FetchMs + other.FetchMs,
        QueryMs + other.QueryMs,
        WriteMs + other.WriteMs,
        Error ?? other.Error,
        Slowest is null ? other.Slowest : other.Slowest is null ? Slowest : [.. Slowest.Concat(other.Slowest).OrderByDescending(t => t.Milliseconds).Take(MostSlowest)],
        RowsTaken + other.RowsTaken,
        IsDivided || other.IsDivided,
        BytesSpilled + other.BytesSpilled)
    {
        RowsOutsideRange = RowsOutsideRange + other.RowsOutsideRange,
        Bundles = Math.Max(Bundles, other.Bundles),
        Warnings = ReadWarnings.Join(Warnings, other.Warnings),
    };

    /// <summary>The report with the task's name and time, for sums to compare.</summary>
    public TaskReport Of(string task) => this with { Slowest = [new TaskTiming(task, Milliseconds, RowsRead + RowsTaken, BytesRead, Reason)] };

    /// <summary>The figures of a stage, of which this is the sum.</summary>
    internal StageFigures ToFigures() => new(RowsRead + RowsTaken, BytesRead, Rows, Bytes, Milliseconds, Slowest is [var slowest, ..] ? slowest.Milliseconds : 0, BytesSpilled);

    // Some tasks do nothing but write.
    private string? Reason =>
        IsDivided ? "exceeded its memory limit and ran in parts"
        : BytesSpilled > 0 ? $"exceeded its memory limit and spilled {ByteSize.Format(BytesSpilled)} to disk"
        : FetchMs > Milliseconds / 2 ? "spent most of its time fetching input"
        : WriteMs > Milliseconds / 2 && QueryMs > 0 ? "spent most of its time writing output"
        : null;
}
