using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>A workflow's jobs, the data that each uses, and their dependencies. It is built from the spec alone.</summary>
/// <param name="Spec">The workflow.</param>
/// <param name="Jobs">The jobs of its steps.</param>
/// <param name="DependsOn">For each step, the indexes of those that it waits for.</param>
/// <param name="Faults">What is wrong with the spec.</param>
internal sealed record WorkflowGraph(WorkflowSpec Spec, IReadOnlyList<StepJob> Jobs, IReadOnlyList<int[]> DependsOn, List<SpecFault> Faults)
{
    /// <summary>All that the steps read and write.</summary>
    public DataUse Use(string by) =>
        new(by, [.. Used.SelectMany(use => use.Inputs).Distinct()], [.. Used.SelectMany(use => use.Outputs).Distinct()])
        {
            ViewSources =
                [.. Used.SelectMany(use => use.ViewSources).Except(Used.SelectMany(use => use.Subjects.Except(use.ViewSources)))],
            WrittenConnections = [.. Used.SelectMany(use => use.WrittenConnections).Distinct()],
            IsPrivate = Used.Any(use => use.IsPrivate),
        };

    /// <summary>Where the steps send rows outside the app. <see cref="Use"/> leaves those destinations out.</summary>
    public List<string> Destinations()
    {
        Nesting.EnsureStack();
        return [.. Jobs.SelectMany(job => job.Nested?.Destinations() ?? job.Use.LeavesBy).Distinct()];
    }

    // The runs of a backfill are alike, and each is admitted when it starts.
    private IEnumerable<DataUse> Used => (Spec.IsBackfill ? Jobs.Take(1) : Jobs).Select(job => job.Use);

    private int Size => Spec.IsBackfill ? Jobs.Count : Jobs.Sum(job => job.Nested?.Size ?? 1);

    /// <summary>Builds the graph, once for a spec.</summary>
    /// <exception cref="SpecException">The workflow is too large.</exception>
    public static WorkflowGraph Of(JobSpec spec, JobService jobs)
    {
        Nesting.EnsureStack();
        return spec.Once(_ =>
        {
            var faults = new List<SpecFault>();
            var workflow = WorkflowSpec.Read(spec, faults);
            List<StepJob> steps = [.. workflow.Steps.Select(step => new StepJob(step, jobs))];
            if (workflow.IsBackfill)
            {
                int[] Previous(int run) => run > 0 && workflow.ParallelSteps == 1 ? [run - 1] : [];
                return new WorkflowGraph(workflow, steps, [.. Enumerable.Range(0, steps.Count).Select(Previous)], faults);
            }
            var size = 0;
            if (steps.Find(step => (size += step.Nested?.Size ?? 1) > WorkflowSpec.MaxJobs) is { } last)
                throw WorkflowSpec.TooLarge(last.Step.Pointer);
            return new WorkflowGraph(workflow, steps, StepOrder.Of(workflow.Steps, [.. steps.Select(step => step.Use)], faults), faults);
        });
    }
}

/// <summary>The job of a step, parsed on first use.</summary>
internal sealed class StepJob(WorkflowStep step, JobService jobs)
{
    private JobSpec? _spec;
    private DataUse? _use;

    public WorkflowStep Step => step;

    /// <summary>Whether <see cref="Use"/> is a guess, because the spec has errors.</summary>
    public bool IsFaulty { get; private set; }

    /// <exception cref="SpecException">It is of no known kind.</exception>
    public JobSpec Spec => _spec ??= jobs.Read(JsonSerializer.SerializeToUtf8Bytes(step.Job, StoredJson.Options)).Spec;

    /// <summary>The graph, if the step is a workflow itself.</summary>
    public WorkflowGraph? Nested
    {
        get
        {
            try
            {
                return step.Kind == WorkflowSpec.Kind ? WorkflowGraph.Of(Spec, jobs) : null;
            }
            catch (SpecException e)
            {
                throw new SpecException([.. e.Faults.Select(step.Place)]);
            }
        }
    }

    /// <summary>What the job reads and writes.</summary>
    public DataUse Use => _use ??= Nested?.Use("") ?? ReadUse();

    private DataUse ReadUse()
    {
        try
        {
            return jobs.KindOf(Spec).Use(Spec, "");
        }
        catch (SpecException)
        {
            // Validation reports the errors. Steps that read this one's output should not be blamed for them.
            IsFaulty = true;
            var output = Field(step.Job, "output");
            var name = $"{Field(output, "dataset") ?? Field(output, "model") ?? output ?? Field(step.Job, "name")}";
            return new DataUse("", [], [step.Kind == "training" ? DataUse.Model(name) : DataUse.Dataset(name)]);
        }
    }

    private static JsonElement? Field(JsonElement? parent, string name) =>
        parent is { ValueKind: JsonValueKind.Object } fields && fields.TryGetProperty(name, out var value) ? value : null;
}
