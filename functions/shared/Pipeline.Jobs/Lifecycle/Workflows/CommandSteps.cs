using System.Text.Json;
using System.Text.Json.Nodes;

namespace Pipeline.Jobs;

/// <summary>Marks the spec of a step whose input files earlier steps may have yet to write.</summary>
internal sealed class PendingFiles;

/// <summary>Passes files between the command steps of a workflow.</summary>
internal static class CommandSteps
{
    public const string Kind = "command";

    private static readonly string[] s_outputs = ["artifacts", "requiredArtifacts", "stdout", "returnChanges", "inPlace"];

    /// <summary>Whether a step's job leaves files for later ones.</summary>
    public static bool WritesFiles(JsonElement job) =>
        job.TryGetProperty("kind", out var kind) && kind.ToString() == Kind && s_outputs.Any(field => IsSet(job, field));

    /// <summary>Returns a step's spec with the jobs whose files it reads, and the job whose tasks it may reuse.</summary>
    public static async Task<JsonObject> LinkAsync(
        StepAttempt attempt, WorkflowShape shape, IReadOnlyList<JsonElement> jobs, Resumption? resumed, JobSpecs specs,
        CancellationToken ct)
    {
        var step = shape.Steps[attempt.Step];
        var spec = JsonObject.Create(jobs[attempt.Step])!;
        if (step.Kind != Kind || IsSet(jobs[attempt.Step], "inPlace"))
            return spec;
        if (resumed?.CommandJobs?.GetValueOrDefault(step.Name) is { } earlier && await specs.FindAsync(earlier, ct) is not null)
            spec["from"] = earlier;
        var ancestors = StepOrder.Ancestors([.. shape.Steps.Select(other => other.DependsOn.ToArray())]);
        // A step has more ancestors than each of them has, so its files replace theirs.
        foreach (var index in ancestors[attempt.Step].Where(i => WritesFiles(jobs[i])).Order().OrderBy(i => ancestors[i].Count))
        {
            var id = shape.Steps[index].ReusedJob ?? await FindLastJobAsync(attempt.Run.JobId, shape.Steps[index], specs, ct);
            ((spec["filesFrom"] ??= new JsonArray()) as JsonArray)?.Add((JsonNode)id);
        }
        return spec;
    }

    private static bool IsSet(JsonElement job, string field) =>
        job.TryGetProperty(field, out var value) && value.ValueKind is not (JsonValueKind.False or JsonValueKind.Null);

    private static async Task<string> FindLastJobAsync(string workflow, StepShape step, JobSpecs specs, CancellationToken ct)
    {
        var attempt = step.Retries + 1;
        while (attempt > 1 && await specs.FindAsync(WorkflowFiles.JobIdOf(workflow, step.Name, attempt), ct) is null)
            attempt--;
        return WorkflowFiles.JobIdOf(workflow, step.Name, attempt);
    }
}
