using System.Runtime.CompilerServices;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Files whose rows are read together: those of the added ones, less those of the removed ones.</summary>
internal sealed record ChangeSplit(IReadOnlyList<DeltaAdd> Added, IReadOnlyList<DeltaAdd> Removed)
{
    /// <summary>The row group of a large file; null for all.</summary>
    public int? RowGroup { get; init; }
}

/// <summary>A row as JSON that has joined a table, or left it.</summary>
internal readonly record struct RowChange(string Json, bool IsDelete);

/// <summary>Which columns a reader wants, and the SQL over them that makes the JSON of a row.</summary>
internal sealed record ChangeProjection(IReadOnlyList<string> Columns, string Json);

/// <summary>
/// Reads the changelog of a live view from its table's commits. So it costs the view no write, and has the table's grants, residency and
/// erasures. The same versions give the same splits and rows, in the same order, on every instance.
/// </summary>
internal sealed class Changelog(DatasetCatalog datasets, ParquetFetcher fetcher)
{
    /// <summary>How many commits are read at once.</summary>
    public const int MaxCommits = 200;

    private const long SplitBytes = 8 << 20;
    private const int SplitFiles = 64;
    private const string Copies = SplitNames.Prefix + "copies";

    /// <summary>The latest version of a live view; null if there is no such view.</summary>
    public async Task<DeltaSnapshot?> FindAsync(string view, CancellationToken ct) =>
        await datasets.Log.FindAsync(view, ct) is var table && StreamingViews.Of(table) is not null ? table : null;

    /// <summary>The same for a view that a stream reads.</summary>
    /// <exception cref="EventHubException">There is none.</exception>
    public async Task<DeltaSnapshot> GetAsync(string view, CancellationToken ct) =>
        await FindAsync(view, ct) ?? throw new EventHubException($"There is no live view '{view}'. Create it, or change the stream.");

    /// <summary>All rows of a version.</summary>
    /// <exception cref="UntrackedRowsException">It is no longer retained.</exception>
    public async Task<List<ChangeSplit>> SnapshotAsync(DeltaSnapshot table, long version, CancellationToken ct)
    {
        var read = version == table.Version ? table : await TableDiff.ReadVersionAsync(datasets.Log, table, version, ct);
        return await SplitAsync(table, read.Files.Values, ct);
    }

    /// <summary>The net changes between two versions.</summary>
    /// <param name="table">The table, at the later version or after it.</param>
    /// <param name="versions">The earlier and the later version.</param>
    /// <param name="skipsErasures">Whether what an erasure or the retention deletes is left out, and is no reason to fail.</param>
    /// <param name="ct">Cancels the reads.</param>
    /// <exception cref="UntrackedRowsException">They cannot be told.</exception>
    public async Task<List<ChangeSplit>> ChangesAsync(
        DeltaSnapshot table, (long From, long To) versions, bool skipsErasures, CancellationToken ct)
    {
        var numbers = Enumerable.Range(1, (int)(versions.To - versions.From)).Select(step => versions.From + step).ToList();
        List<DeltaAdd> added = [], removed = [];
        foreach (var commit in await Concurrent.SelectAsync(numbers, number => datasets.Log.CommitAtAsync(table, number, ct), ct))
        {
            if (commit is null) throw TableDiff.Expired();
            var isErasure = DeltaOperations.IsDelete(commit.Operation);
            if (isErasure && skipsErasures) continue;
            // A retraction would copy the erased values to its reader.
            if (isErasure || commit.Kind == CommitKind.Erased) throw new UntrackedRowsException("rows were erased or have expired");
            added.AddRange(commit.Added);
            removed.AddRange(commit.Removed.Select(FileOf));
        }

        var net = added.Select(file => (File: file, Sign: 1)).Concat(removed.Select(file => (File: file, Sign: -1)))
            .GroupBy(one => one.File.Key).ToLookup(same => same.Sum(one => one.Sign), same => same.First().File);
        return net.Contains(-1) ? [new ChangeSplit([.. net[1]], [.. net[-1]])] : await SplitAsync(table, net[1], ct);
    }

    /// <summary>The rows of a split, in pages, the deleted ones first. Only the last page is not full.</summary>
    /// <exception cref="UntrackedRowsException">One of its files is no longer retained.</exception>
    public async IAsyncEnumerable<List<RowChange>> ReadAsync(
        DeltaSnapshot table, ChangeSplit split, ChangeProjection projection, (long Skipped, int PageRows) range,
        [EnumeratorCancellation] CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var schema = DatasetCatalog.SnapshotOf(table, []).Table("added");
        var wanted = projection.Columns.Concat(schema.PartitionColumns);
        schema = schema with { Columns = [.. schema.Columns.IntersectBy(wanted, one => one.Name, StringComparer.OrdinalIgnoreCase)] };
        var (added, removed) = (await FetchAsync(split.Added), await FetchAsync(split.Removed));
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        session.AddTable(schema, added);
        session.AddTable(schema with { Name = "removed" }, removed);
        session.Confine();
        for (var offset = range.Skipped; ; offset += range.PageRows)
        {
            var sql = $"{RowsSql(split, projection)} LIMIT {SqlText.Number(range.PageRows)} OFFSET {SqlText.Number(offset)}";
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
    private static string RowsSql(ChangeSplit split, ChangeProjection projection)
    {
        var select = $"SELECT CAST({projection.Json} AS VARCHAR) AS json";
        if (split.Removed.Count == 0) return $"{select}, false FROM added";
        var signed = $"{select}, 1 AS {Copies} FROM added UNION ALL {select}, -1 FROM removed";
        var net = $"SELECT json, CAST(sum({Copies}) AS BIGINT) AS net FROM ({signed}) GROUP BY json HAVING net <> 0";
        return $"SELECT json, net < 0 FROM (SELECT *, unnest({SizeGuards.Unguarded("range(abs(net))")}) FROM ({net})) ORDER BY 2 DESC, 1";
    }

    private static DeltaAdd FileOf(DeltaRemove file) => new()
    {
        Path = file.Path,
        Size = file.Size ?? throw new UntrackedRowsException("another program has removed files"),
        PartitionValues = file.PartitionValues,
        DeletionVector = file.DeletionVector,
    };

    private async Task<List<ChangeSplit>> SplitAsync(DeltaSnapshot table, IEnumerable<DeltaAdd> files, CancellationToken ct)
    {
        var (splits, small) = (new List<ChangeSplit>(), new List<DeltaAdd>());
        foreach (var file in files.OrderBy(file => file.ModificationTime).ThenBy(file => file.Path, StringComparer.Ordinal))
        {
            if (small.Count == SplitFiles || small.Sum(one => one.Size) + file.Size > SplitBytes) EndSplit();
            if (file.Size <= SplitBytes)
            {
                small.Add(file);
                continue;
            }

            var groups = await WithFileAsync(table, file, large => Task.FromResult(large.Footer.RowGroups.Count), ct);
            splits.AddRange(Enumerable.Range(0, groups).Select(group => new ChangeSplit([file], []) { RowGroup = group }));
        }

        EndSplit();
        return splits;

        void EndSplit()
        {
            if (small.Count > 0) splits.Add(new ChangeSplit([.. small], []));
            small.Clear();
        }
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
