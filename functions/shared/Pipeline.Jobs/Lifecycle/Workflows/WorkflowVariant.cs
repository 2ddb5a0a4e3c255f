using System.Text.Json;
using System.Text.Json.Nodes;

namespace Pipeline.Jobs;

/// <summary>
/// Applies a workflow's <c>outputPrefix</c> and <c>select</c>. The spec that is stored has neither, and says what really runs.
/// </summary>
internal static class WorkflowVariant
{
    /// <summary>The workflow that runs; null if it has neither field.</summary>
    /// <exception cref="SpecException">They cannot be applied.</exception>
    public static JsonObject? Of(JobSpec spec, JobService jobs)
    {
        if (spec.Kind != WorkflowSpec.Kind) return null;
        var (document, faults) = (JsonObject.Create(spec.Document)!, new List<SpecFault>());
        var reader = SpecReader.Open(spec.Document, faults);
        var (prefix, selectors) = (reader.Read(WorkflowSpec.Fields.OutputPrefix), reader.Read(WorkflowSpec.Fields.Select));
        if (!(document.Remove("outputPrefix") | document.Remove("select"))) return null;
        if (faults.Count > 0) throw new SpecException(faults);

        // Steps that are not selected count too: the selected ones read what an earlier run with the prefix has written.
        var original = Valid(GraphOf(document));
        if (prefix is not null) OutputPrefix.Apply(document, prefix);
        if (selectors.Count > 0) StepSelection.Apply(document, Valid(GraphOf(document)), selectors);
        foreach (var unused in GraphOf(document).Faults.Select(fault => fault.Pointer.Split('/'))
            .Where(path => path is ["", "parameters", _]))
            document["parameters"]!.AsObject().Remove(unused[2]);
        if (prefix is not null) OutputPrefix.Verify(original, GraphOf(document));
        return document;

        WorkflowGraph GraphOf(JsonObject workflow) => WorkflowGraph.Of(jobs.Read(JsonSerializer.SerializeToUtf8Bytes(workflow)).Spec, jobs);
    }

    private static WorkflowGraph Valid(WorkflowGraph graph) => graph.Faults.Count > 0 ? throw new SpecException(graph.Faults) : graph;
}
