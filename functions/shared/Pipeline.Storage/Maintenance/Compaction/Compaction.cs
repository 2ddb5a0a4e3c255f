using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>The steps of a <see cref="CompactionPlan"/>: runs, then files, then one commit. Each may run twice.</summary>
internal sealed class Compaction(
    DatasetCatalog catalog, TableCommitter tables, FooterReader footers, ParquetFetcher fetcher, TimeProvider time)
{
    private const string Table = "files";
    private const int ParallelRequests = 8;

    private readonly SortTasks _sorts = new(catalog, fetcher, time);

    private IObjectStore Store => catalog.Store;

    public static DuckDbSession OpenSession(TaskFolder folder, TimeProvider time) =>
        DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path, MemoryLimitBytes = 512L << 20 }, time);

    /// <summary>Writes a run; null if another writer has changed its sources.</summary>
    public async Task<ObjectInfo?> WriteRunAsync(string dataset, CompactionPlan plan, int index, CancellationToken ct)
    {
        var (sort, run) = plan.Runs[index];
        if (await catalog.Log.FindAsync(dataset, ct) is not { } table || sort.SourcesIn(table) is not { } sources) return null;
        var file = await FindAsync(run.Path, ct) ?? await _sorts.WriteRunAsync(table, sources, sort, run, ct);
        if (sort.SourcesIn(await catalog.Log.FindAsync(dataset, ct)) is not null) return file;
        // The compaction may have ended, so that nobody else would delete these rows.
        await Store.DeleteAsync(DatasetFolders.Container, run.Path, ct);
        return null;
    }

    /// <summary>Writes one of the new files; null if another writer has changed its sources.</summary>
    public async Task<ObjectInfo?> WriteAsync(string dataset, CompactionPlan plan, int index, CancellationToken ct)
    {
        var path = plan.Files[index];
        if (await catalog.Log.FindAsync(dataset, ct) is not { } table) return null;
        if (await FindAsync(path, ct) is { } written) return written;
        if (index < plan.Targets.Count)
            return SourcesOf(table, plan.Targets[index]) is { } sources ? await ConcatenateAsync(table, sources, path, ct) : null;
        var sort = plan.Sorts.First(sort => sort.Targets.Contains(path));
        return sort.SourcesIn(table) is null ? null : await _sorts.WriteRangeAsync(dataset, sort, sort.Targets.ToList().IndexOf(path), ct);
    }

    /// <summary>Puts the new files in the place of their sources; false if another writer has changed those.</summary>
    public async Task<bool> CommitAsync(string dataset, CompactionPlan plan, CancellationToken ct)
    {
        if (await catalog.Log.FindAsync(dataset, ct) is not { } now) return false;
        if (IsLogged(now, plan.Files[0])) return true;
        var added = new List<DeltaAdd>();
        foreach (var target in plan.Targets)
        {
            if (SourcesOf(now, target) is not { } sources || await DescribeAsync(dataset, target.Path, sources[0], ct) is not { } file)
                return false;
            added.Add(await FileOrigin.JoinAsync(Store, dataset, file, sources, ct));
        }

        foreach (var sort in plan.Sorts)
        {
            if (sort.SourcesIn(now) is not { } sources || await DescribeAsync(now, sort, sources, ct) is not { } files) return false;
            added.AddRange(files);
        }

        // Before the commit: an erasure after it would not look at them.
        await DeleteAsync(plan.Runs.Select(run => run.Run.Path), ct);
        var isEmpty = added.ToLookup(file => DeltaStatistics.Rows(file.Stats) == 0);
        var after = await tables.CommitAsync(dataset, table =>
        {
            if (table is null || plan.Files.Any(path => IsLogged(table, path))) return null;
            var sources = plan.Targets.Select(t => SourcesOf(table, t)).Concat(plan.Sorts.Select(sort => sort.SourcesIn(table))).ToList();
            return sources.Contains(null) ? null : new TableChange("OPTIMIZE")
            {
                Added = [.. isEmpty[false]],
                Discarded = [.. isEmpty[true]],
                Removed = [.. sources.SelectMany(files => files!)],
                DataChange = false,
            };
        }, ct);
        return after is not null && IsLogged(after, plan.Files[0]);
    }

    /// <summary>Whether an attempt has made the commit.</summary>
    public async Task<bool> IsCommittedAsync(string dataset, CompactionPlan plan, CancellationToken ct) =>
        await catalog.Log.FindAsync(dataset, ct) is { } table && IsLogged(table, plan.Files[0]);

    /// <summary>Deletes what a compaction has written and not committed. If it may still run, that is first barred from a commit.</summary>
    public async Task AbandonAsync(string dataset, CompactionPlan plan, bool mayStillRun, CancellationToken ct)
    {
        var table = await catalog.Log.FindAsync(dataset, ct);
        IReadOnlyList<string> files = [.. plan.Files.Where(path => table is null || !IsLogged(table, path))];
        if (mayStillRun)
        {
            var all = await Store.ListAsync(DatasetFolders.Container, $"{dataset}/", ct).ToListAsync(ct);
            files = await tables.DiscardAsync(dataset, [.. all.IntersectBy(files, file => file.Path)], ct);
        }

        var origins = files.Select(file => DatasetFolders.OriginsOf(dataset, file));
        await DeleteAsync([.. plan.Runs.Select(run => run.Run.Path), .. files, .. origins], ct);
    }

    // The files of a target, in their order; null where one has left the table.
    private static List<DeltaAdd>? SourcesOf(DeltaSnapshot table, CompactionPlan.Target target)
    {
        var paths = target.Sources.ToHashSet(StringComparer.Ordinal);
        var live = table.Files.Values.Where(file => paths.Contains(file.Path)).ToLookup(file => file.Path, StringComparer.Ordinal);
        return live.Count == paths.Count ? [.. target.Sources.Select(path => live[path].First())] : null;
    }

    // Also if a later commit has removed it: earlier versions need it.
    private static bool IsLogged(DeltaSnapshot table, string path) => (DeltaPath.FromObject(table.Dataset, path), (string?)null) is var key
        && (table.Files.ContainsKey(key) || table.Removed.ContainsKey(key));

    private static void EnsureAllRows(long written, IReadOnlyList<DatasetFile> sources)
    {
        if (sources.Sum(file => file.Rows) is var rows && rows != written)
        {
            throw new StorageException($"Only {written} of {rows} rows were written when compacting '{sources[0].Object.Path}' and "
                + $"{sources.Count - 1} more files. Nothing was changed.");
        }
    }

    private async Task<ObjectInfo> ConcatenateAsync(DeltaSnapshot table, List<DeltaAdd> sources, string path, CancellationToken ct)
    {
        var snapshot = DatasetCatalog.SnapshotOf(table, sources);
        var order = sources.Index().ToDictionary(source => DeltaPath.ToObject(table.Dataset, source.Item.Path), source => source.Index);
        var files = await catalog.LoadAsync([.. snapshot.Files.OrderBy(file => order[file.Object.Path])], ct);
        var schema = snapshot.Table(Table);
        schema = schema with { Columns = [.. schema.Columns.Where(c => !schema.PartitionColumns.Contains(c.Name))], PartitionColumns = [] };
        using var folder = TaskFolder.Create();
        var slices = files.Select(file => file.Slice(schema.Columns)).ToList();
        var fetched = await Concurrent.SelectAsync(slices, ParallelRequests, (one, token) => fetcher.FetchAsync(one, folder, token), ct);
        var local = folder.File("compacted.parquet");
        using (var session = OpenSession(folder, time))
        {
            session.AddTable(schema, [.. fetched.Select(copy => copy.ToFile([], []))]);
            session.Confine(local);
            var written = await session.WriteAsync($"FROM {Table}", DeltaTypes.StoredColumns(schema.Columns), local, "zstd", [], ct);
            EnsureAllRows(written.Sum(file => file.Rows), files);
        }

        foreach (var (slice, copy) in slices.Zip(fetched)) await fetcher.EnsureUnchangedAsync(slice, copy, ct);
        await using var content = PortableFile.OpenRead(local);
        return await Store.WriteAsync(DatasetFolders.Container, path, content, WriteCondition.None, ct);
    }

    private async Task<List<DeltaAdd>?> DescribeAsync(DeltaSnapshot table, SortPlan sort, List<DeltaAdd> sources, CancellationToken ct)
    {
        var hasOrigins = SortTasks.HasOrigins(sort);
        var files = await Concurrent.SelectAsync(sort.Targets, ParallelRequests, async (path, token) =>
        {
            if (await DescribeAsync(table.Dataset, path, sources[0], token) is not { } file) return null;
            if (hasOrigins) file = await OriginParts.TagAsync(Store, table.Dataset, file, sources, token);
            return Clustering.Mark(file, sort.Tag);
        }, ct);
        if (files.Contains(null)) return null;
        EnsureAllRows(files.Sum(file => file!.Footer!.Rows), await catalog.LoadAsync(DatasetCatalog.SnapshotOf(table, sources).Files, ct));
        return [.. files.OfType<DeltaAdd>()];
    }

    private async Task<DeltaAdd?> DescribeAsync(string dataset, string path, DeltaAdd beside, CancellationToken ct) =>
        await FindAsync(path, ct) is not { } file ? null : DeltaFiles.Describe(
            dataset, file, await footers.ReadAsync(file, ct), beside.PartitionValues.Select(p => (p.Key, p.Value)));

    private Task<ObjectInfo?> FindAsync(string path, CancellationToken ct) => Store.FindAsync(DatasetFolders.Container, path, ct);

    private Task<bool[]> DeleteAsync(IEnumerable<string> paths, CancellationToken ct) =>
        Concurrent.SelectAsync([.. paths], ParallelRequests, (path, token) => Store.DeleteAsync(DatasetFolders.Container, path, token), ct);
}
