using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Workflows: validates and explains the jobs of their steps, some of whose inputs do not exist yet.</summary>
/// <param name="service">Resolved late, because it is built from all kinds, including this one.</param>
/// <param name="policy">Admits each step as it would a job.</param>
/// <param name="datasets">Finds datasets.</param>
/// <param name="store">Finds models.</param>
/// <param name="binder">Checks the columns of later steps; null for none.</param>
internal sealed class WorkflowJobKind(
    Lazy<JobService> service, IDataPolicy policy, DatasetListing datasets, IObjectStore store, IStepBinder? binder = null) : IJobKind
{
    // Among what earlier steps will write, it stands for schemas and for all that a CASCADE drops. No dataset has this name.
    private const string Catalog = "datasets/*";

    public string Kind => WorkflowSpec.Kind;

    public string Orchestrator => WorkflowOrchestrator.Name;

    public SpecTable Fields => WorkflowSpec.Fields.Table;

    /// <summary>
    /// For policies, the workflow itself only reads: its files mention all of the data, but each step writes its own output from its own
    /// inputs. Otherwise one governed input would bind the outputs of unrelated steps.
    /// </summary>
    public DataUse Use(JobSpec spec, string by)
    {
        var graph = WorkflowGraph.Of(spec, service.Value);
        var all = graph.Use(by);
        return graph.Faults.Count > 0 || graph.Jobs.Any(job => job.IsFaulty)
            ? throw new SpecException(graph.Faults.Count > 0 ? graph.Faults : [new SpecFault("/steps", "A step is not valid.")])
            : all with { Inputs = [.. all.Inputs.Union(all.Outputs)], Outputs = [], IsMetadataOnly = true };
    }

    public async Task ValidateAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        var graph = WorkflowGraph.Of(spec, service.Value);
        var faults = await ValidateAsync(graph, spec.Name, spec.Find<Resumption>(), [], cancellationToken);
        if (faults.Count == 0 && binder is not null)
            faults = await new WorkflowColumns(binder).CheckAsync(graph, spec.Find<Resumption>(), cancellationToken);
        if (faults.Count > 0)
            throw new SpecException(faults);
    }

    public async Task<JobPlan> PlanAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        await ValidateAsync(spec, cancellationToken);
        var graph = WorkflowGraph.Of(spec, service.Value);
        var stages = graph.Jobs.Index().GroupBy(job => job.Item.Step.Group).Select(group => new PlanStage(
            group.Key, [.. group.SelectMany(job => graph.DependsOn[job.Index]).Select(i => graph.Jobs[i].Step.Group).Except([group.Key])],
            group.Count(), 0, 0, 0, [.. Describe([.. group.Select(job => job.Item)], graph.Spec.IsBackfill)])).ToList();
        var summary = $"{stages.Count:N0} {(stages.Count == 1 ? "step" : "steps")}, {graph.Jobs.Count:N0} "
            + $"{(graph.Jobs.Count == 1 ? "job" : "jobs")}; up to {graph.Spec.ParallelSteps} at once.";
        return new JobPlan(Kind, spec.Name, summary, stages, [], []);
    }

    private static IEnumerable<string> Describe(List<StepJob> jobs, bool isBackfill)
    {
        var step = jobs[0].Step;
        yield return step.Kind + (step.Retries > 0 ? $", retries: {step.Retries}" : "");
        if (isBackfill)
            yield break;
        var (reads, writes) = (jobs.SelectMany(job => job.Use.Inputs), jobs.SelectMany(job => job.Use.Outputs));
        foreach (var (verb, subjects) in new[] { ("reads", reads), ("writes", writes) })
        {
            if (subjects.Distinct().ToList() is { Count: > 0 } all)
                yield return $"{verb} {string.Join(", ", all.Take(8))}{(all.Count > 8 ? $" and {all.Count - 8:N0} more" : "")}";
        }
    }

    private async Task<List<SpecFault>> ValidateAsync(
        WorkflowGraph graph, string name, Resumption? resumed, HashSet<string> outer, CancellationToken cancellationToken)
    {
        Nesting.EnsureStack();
        var faults = graph.Faults.ToList();
        var ancestors = StepOrder.Ancestors(graph.DependsOn);
        var (skipped, admitted) = (new HashSet<string>(StringComparer.Ordinal), new HashSet<string>(StringComparer.Ordinal));
        var toRun = graph.Jobs.Index().Where(job => resumed?.Completed.ContainsKey(job.Item.Step.Name) != true).ToDictionary();
        var outputs = graph.Use("").Outputs;
        var changesCatalog = graph.Jobs.Select(job => StatementsOf(job)
            .Any(statement => statement is SchemaStatement or CatalogStatement { Behavior: DropBehavior.Cascade })).ToList();
        // Later runs of a backfill see what earlier ones have written.
        foreach (var (index, job) in graph.Spec.IsBackfill ? toRun.Take(1) : toRun)
        {
            var (step, use) = (job.Step, job.Use);
            if (skipped.Contains(step.Group) || graph.Faults.Exists(fault => IsInJob(fault, step)))
                continue;
            if (job.Nested is null && !job.IsFaulty
                && admitted.Add($"{step.Group}|{string.Join('|', [.. use.Inputs, "", .. use.Outputs])}"))
            {
                var named = use with { By = $"step {step.Name} of workflow {name}", Action = "VALIDATE", IsMetadataOnly = true };
                await policy.EnsureAsync(named, cancellationToken);
            }
            // Where a spec has errors, the order is not known.
            var earlier = graph.Spec.IsBackfill ? []
                : toRun.Keys.Where(i => job.IsFaulty || graph.Faults.Count > 0 ? i != index : ancestors[index].Contains(i));
            HashSet<string> pending = [.. outer, .. earlier.SelectMany(i => graph.Jobs[i].Use.Outputs)];
            if (earlier.Any(i => changesCatalog[i])) pending.Add(Catalog);
            if (step.Kind == CommandSteps.Kind && !job.IsFaulty
                && ancestors[index].Any(i => CommandSteps.WritesFiles(graph.Jobs[i].Step.Job)))
                job.Spec.Keep(new PendingFiles());
            var found = job.Nested is { } nested
                ? await ValidateAsync(nested, name, resumed?.Nested.GetValueOrDefault(step.Name), pending, cancellationToken)
                : await ValidateAsync(job, pending, outputs, cancellationToken);
            if (found.Count > 0)
                skipped.Add(step.Group); // Its other values would repeat the errors.
            faults.AddRange(found.Select(step.Place));
        }
        return faults;
    }

    private static IEnumerable<WriteStatement?> StatementsOf(StepJob job) =>
        JobNode.AllIn(JsonObject.Create(job.Step.Job)!).Select(node => node.Statement);

    // The job's spec is incomplete after such an error, such as an unknown parameter.
    private static bool IsInJob(SpecFault fault, WorkflowStep step) =>
        fault.Pointer.StartsWith($"{step.Pointer}/", StringComparison.Ordinal)
        && fault.Pointer[(step.Pointer.Length + 1)..].Split('/')[0] is not ("after" or "retries" or "retryDelay" or "id");

    // What earlier steps will write cannot be checked now. The job is validated in full when it starts.
    private async Task<List<SpecFault>> ValidateAsync(
        StepJob job, HashSet<string> pending, IReadOnlyList<string> outputs, CancellationToken cancellationToken)
    {
        var faults = new List<SpecFault>();
        DatasetCatalog.ExpectedMissing.Value = [.. pending.Where(subject => !IsModel(subject)).Select(NameOf)];
        try
        {
            var kind = service.Value.KindOf(job.Spec);
            // Such a step was not admitted, so it gets only the errors that need no table.
            if (job.IsFaulty && await service.Value.Access.GrantsApplyAsync(cancellationToken))
                kind.Use(job.Spec, "");
            await kind.ValidateAsync(job.Spec, cancellationToken);
        }
        catch (SpecException e) when (e.Type != ProblemTypes.Forbidden)
        {
            faults.AddRange(e.Faults);
        }
        var unknown = job.IsFaulty ? [.. pending] : job.Use.Inputs.Union(job.Use.Outputs).Where(pending.Contains).ToList();
        if (faults.Count == 0)
            return faults;

        // A dataset that exists may get other columns before the step runs.
        var changed = StatementsOf(job).Any(statement => statement is InsertStatement) ? unknown : job.Use.Inputs.Intersect(unknown);
        var isStale = pending.Contains(Catalog) || await changed.ToAsyncEnumerable()
            .AnyAsync(async (subject, token) => await ExistsAsync(subject, token), cancellationToken);
        var excused = unknown.Select(subject => PointerOf(job.Step.Job, NameOf(subject), "")).ToHashSet();
        faults.RemoveAll(fault => !fault.IsStructural && !fault.Detail.Contains("Invalid SQL", StringComparison.Ordinal)
            && (isStale || excused.Contains(fault.Pointer) || unknown.Exists(subject => IsAbout(fault, NameOf(subject)))));
        // A kind may stop at the first input that is missing.
        foreach (var input in job.Use.Inputs.Except(pending).Except(job.Use.Outputs))
        {
            if (PointerOf(job.Step.Job, NameOf(input), "") is not { } pointer || await ExistsAsync(input, cancellationToken))
                continue;
            var others = pending.Union(outputs).Except([input, .. job.Use.Outputs]).Where(subject => IsModel(subject) == IsModel(input));
            var meant = NearestName.Find(NameOf(input), others.Select(NameOf));
            if (meant is null && (unknown.Count == 0 || faults.Exists(fault => IsAbout(fault, NameOf(input)))))
                continue;
            faults.RemoveAll(fault => IsAbout(fault, NameOf(input)));
            faults.Add(new SpecFault(pointer, $"There is no {(IsModel(input) ? "model" : "dataset")} '{NameOf(input)}', "
                + $"and no earlier step writes it.{(meant is null ? "" : $" Did you mean '{meant}'?")}"));
        }
        return faults;
    }

    private async Task<bool> ExistsAsync(string subject, CancellationToken cancellationToken)
    {
        var name = NameOf(subject);
        try
        {
            return IsModel(subject) ? await store.ListAsync("models", $"{name}/", cancellationToken).AnyAsync(cancellationToken)
                : subject != DataUse.Dataset(name) || ConnectedName.Is(name)
                    || SqlNames.Same(SchemaNames.PrefixOf(name) ?? "", SchemaNames.Information)
                    || await datasets.Log.FindAsync(name, cancellationToken) is not null
                    || (await datasets.ReadAsync(name, null, cancellationToken)).Count > 0
                    || await ViewFiles.FindAsync(store, name, cancellationToken) is not null;
        }
        catch (StorageException e) when (!e.IsTransient)
        {
            return true; // The job's own validation explains it.
        }
    }

    // The first name that a message quotes is its subject; a later one may be a suggestion.
    private static bool IsAbout(SpecFault fault, string name) => fault.Detail.Split('\'') is [_, var quoted, _, ..] && quoted == name;

    private static bool IsModel(string subject) => subject.StartsWith(DataUse.Model(""), StringComparison.Ordinal);

    private static string NameOf(string subject) => subject[(subject.IndexOf('/', StringComparison.Ordinal) + 1)..];

    // Where a spec names a dataset or a model.
    private static string? PointerOf(JsonElement value, string name, string pointer)
    {
        Nesting.EnsureStack();
        return value.ValueKind switch
        {
            JsonValueKind.String when value.ValueEquals(name) && pointer is not ("/name" or "/kind") => pointer,
            JsonValueKind.Object => value.EnumerateObject()
                .Select(field => PointerOf(field.Value, name, $"{pointer}/{SpecReader.Escape(field.Name)}"))
                .FirstOrDefault(at => at is not null),
            _ => null,
        };
    }
}
