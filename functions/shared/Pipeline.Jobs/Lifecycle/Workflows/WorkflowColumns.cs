using Pipeline.Sql;

namespace Pipeline.Jobs;

/// <summary>
/// Carries the columns of datasets through a workflow, so that a wrong name in a later step fails before the first one runs.
/// </summary>
internal sealed class WorkflowColumns(IStepBinder binder)
{
    private readonly Dictionary<string, IReadOnlyList<ColumnSchema>?> _written = [];

    /// <summary>The errors of the steps that have to run.</summary>
    public async Task<List<SpecFault>> CheckAsync(WorkflowGraph graph, Resumption? resumed, CancellationToken ct)
    {
        Nesting.EnsureStack();
        var (faults, ancestors) = (new List<SpecFault>(), StepOrder.Ancestors(graph.DependsOn));
        var toRun = graph.Jobs.Index().Where(job => resumed?.Completed.ContainsKey(job.Item.Step.Name) != true)
            .OrderBy(job => ancestors[job.Index].Count).Select(job => job.Item);
        var failed = new HashSet<string>();
        foreach (var job in graph.Spec.IsBackfill ? toRun.Take(1) : toRun)
        {
            var found = job.Nested is { } nested ? await CheckAsync(nested, resumed?.Nested.GetValueOrDefault(job.Step.Name), ct) : [];
            if (job.Nested is null)
            {
                var columns = job.IsFaulty ? null : await binder.BindAsync(job.Spec, _written, found, ct);
                foreach (var dataset in job.Use.OutputDatasets) _written[dataset] = columns;
            }

            // Its other values would repeat the errors.
            if (found.Count > 0 && failed.Add(job.Step.Group)) faults.AddRange(found.Select(job.Step.Place));
        }

        return faults;
    }
}
