using System.Globalization;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Makes few large files of a dataset's many small ones. One commit puts the large ones in their place; readers of earlier versions keep theirs.</summary>
/// <remarks>Every step may run twice. A compaction whose files were changed meanwhile is given up.</remarks>
public sealed class DatasetCompactor(
    IObjectStore store, TableCommitter tables, DatasetListing listing, DatasetCatalog catalog, FooterReader footers, ParquetFetcher fetcher, TimeProvider time)
{
    private const string Table = "files";
    private const int ParallelFetches = 8;

    /// <summary>Chooses the files, once: a second call finds what the first has chosen.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="id">The compaction: 12 hexadecimal digits.</param>
    /// <param name="options">What is worth it.</param>
    /// <param name="ct">Gives up.</param>
    /// <returns>How many files will be written.</returns>
    public async Task<int> PlanAsync(string dataset, string id, CompactionOptions options, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (await FindPlanAsync(dataset, id, ct) is { } made) return made.Targets.Count;
        var table = await tables.FindAsync(dataset, ct);
        if (table?.Metadata.Configuration.ContainsKey(TableRules.OfPipeline) != true || Targets(dataset, id, table, options) is not { Count: > 0 } targets) return 0;
        var plan = new CompactionPlan(targets);
        try
        {
            await CompactionFiles.WriteAsync(store, CompactionFiles.Plan(dataset, id), plan, WriteCondition.IfAbsent, ct);
            return plan.Targets.Count;
        }
        catch (ConditionFailedException)
        {
            return (await FindPlanAsync(dataset, id, ct))?.Targets.Count ?? 0; // Another attempt was quicker.
        }
    }

    /// <summary>Writes one of the large files.</summary>
    /// <returns>False where the compaction is to be given up.</returns>
    public async Task<bool> WriteAsync(string dataset, string id, int index, CancellationToken ct)
    {
        if (await FindPlanAsync(dataset, id, ct) is not { } plan || await listing.Log.FindAsync(dataset, ct) is not { } table) return false;
        var target = plan.Targets[index];
        if (await store.FindAsync(DatasetFolders.Container, target.Path, ct) is not null) return true;
        if (SourcesOf(table, target) is not { } sources) return false;
        var snapshot = DatasetCatalog.SnapshotOf(table);
        var paths = sources.Select((s, i) => (Path: DeltaPath.ToObject(dataset, s.Path), i)).ToDictionary(s => s.Path, s => s.i);
        var files = await catalog.LoadAsync([.. snapshot.Files.Where(f => paths.ContainsKey(f.Object.Path)).OrderBy(f => paths[f.Object.Path])], ct);
        var schema = snapshot.Table(Table);
        schema = schema with { Columns = [.. schema.Columns.Where(c => !schema.PartitionColumns.Contains(c.Name))], PartitionColumns = [] };
        using var folder = TaskFolder.Create();
        var slices = new (ParquetSlice Slice, LocalSlice Local)[files.Count];
        await Parallel.ForAsync(0, files.Count, new ParallelOptions { MaxDegreeOfParallelism = ParallelFetches, CancellationToken = ct }, async (i, token) =>
        {
            var slice = files[i].Slice(schema.Columns);
            slices[i] = (slice, await fetcher.FetchAsync(slice, folder, token));
        });
        var local = folder.File("compacted.parquet");
        using (var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path, MemoryLimitBytes = 512L << 20 }, time))
        {
            session.AddTable(schema, [.. slices.Select(s => s.Local.ToFile([], []))]);
            session.Confine(local);
            var written = await session.WriteAsync($"SELECT * FROM {Table}", DeltaTypes.StoredColumns(schema.Columns), local, "zstd", [], ct);
            if (written.Sum(f => f.Rows) is var rows && rows != files.Sum(f => f.Rows))
                throw new StorageException($"Only {rows} of {files.Sum(f => f.Rows)} rows were written when compacting "
                    + $"'{files[0].Object.Path}' and {files.Count - 1} more files. Nothing was changed.");
        }

        foreach (var (slice, fetched) in slices) await fetcher.EnsureUnchangedAsync(slice, fetched, ct);
        await using var content = File.OpenRead(local);
        await store.WriteAsync(DatasetFolders.Container, target.Path, content, WriteCondition.None, ct);
        return true;
    }

    /// <summary>Puts the large files in the place of the small ones.</summary>
    /// <returns>False where the compaction is to be given up.</returns>
    public async Task<bool> SwitchAsync(string dataset, string id, CancellationToken ct)
    {
        if (await FindPlanAsync(dataset, id, ct) is not { Targets.Count: > 0 } plan || await listing.Log.FindAsync(dataset, ct) is not { } now) return false;
        if (now.Files.Values.Any(f => f.Path == DeltaPath.FromObject(dataset, plan.Targets[0].Path))) return true;
        var added = new List<DeltaAdd>();
        foreach (var target in plan.Targets)
        {
            if (SourcesOf(now, target) is not { } sources || await store.FindAsync(DatasetFolders.Container, target.Path, ct) is not { } file) return false;
            var add = TableCommitter.Describe(dataset, file, await footers.ReadAsync(file, ct), sources[0].PartitionValues.Select(p => (p.Key, p.Value)));
            added.Add(await FileOrigin.JoinAsync(store, dataset, add, sources, ct));
        }

        var switched = false;
        await tables.CommitAsync(dataset, table =>
        {
            var sources = plan.Targets.Select(t => table is null ? null : SourcesOf(table, t)).ToList();
            switched = sources.TrueForAll(s => s is not null);
            return switched ? new TableChange("OPTIMIZE") { Added = added, Removed = [.. sources.SelectMany(s => s!)], DataChange = false } : null;
        }, ct);
        return switched;
    }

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
        var live = (await listing.Log.FindAsync(dataset, ct))?.Files.Values.Select(f => f.Path).ToHashSet(StringComparer.Ordinal) ?? [];
        foreach (var target in (await FindPlanAsync(dataset, id, ct))?.Targets ?? [])
        {
            if (live.Contains(DeltaPath.FromObject(dataset, target.Path))) continue;
            await store.DeleteAsync(DatasetFolders.Container, target.Path, ct);
            await store.DeleteAsync(DatasetFolders.Container, FileOrigin.ListOf(dataset, target.Path), ct);
        }

        await store.DeleteAsync(DatasetFolders.Container, CompactionFiles.Plan(dataset, id), ct);
    }

    private static List<CompactionPlan.Target> Targets(string dataset, string id, DeltaSnapshot table, CompactionOptions options)
    {
        var groups =
            from file in table.Files.Values
            where file.Size < options.TargetBytes / 2 && !DatasetFolders.IsOfOldStream(DeltaPath.ToObject(dataset, file.Path))
            group file by (Folder: string.Join('\0', table.Metadata.PartitionColumns.Select(
                p => SqlText.LiteralOrNull(file.PartitionValues.GetValueOrDefault(p)))), Writer: UploadOrigin.StreamOf(file)) into small
            where small.Count() >= options.MinFiles
            select small.OrderBy(f => f.ModificationTime).ThenBy(f => f.Path, StringComparer.Ordinal);
        var targets = new List<CompactionPlan.Target>();
        foreach (var group in groups)
        {
            var (next, bytes) = (new List<DeltaAdd>(), 0L);
            foreach (var file in group)
            {
                next.Add(file);
                bytes += file.Size;
                if (bytes >= options.TargetBytes || next.Count == options.MaxFiles) Close();
            }

            Close();

            void Close()
            {
                if (next.Count > 1 && targets.Count < options.MaxTargets)
                {
                    var folder = string.Concat(table.Metadata.PartitionColumns.Select(p => DeltaPath.Folder(p, next[0].PartitionValues.GetValueOrDefault(p))));
                    targets.Add(new CompactionPlan.Target(string.Create(CultureInfo.InvariantCulture, $"{dataset}/{folder}compacted~{id}-{targets.Count}{DatasetFolders.Extension}"), [.. next.Select(f => f.Path)]));
                }

                next.Clear();
                bytes = 0;
            }
        }

        return targets;
    }

    // The files of a target, in their order; null where one has left the table.
    private static List<DeltaAdd>? SourcesOf(DeltaSnapshot table, CompactionPlan.Target target)
    {
        var live = target.Sources.Count > 100 ? table.Files.Values.ToLookup(f => f.Path, StringComparer.Ordinal) : table.Files.Values.Where(f => target.Sources.Contains(f.Path)).ToLookup(f => f.Path, StringComparer.Ordinal);
        var sources = target.Sources.Select(s => live[s].FirstOrDefault()).OfType<DeltaAdd>().ToList();
        return sources.Count == target.Sources.Count ? sources : null;
    }

    private async Task<CompactionPlan?> FindPlanAsync(string dataset, string id, CancellationToken ct) =>
        (await CompactionFiles.ReadAsync<CompactionPlan>(store, CompactionFiles.Plan(dataset, id), ct))?.Value;
}
