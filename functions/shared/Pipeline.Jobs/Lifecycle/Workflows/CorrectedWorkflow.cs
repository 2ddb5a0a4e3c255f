using System.Text.Json;
using System.Text.Json.Nodes;

namespace Pipeline.Jobs;

/// <summary>Restarts a workflow with a corrected spec: for the same dates, and reusing only what the correction does not affect.</summary>
internal static class CorrectedWorkflow
{
    /// <summary>The corrected spec, with the earlier run's values for the parameters that have dates.</summary>
    /// <param name="earlier">The spec as it ran.</param>
    /// <param name="corrected">The spec as it was sent.</param>
    /// <param name="at">When the earlier run was submitted.</param>
    /// <exception cref="SpecException">They are not the same workflow.</exception>
    public static byte[] WithDatesOf(JobSpec earlier, JobSpec corrected, DateTimeOffset at)
    {
        if ((earlier.Kind, corrected.Kind) is not (WorkflowSpec.Kind, WorkflowSpec.Kind)
            || earlier.Document.TryGetProperty("backfill", out _))
            throw new SpecException(
                "", "Only a workflow with steps continues with a corrected spec. Submit the spec as a new job instead.");
        if (earlier.Name != corrected.Name)
            throw new SpecException("/name", $"The job ran the workflow '{earlier.Name}'. Give the spec that name, or the same prefix.");
        var (document, resolved) = (JsonObject.Create(corrected.Document)!, JsonObject.Create(corrected.At(at).Document)!);
        var before = JsonObject.Create(earlier.Document)!["parameters"] as JsonObject ?? [];
        foreach (var (name, value) in (document["parameters"] as JsonObject ?? []).ToList())
        {
            if (before[name] is { } date && !JsonNode.DeepEquals(value, resolved["parameters"]![name]))
                document["parameters"]![name] = date.DeepClone();
        }

        return JsonSerializer.SerializeToUtf8Bytes(document, StoredJson.Options);
    }

    /// <summary>Forgets the completed steps that have changed, and all that come after a step that runs.</summary>
    public static void ForgetAffected(Resumption resumed, WorkflowGraph earlier, WorkflowGraph corrected)
    {
        var before = earlier.Spec.Steps.ToDictionary(step => step.Name);
        var runs = corrected.Spec.Steps.Select(step => !resumed.Completed.ContainsKey(step.Name) || IsChanged(step)).ToList();
        var ancestors = StepOrder.Ancestors(corrected.DependsOn);
        foreach (var (index, step) in corrected.Spec.Steps.Index())
        {
            if (!IsChanged(step) && !ancestors[index].Any(other => runs[other])) continue;
            resumed.Completed.Remove(step.Name);
            resumed.Nested.Remove(step.Name);
        }

        bool IsChanged(WorkflowStep step) =>
            before.GetValueOrDefault(step.Name) is not { } old || old.IsCheck != step.IsCheck || old.Transaction != step.Transaction
            || !JsonElement.DeepEquals(old.Job, step.Job);
    }
}
