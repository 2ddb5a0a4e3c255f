namespace Pipeline.Storage;

/// <summary>
/// Makes few large files of a dataset's many small ones, and sorts a clustered table. One commit puts the new files in their place; readers
/// of earlier versions keep theirs.
/// </summary>
/// <remarks>Every step may run twice. A compaction whose files were changed meanwhile is given up.</remarks>
public sealed class DatasetCompactor(
    IObjectStore store, TableCommitter tables, DatasetListing listing, DatasetCatalog catalog, FooterReader footers, ParquetFetcher fetcher,
    TimeProvider time)
{
    private readonly Compaction _steps = new(catalog, tables, footers, fetcher, time);

    /// <summary>Chooses the files, once: a second call finds what the first has chosen. It does not sort.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="id">The compaction: 12 hexadecimal digits.</param>
    /// <param name="options">What is worth it.</param>
    /// <param name="ct">Gives up.</param>
    /// <returns>How many files will be written.</returns>
    public async Task<int> PlanAsync(string dataset, string id, CompactionOptions options, CancellationToken ct) =>
        (await PlanAsync(dataset, id, options, SortScope.None, ct)).Files.Count;

    /// <summary>The same, for a caller that writes the plan's runs before its files.</summary>
    internal async Task<CompactionPlan> PlanAsync(
        string dataset, string id, CompactionOptions options, SortScope scope, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (await FindPlanAsync(dataset, id, ct) is { } made) return made;
        var plan = await CompactionPlanner.PlanAsync(catalog, await tables.FindAsync(dataset, ct), id, options, scope, ct);
        if (plan.Files.Count == 0 || await CompactionFiles.TryCreateAsync(store, CompactionFiles.Plan(dataset, id), plan, ct) is not null)
            return plan;
        return await FindPlanAsync(dataset, id, ct) ?? new CompactionPlan([]); // Another attempt was quicker.
    }

    /// <summary>Writes one of the sorted runs.</summary>
    /// <returns>False where the compaction is to be given up.</returns>
    internal async Task<bool> WriteRunAsync(string dataset, string id, int index, CancellationToken ct) =>
        await FindPlanAsync(dataset, id, ct) is { } plan && await _steps.WriteRunAsync(dataset, plan, index, ct) is not null;

    /// <summary>Writes one of the large files.</summary>
    /// <returns>False where the compaction is to be given up.</returns>
    public async Task<bool> WriteAsync(string dataset, string id, int index, CancellationToken ct) =>
        await FindPlanAsync(dataset, id, ct) is { } plan && await _steps.WriteAsync(dataset, plan, index, ct) is not null;

    /// <summary>Puts the large files in the place of the small ones.</summary>
    /// <returns>False where the compaction is to be given up.</returns>
    public async Task<bool> SwitchAsync(string dataset, string id, CancellationToken ct) =>
        await FindPlanAsync(dataset, id, ct) is { Files.Count: > 0 } plan && await _steps.CommitAsync(dataset, plan, ct);

    /// <summary>Ends a compaction, and removes files that no version needs any more.</summary>
    public Task FinishAsync(string dataset, string id, CancellationToken ct) => FinishAsync(dataset, id, TimeSpan.Zero, ct);

    /// <summary>Ends a compaction, and retains the files that left the table within a grace period.</summary>
    internal async Task FinishAsync(string dataset, string id, TimeSpan grace, CancellationToken ct)
    {
        if (await listing.Log.FindAsync(dataset, ct) is { } table) await listing.Upkeep.VacuumAsync(table, ct, grace);
        await store.DeleteAsync(DatasetFolders.Container, CompactionFiles.Plan(dataset, id), ct);
    }

    /// <summary>Gives a compaction up, and removes what it has written.</summary>
    public async Task AbandonAsync(string dataset, string id, CancellationToken ct)
    {
        if (await FindPlanAsync(dataset, id, ct) is { } plan) await _steps.AbandonAsync(dataset, plan, mayStillRun: false, ct);
        await store.DeleteAsync(DatasetFolders.Container, CompactionFiles.Plan(dataset, id), ct);
    }

    private async Task<CompactionPlan?> FindPlanAsync(string dataset, string id, CancellationToken ct) =>
        (await CompactionFiles.ReadAsync<CompactionPlan>(store, CompactionFiles.Plan(dataset, id), ct))?.Value;
}
