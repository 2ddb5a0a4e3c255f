using System.Runtime.CompilerServices;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Files whose rows are read together: those of the added ones, less those of the removed ones.</summary>
internal sealed record ChangeSplit(SplitFiles Added, SplitFiles Removed)
{
    /// <summary>The row group of a large file of the table; null for all.</summary>
    public int? RowGroup { get; init; }
}

/// <summary>Files of a view's table, and files of its changelog's entries.</summary>
internal sealed record SplitFiles(IReadOnlyList<DeltaAdd> OfTable, IReadOnlyList<StateBlob> OfEntries)
{
    public static SplitFiles None { get; } = new([], []);

    public bool IsEmpty => OfTable.Count + OfEntries.Count == 0;
}

/// <summary>A row as JSON that has joined a view, or left it.</summary>
internal readonly record struct RowChange(string Json, bool IsDelete);

/// <summary>Which columns a reader wants, the SQL over them that makes the JSON of a row, and the condition that a row must meet.</summary>
internal sealed record ChangeProjection(IReadOnlyList<string> Columns, string Json, string Condition = "true");

/// <summary>
/// Reads the changes between two positions of a live view: those between the two versions of its table, plus the entries that the later
/// position has beyond its version, less the entries that the earlier position has beyond its version. The same positions give the same
/// splits and rows, in the same order, on every instance.
/// </summary>
internal sealed class Changelog(DatasetCatalog datasets, ParquetFetcher fetcher, ViewTables tables, ChangelogStore store, StateStore states)
{
    /// <summary>How many entries of one writer a position may have beyond its version of the table.</summary>
    public const int MaxEntries = 4_096;

    private const long SplitBytes = 8 << 20;
    private const int FilesOfSplit = 64;
    private const string Copies = SplitNames.Prefix + "copies";

    /// <summary>The net changes between two positions.</summary>
    /// <param name="head">The view, at the later position or after it.</param>
    /// <param name="from">The earlier position.</param>
    /// <param name="to">The later position.</param>
    /// <param name="skipsErasures">Whether what an erasure or the retention deletes is left out, and is no reason to fail.</param>
    /// <param name="ct">Cancels the reads.</param>
    /// <exception cref="UntrackedRowsException">The changes are no longer retained, or rows were erased.</exception>
    public async Task<List<ChangeSplit>> ChangesAsync(
        ViewHead head, ViewPosition from, ViewPosition to, bool skipsErasures, CancellationToken ct)
    {
        var (addedFiles, removedFiles) = await tables.ChangesAsync(head.Table, (from.Version, to.Version), skipsErasures, ct);
        var (gained, lost) = (await EntriesAsync(head, to, from, ct), await EntriesAsync(head, from, to, ct));
        var added = gained.Select(entry => entry.Added).Concat(lost.Select(entry => entry.Removed)).OfType<StateBlob>().ToList();
        var removed = gained.Select(entry => entry.Removed).Concat(lost.Select(entry => entry.Added)).OfType<StateBlob>().ToList();
        if (addedFiles.Count + removedFiles.Count + added.Count + removed.Count == 0) return [];
        // Removed rows must meet the added rows that they cancel. A small view then also begins with its current rows, and no earlier ones.
        var isSmall = addedFiles.Count <= FilesOfSplit && addedFiles.Sum(file => file.Size) + added.Sum(blob => blob.Bytes) <= SplitBytes;
        if (isSmall || removedFiles.Count > 0 || lost.Exists(entry => !entry.IsEmpty))
            return [new ChangeSplit(new SplitFiles(addedFiles, added), new SplitFiles(removedFiles, removed))];

        var splits = await SplitAsync(head.Table, addedFiles, ct);
        if (removed.Count > 0) return [.. splits, new ChangeSplit(new SplitFiles([], added), new SplitFiles([], removed))];
        return [.. splits, .. InBatches(added, blob => blob.Bytes)
            .Select(blobs => new ChangeSplit(new SplitFiles([], blobs), SplitFiles.None))];
    }

    /// <summary>The rows of a split, in pages, the deleted ones first. Only the last page is not full.</summary>
    /// <exception cref="UntrackedRowsException">One of its files is no longer retained.</exception>
    public async IAsyncEnumerable<List<RowChange>> ReadAsync(
        DeltaSnapshot table, ChangeSplit split, ChangeProjection projection, (long Skipped, int PageRows) range,
        [EnumeratorCancellation] CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var schema = DatasetCatalog.SnapshotOf(table, []).Table("view");
        var wanted = projection.Columns.Concat(schema.PartitionColumns);
        schema = schema with { Columns = [.. schema.Columns.IntersectBy(wanted, one => one.Name, StringComparer.OrdinalIgnoreCase)] };
        // An entry's file has all columns, by their names.
        var ofEntries = new TableSchema("entries", [.. schema.Columns.Select(column => new ColumnSchema(column.Name, column.Type))]);
        List<(TableSchema Schema, IReadOnlyList<ParquetFile> Files, int Sign)> parts =
        [
            (schema, await FetchAsync(split.Added.OfTable), 1), (ofEntries, await FetchEntriesAsync(split.Added.OfEntries, folder, ct), 1),
            (schema, await FetchAsync(split.Removed.OfTable), -1),
            (ofEntries, await FetchEntriesAsync(split.Removed.OfEntries, folder, ct), -1),
        ];
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        var selects = new List<string>();
        foreach (var (index, part) in parts.Index().Where(part => part.Item.Files.Count > 0))
        {
            session.AddTable(part.Schema with { Name = $"part{index}" }, part.Files);
            selects.Add($"SELECT CAST({projection.Json} AS VARCHAR) AS json, {SqlText.Number(part.Sign)} AS {Copies} FROM part{index} "
                + $"WHERE {projection.Condition}");
        }

        session.Confine();
        var rowsSql = session.WithTables(RowsSql(split, selects));
        for (var offset = range.Skipped; ; offset += range.PageRows)
        {
            var sql = $"{rowsSql} LIMIT {SqlText.Number(range.PageRows)} OFFSET {SqlText.Number(offset)}";
            var page = await session.RunAsync(sql, reader =>
            {
                var rows = new List<RowChange>();
                while (reader.Read()) rows.Add(new RowChange(reader.GetString(0), reader.GetBoolean(1)));
                return rows;
            }, ct);
            if (page.Count > 0) yield return page;
            if (page.Count < range.PageRows) yield break;
        }

        async Task<IReadOnlyList<ParquetFile>> FetchAsync(IReadOnlyList<DeltaAdd> files) => await Concurrent.SelectAsync(
            files, entry => WithFileAsync(table, entry, async file =>
            {
                var slice = file.Slice(schema.Columns);
                if (split.RowGroup is { } group) slice = slice with { RowGroups = [group] };
                return (await fetcher.FetchAsync(slice, folder, ct)).ToFile(schema.PartitionColumns, file.Partition);
            }, ct), ct);
    }

    // Rows are compared as text, which tells apart all that a reader can.
    private static string RowsSql(ChangeSplit split, List<string> selects)
    {
        var signed = string.Join(" UNION ALL ", selects);
        if (split.Removed.IsEmpty) return $"SELECT json, false FROM ({signed})";
        var net = $"SELECT json, CAST(sum({Copies}) AS BIGINT) AS net FROM ({signed}) GROUP BY json HAVING net <> 0";
        return $"SELECT json, net < 0 FROM (SELECT *, unnest({SizeGuards.Unguarded("range(abs(net))")}) FROM ({net})) ORDER BY 2 DESC, 1";
    }

    private static UntrackedRowsException Expired() => new("its changelog no longer has the changes since the last read");

    private static List<List<T>> InBatches<T>(IEnumerable<T> files, Func<T, long> size) =>
        Batches.Of(files, size, (bytes, next) => bytes + next > SplitBytes, FilesOfSplit);

    // The entries that one position has beyond its version of the table, and another position has not.
    private async Task<List<ChangelogEntry>> EntriesAsync(ViewHead head, ViewPosition position, ViewPosition other, CancellationToken ct)
    {
        AccessContext.Leave();
        var entries = new List<ChangelogEntry>();
        foreach (var own in position.Writers)
        {
            var place = new StreamPlace(StreamingViews.StreamOf(head.Table.Dataset), position.Generation, own.Stage, own.Partition);
            var shared = other.Of(place) ?? own with { InTable = own.Commit };
            await AddAsync(place, own.InTable + 1, Math.Min(own.Commit, shared.InTable));
            await AddAsync(place, Math.Max(own.InTable, shared.Commit) + 1, own.Commit);
        }

        return entries;

        async Task AddAsync(StreamPlace place, long first, long last)
        {
            if (first > last) return;
            if (last - first >= MaxEntries) throw Expired();
            // The writers of the head are those of its generation, and may have gone on since.
            var tail = head.Writers.FirstOrDefault(writer => writer.Place == place)?.Tail
                ?? (await states.LoadAsync(place, ct)).State.Changelog?.Entries ?? [];
            var archived = await store.ReadAsync(place, first, tail.Count > 0 ? Math.Min(last, tail[0].Commit - 1) : last, ct);
            var found = archived.Concat(tail).Where(entry => entry.Commit >= first && entry.Commit <= last).ToList();
            if (found.Count(entry => entry.Kind == EntryKind.Published) != last - first + 1) throw Expired();
            entries.AddRange(found);
        }
    }

    private async Task<IReadOnlyList<ParquetFile>> FetchEntriesAsync(IReadOnlyList<StateBlob> blobs, TaskFolder folder,
        CancellationToken ct)
    {
        AccessContext.Leave();
        try
        {
            return await Concurrent.SelectAsync(blobs, async blob => new ParquetFile(await states.CopyAsync(blob, folder, ct)), ct);
        }
        catch (ObjectNotFoundException)
        {
            throw Expired();
        }
    }

    private async Task<List<ChangeSplit>> SplitAsync(DeltaSnapshot table, List<DeltaAdd> files, CancellationToken ct)
    {
        var splits = new List<ChangeSplit>();
        var ordered = files.OrderBy(file => file.ModificationTime).ThenBy(file => file.Path, StringComparer.Ordinal);
        foreach (var batch in InBatches(ordered, file => file.Size))
        {
            var split = new ChangeSplit(new SplitFiles(batch, []), SplitFiles.None);
            if (batch is not [{ Size: > SplitBytes } large])
            {
                splits.Add(split);
                continue;
            }

            var groups = await WithFileAsync(table, large, file => Task.FromResult(file.Footer.RowGroups.Count), ct);
            splits.AddRange(Enumerable.Range(0, groups).Select(group => split with { RowGroup = group }));
        }

        return splits;
    }

    // A file that the latest version lacks may have been vacuumed. Any other missing file is damage.
    private async Task<T> WithFileAsync<T>(DeltaSnapshot table, DeltaAdd entry, Func<DatasetFile, Task<T>> read, CancellationToken ct)
    {
        var files = DatasetCatalog.SnapshotOf(table, [entry]).Files;
        try
        {
            return await read((await datasets.LoadAsync(files, ct))[0]);
        }
        catch (StorageException e) when (!e.IsOutage && !table.Files.ContainsKey(entry.Key))
        {
            if (await datasets.Store.FindAsync(DatasetFolders.Container, files[0].Object.Path, ct) is null) throw TableDiff.Expired();
            throw;
        }
    }
}
