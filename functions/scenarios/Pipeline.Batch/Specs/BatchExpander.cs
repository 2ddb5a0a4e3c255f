using System.Text.Json.Nodes;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Completes the <c>tables</c> of batch jobs, because policies, workflows and subscriptions know a job's inputs from its spec. It adds the
/// datasets that a query names, the sources of a view that it refreshes, and those of the plain views that it reads.
/// </summary>
internal sealed class BatchExpander(DatasetCatalog datasets) : ISpecExpander
{
    public async Task<JsonObject?> ExpandAsync(JobSpec spec, bool isStep, CancellationToken ct) => spec.Kind is "batch" or WorkflowSpec.Kind
        ? await new BatchExpander(spec.CatalogOf(datasets)).CompleteAsync(spec, isStep, ct)
        : null;

    private async Task<JsonObject?> CompleteAsync(JobSpec spec, bool isStep, CancellationToken ct)
    {
        var document = JsonObject.Create(spec.Document)!;
        var hasTables = document["tables"] is not (null or JsonObject { Count: 0 });
        var all = JobNode.AllIn(document).ToList();
        var isWorkflow = spec.Kind == WorkflowSpec.Kind;
        if ((isWorkflow || !isStep) && all.FindAll(job => job.Script is not null) is { Count: > 0 } scripts)
        {
            foreach (var script in scripts) await ScriptWorkflow.ExpandAsync(script, ct);
            all = [.. JobNode.AllIn(document)];
            isWorkflow = true;
        }

        all = await SpecNames.ResolveAsync(all, datasets, ct);
        var jobs = all.FindAll(job => job.Sql is not null);
        var resolver = new TableResolver(datasets.Names, all);
        // The step that defines a view reads its sources, whatever an earlier definition read.
        var views = new Dictionary<string, ViewDefinition?>();
        foreach (var job in jobs.Where(_ => isWorkflow))
        {
            if (job.Statement is CatalogStatement statement && (statement.IsDefinition || statement.Action == CatalogAction.DropView))
                views[await resolver.ResolveAsync(job.DatasetOf(statement.Target), ct)] = null;
        }

        foreach (var job in jobs) await CompleteAsync(job, isWorkflow, resolver, views, ct);
        if (!isWorkflow && !isStep && !hasTables && jobs is [{ Statement: ViewStatement { Query: null } refresh }])
            await new StackedRefresh(this, refresh with { Target = jobs[0].DatasetOf(refresh.Target) }).ExpandAsync(document, ct);
        return JsonNode.DeepEquals(document, JsonObject.Create(spec.Document)) ? null : document;
    }

    /// <summary>The materialized view of a name; null if there is none.</summary>
    public async Task<ViewState?> FindMaterializedAsync(string dataset, CancellationToken ct)
    {
        try
        {
            return IsDataset(dataset) ? (await datasets.Relations.FindAsync(dataset, ct) as RefreshedView)?.State : null;
        }
        catch (StorageException e) when (e is DeltaException or DataPolicyException)
        {
            return null; // The job's validation reports it.
        }
    }

    private async Task CompleteAsync(
        JobNode job, bool isInWorkflow, TableResolver resolver, Dictionary<string, ViewDefinition?> views, CancellationToken ct)
    {
        if (job.Json["tables"] is not (null or JsonObject)) return;
        var tables = job.Json["tables"] as JsonObject ?? [];
        foreach (var stale in tables.Select(table => table.Key).Where(ViewDefinition.IsSourceName).ToList()) tables.Remove(stale);
        if (job.Statement is ViewStatement { Query: null } refresh
            && await FindMaterializedAsync(await resolver.ResolveAsync(job.DatasetOf(refresh.Target), ct), ct) is { } state)
        {
            foreach (var input in state.Inputs().Where(input => !ViewDefinition.IsSourceName(input.Key) && !job.Maps(input.Key)))
                tables[input.Key] = input.Value;
        }

        // Beside other tables, a name that is no dataset's is most likely a misspelling of one of those.
        var takesAll = isInWorkflow || tables.Count == 0;
        var read = await job.TablesAsync(ct);
        var mapped = tables.Select(table => JobNode.DatasetOf(table.Value)).OfType<string>();
        await PrefetchAsync(job, [.. read.Select(job.DatasetOf), .. mapped], ct);
        foreach (var name in read.Distinct(StringComparer.OrdinalIgnoreCase).Where(name => !job.Maps(name)))
        {
            if (ConnectedName.Is(name) || (IsDataset(name) && (takesAll || await resolver.ExistsAsync(name, ct)))) tables[name] = name;
        }

        await resolver.ResolveAsync(job, tables, read, ct);
        // A view that is only dropped or replaced may have lost its sources.
        var inputs = tables.Where(table => !SqlNames.Same(table.Key, job.Statement?.Target ?? "")
            || read.Contains(table.Key, StringComparer.OrdinalIgnoreCase));
        var open = new Queue<string>(inputs.Select(table => JobNode.DatasetOf(table.Value)).OfType<string>());
        while (open.TryDequeue(out var dataset))
        {
            if (!views.TryGetValue(dataset, out var view)) view = views[dataset] = await FindViewAsync(dataset, ct);
            await datasets.Relations.PrefetchAsync(view?.Tables.Values ?? [], [], ct);
            foreach (var source in view?.Tables.Values ?? [])
            {
                var stored = await resolver.ResolveAsync(source, ct);
                if (tables.TryAdd(ViewDefinition.SourceName(source), stored)) open.Enqueue(stored);
            }
        }

        if (tables is { Count: > 0, Parent: null }) job.Json["tables"] = tables;
    }

    // One round of requests answers all that the admission asks about the names of a job.
    private async Task PrefetchAsync(JobNode job, IEnumerable<string> read, CancellationToken ct)
    {
        var target = job.Statement is { } statement ? job.DatasetOf(statement.Target) : JobNode.DatasetOf(job.Json["output"]);
        var created = job.Statement is null ? null : TableResolver.CreatedBy(job);
        var spellings = created is null || !IsDataset(created) ? Task.CompletedTask : datasets.Names.OtherSpellingsOnceAsync(created, ct);
        await Task.WhenAll(datasets.Relations.PrefetchAsync(read, target is null ? [] : [target], ct), spellings)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<ViewDefinition?> FindViewAsync(string dataset, CancellationToken ct)
    {
        try
        {
            return IsDataset(dataset) ? (await datasets.Relations.FindDefinitionAsync(dataset, ct))?.View : null;
        }
        catch (DataPolicyException)
        {
            return null; // The job is judged for it next.
        }
    }

    // A name that no dataset can have is left for the job's validation to report.
    private static bool IsDataset(string name) => BatchSpec.CheckDataset(name, "", []);
}
