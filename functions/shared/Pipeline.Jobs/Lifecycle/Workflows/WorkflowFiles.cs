using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>A step as the orchestration schedules it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Kind">The kind of its job, or <c>check</c>.</param>
/// <param name="DependsOn">The indexes of the steps that it waits for.</param>
/// <param name="Retries">How often it is run again after a failure.</param>
/// <param name="RetryDelay">The wait before that.</param>
/// <param name="ReusedJob">The job that completed it in an earlier workflow; null if it has to run.</param>
public sealed record StepShape(string Name, string Kind, IReadOnlyList<int> DependsOn, int Retries, TimeSpan RetryDelay, string? ReusedJob)
{
    /// <summary>Null unless it is a statement of a transaction.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal TransactionStep? Transaction { get; init; }
}

/// <summary>A workflow's graph. It is stored, so that the steps can be shown, cancelled and deleted.</summary>
/// <param name="Steps">The steps.</param>
/// <param name="ParallelSteps">The max number that run at once.</param>
internal sealed record WorkflowShape(IReadOnlyList<StepShape> Steps, int ParallelSteps)
{
    // An activity's output may have 48 KB.
    private const int MaxPageBytes = 32 * 1024;

    /// <summary>As many steps from an index on as an activity can return.</summary>
    public StepPage Page(int first)
    {
        var bytes = 0;
        var page = Steps.Skip(first).TakeWhile(step => (bytes += JsonSerializer.SerializeToUtf8Bytes(step).Length) <= MaxPageBytes);
        return new StepPage([.. page], Steps.Count, ParallelSteps);
    }
}

/// <summary>A part of a workflow's graph.</summary>
/// <param name="Steps">Consecutive steps.</param>
/// <param name="Total">The number of all steps.</param>
/// <param name="ParallelSteps">The max number that run at once.</param>
/// <param name="Error">Why there is no graph.</param>
public sealed record StepPage(IReadOnlyList<StepShape> Steps, int Total, int ParallelSteps, JobError? Error = null);

/// <summary>What a new workflow takes over from earlier ones.</summary>
/// <param name="Completed">The jobs of the steps that need not run again, by step name.</param>
/// <param name="Nested">The same for steps that are workflows and did not complete.</param>
internal sealed record Resumption(Dictionary<string, string> Completed, Dictionary<string, Resumption> Nested)
{
    /// <summary>The last jobs of command steps, whose unchanged tasks are reused if the step runs again; null if there are none.</summary>
    public Dictionary<string, string>? CommandJobs { get; set; }
}

/// <summary>The state of a step in the custom status, as two characters.</summary>
internal readonly record struct StepState(StepStatus Status, int Attempts)
{
    public static string Write(IEnumerable<StepState> steps) =>
        string.Concat(steps.SelectMany(step => new[] { (char)('A' + (int)step.Status), (char)('a' + step.Attempts) }));

    public static StepState Read(string? states, int index) =>
        states is null ? default : new((StepStatus)(states[2 * index] - 'A'), states[(2 * index) + 1] - 'a');
}

/// <summary>The names of a workflow's jobs and blobs.</summary>
internal static class WorkflowFiles
{
    public const string Separator = "--";

    /// <summary>The id of a step's job: <c>daily--train--2</c> for <c>train[2]</c>, and <c>--retry1</c> at the end for a retry.</summary>
    public static string JobIdOf(string workflow, string step, int attempt)
    {
        if (attempt == 1 && ReleasedTransactionStep.Parse(step) is { Mode: not TransactionMode.Outside } staged)
            return staged.JobIdOf(workflow);
        var name = step.Replace("[", Separator, StringComparison.Ordinal).TrimEnd(']');
        var id = $"{workflow}{Separator}{name}{(attempt > 1 ? $"{Separator}retry{attempt - 1}" : "")}";
        return id.Length <= JobId.MaxLength ? id : $"{id[..(JobId.MaxLength - 14)]}{Separator}{Fingerprint.Of(id)[..12]}";
    }

    /// <summary>The <see cref="WorkflowShape"/>.</summary>
    public static string Shape(string id) => $"{id}/steps.json";

    /// <summary>Up to version 1.6, marked the job of a transaction's statement that committed by itself.</summary>
    public static string Unstaged(string job) => $"{job}/unstaged.json";

    /// <summary>The <see cref="Resumption"/>, if there is one.</summary>
    public static string Resumed(string id) => $"{id}/resumed.json";

    /// <summary>The <see cref="JobError"/> of an attempt that was rejected before it became a job.</summary>
    public static string Rejection(string id, int step, int attempt) => $"{id}/rejected/{step}-{attempt}.json";

    public static Task WriteAsync<T>(IObjectStore store, string path, T value, CancellationToken cancellationToken) => store.WriteAsync(
        JobFiles.Container, path, new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(value, StoredJson.Options)),
        WriteCondition.None, cancellationToken);

    public static async Task<T?> FindAsync<T>(IObjectStore store, string path, CancellationToken cancellationToken)
        where T : class =>
        await store.FindJsonAsync<T>(JobFiles.Container, path, StoredJson.Options, cancellationToken) is var (value, _) ? value : null;
}
