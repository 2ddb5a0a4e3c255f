using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Finds and remaps pseudonyms of earlier keys in columns that are not pseudonymised themselves.</summary>
internal sealed class PseudonymCopies(
    IObjectStore store, PseudonymKeys keys, TableCommitter tables, DatasetListing listing, FooterReader footers, TimeProvider time)
{
    /// <summary>The columns, by table, whose statistics show pseudonyms of an earlier generation.</summary>
    public async Task<Dictionary<string, IReadOnlyList<string>>> FindOutdatedAsync(int generation, CancellationToken ct)
    {
        var copies = new Dictionary<string, IReadOnlyList<string>>();
        foreach (var relation in await new RelationCatalog(store, listing.Log).ListAsync("", ct))
        {
            if (relation.Table is not { } table || SchemaNames.IsTemporary(relation.Name)) continue;
            if (await OutdatedColumnsAsync(table, generation, ct) is { Count: > 0 } columns) copies[relation.Name] = columns;
        }

        return copies;
    }

    /// <summary>Remaps a table in one commit. Other strings stay as they are. After the timeout, the next call continues.</summary>
    /// <returns>The number of files that remain.</returns>
    /// <exception cref="StorageException">Its files cannot be rewritten.</exception>
    public async Task<int> RemapAsync(string dataset, TimeSpan timeout, CancellationToken ct)
    {
        var start = time.GetTimestamp();
        var ring = await keys.GetAsync(ct);
        var table = await tables.FindAsync(dataset, ct) ?? throw new DatasetNotFoundException($"There is no dataset '{dataset}'.");
        var columns = await OutdatedColumnsAsync(table, ring.Last, ct);
        if (columns.Count == 0) return 0;
        EnsureRemappable(table, columns);

        // All files, since other strings may hide pseudonyms from a file's statistics.
        var files = table.Files.Values.ToList();
        var added = new List<DeltaAdd>();
        foreach (var file in files)
        {
            if (time.GetElapsedTime(start) > timeout) return files.Count - added.Count;
            added.Add(await RemapAsync(dataset, file, columns, ring, ct));
        }

        var change = new TableChange("UPDATE") { Added = added, Removed = files, AppliesPolicy = true };
        var hasConflict = false;
        await tables.CommitAsync(dataset, latest =>
        {
            hasConflict = latest is null || files.Exists(file => !latest.Files.ContainsKey(file.Key));
            return hasConflict ? null : change;
        }, ct);
        return hasConflict ? files.Count : 0;
    }

    private static void EnsureRemappable(DeltaSnapshot table, List<string> columns)
    {
        if (table.Metadata.Configuration.ContainsKey(ViewState.Setting))
            throw new IncompatibleColumnsException($"'{table.Dataset}' is a materialized view. Refresh it.");
        if (!TableRules.IsMaintained(table) || table.Columns.Any(column => column.StoredName != column.Name))
            throw new IncompatibleColumnsException($"Pipeline cannot rewrite the files of '{table.Dataset}'. Recompute it.");
        if (columns.Intersect(table.Metadata.PartitionColumns).FirstOrDefault() is { } partition)
            throw new IncompatibleColumnsException($"'{table.Dataset}' is partitioned by '{partition}'. Recompute it.");
    }

    private static IEnumerable<string> OutdatedColumns(DeltaAdd file, List<ColumnSchema> strings, int generation)
    {
        var statistics = DeltaStatistics.Read(file.Stats, strings);
        foreach (var name in strings.Select(column => column.Name))
        {
            var own = statistics?.Columns.GetValueOrDefault(name);
            string?[] bounds = [own?.Min, own?.Max, file.PartitionValues.GetValueOrDefault(name)];
            if (bounds.Any(bound => PseudonymText.IsOutdatedBound(bound, generation))) yield return name;
        }
    }

    private async Task<List<string>> OutdatedColumnsAsync(DeltaSnapshot table, int generation, CancellationToken ct)
    {
        var strings = table.Columns.Where(c => c.SqlType == "VARCHAR").Select(c => new ColumnSchema(c.Name, c.SqlType)).ToList();
        var outdated = table.Files.Values.SelectMany(file => OutdatedColumns(file, strings, generation)).Distinct().ToList();
        if (outdated.Count == 0) return outdated;
        var pseudonymised = await DatasetPseudonyms.FindAsync(store, table.Dataset, ct);
        return [.. outdated.Except(pseudonymised.Columns, StringComparer.OrdinalIgnoreCase)];
    }

    private async Task<DeltaAdd> RemapAsync(string dataset, DeltaAdd file, List<string> columns, PseudonymRing ring, CancellationToken ct)
    {
        var path = DeltaPath.ToObject(dataset, file.Path);
        var target = DatasetUploads.PseudonymisedName(path, $"copy {file.ModificationTime} {ring.Last} {string.Join(',', columns)}");
        var written = await store.FindAsync(DatasetFolders.Container, target, ct) ?? await WriteAsync(path, target, columns, ring, ct);
        var partition = file.PartitionValues.Select(value => (value.Key, value.Value));
        var described = DeltaFiles.Describe(dataset, written, await footers.ReadAsync(written, ct), partition);
        return await FileOrigin.MoveAsync(store, dataset, described, file, ct);
    }

    private async Task<ObjectInfo> WriteAsync(string path, string target, List<string> columns, PseudonymRing ring, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var local = await store.DownloadAsync(DatasetFolders.Container, path, folder.File("original.parquet"), ct);
        var known = (await FooterReader.ReadAsync(local, path, ct)).Columns;
        string Remap(string text) => PseudonymText.Is(text) ? ring.Of(text) : text;
        await using var remapped = PortableFile.OpenRead(
            await DatasetPseudonyms.RewriteAsync(local, known, columns, ring, Remap, folder, ct));
        return await store.WriteAsync(DatasetFolders.Container, target, remapped, WriteCondition.None, ct);
    }
}
