using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Reads the tables of live views: their versions, and the files that commits add and remove.</summary>
internal sealed class ViewTables(DatasetCatalog datasets)
{
    /// <summary>How many commits are read at once.</summary>
    public const int MaxCommits = 200;

    /// <summary>The latest version of a live view; null if there is no such view.</summary>
    public async Task<DeltaSnapshot?> FindAsync(string view, CancellationToken ct) =>
        await datasets.Log.FindAsync(view, ct) is var table && StreamingViews.Of(table) is not null ? table : null;

    /// <summary>The latest version of a view that a stream reads.</summary>
    /// <exception cref="EventHubException">There is no such view.</exception>
    public async Task<DeltaSnapshot> GetAsync(string view, CancellationToken ct) => await FindAsync(view, ct) ?? throw Missing(view);

    public static EventHubException Missing(string view) => new($"There is no live view '{view}'. Create it, or change the stream.");

    /// <summary>The net changes between two versions, as the files that join the table and those that leave it.</summary>
    /// <param name="table">The table, at the later version or after it.</param>
    /// <param name="versions">The earlier version or <see cref="ViewPosition.NoRows"/>, and the later version.</param>
    /// <param name="skipsErasures">Whether what an erasure or the retention deletes is left out, and is no reason to fail.</param>
    /// <param name="ct">Cancels the reads.</param>
    /// <exception cref="UntrackedRowsException">The changes are no longer retained, or rows were erased.</exception>
    public async Task<(List<DeltaAdd> Added, List<DeltaAdd> Removed)> ChangesAsync(
        DeltaSnapshot table, (long From, long To) versions, bool skipsErasures, CancellationToken ct)
    {
        if (versions is (ViewPosition.NoRows, not ViewPosition.NoRows))
        {
            var read = versions.To == table.Version ? table : await TableDiff.ReadVersionAsync(datasets.Log, table, versions.To, ct);
            return ([.. read.Files.Values], []);
        }

        var commits = await CommitsAsync(table, versions, skipsErasures, ct);
        var added = commits.SelectMany(commit => commit.Added).Select(file => (File: file, Sign: 1));
        var removed = commits.SelectMany(commit => commit.Removed).Select(file => (File: FileOf(file), Sign: -1));
        var net = added.Concat(removed).GroupBy(one => one.File.Key).ToLookup(same => same.Sum(one => one.Sign), same => same.First().File);
        return ([.. net[1]], [.. net[-1]]);
    }

    /// <summary>Checks that only the view's stream has changed rows since a version, so that its changelog has all changes.</summary>
    /// <exception cref="UntrackedRowsException">Something else has changed rows, or the commits are no longer retained.</exception>
    public async Task EnsureOnlyWritersChangedAsync(DeltaSnapshot table, long since, bool skipsErasures, CancellationToken ct)
    {
        var writers = $"{StreamingViews.StreamOf(table.Dataset)}/0/";
        for (var from = since; from < table.Version; from += MaxCommits)
        {
            var commits = await CommitsAsync(table, (from, Math.Min(table.Version, from + MaxCommits)), skipsErasures, ct);
            if (commits.Exists(commit => commit.ChangesRows
                && !commit.Applications.Any(id => id.StartsWith(writers, StringComparison.Ordinal))))
                throw new UntrackedRowsException("another program has changed its rows");
        }
    }

    private async Task<List<TableCommit>> CommitsAsync(
        DeltaSnapshot table, (long From, long To) versions, bool skipsErasures, CancellationToken ct)
    {
        var numbers = Enumerable.Range(1, (int)(versions.To - versions.From)).Select(step => versions.From + step).ToList();
        var commits = new List<TableCommit>();
        foreach (var commit in await Concurrent.SelectAsync(numbers, number => datasets.Log.CommitAtAsync(table, number, ct), ct))
        {
            if (commit is null) throw TableDiff.Expired();
            var isErasure = DeltaOperations.IsDelete(commit.Operation);
            if (isErasure && skipsErasures) continue;
            // A retraction would copy the erased values to its reader.
            if (isErasure || commit.Kind == CommitKind.Erased) throw new UntrackedRowsException("rows were erased or have expired");
            commits.Add(commit);
        }

        return commits;
    }

    private static DeltaAdd FileOf(DeltaRemove file) => new()
    {
        Path = file.Path,
        Size = file.Size ?? throw new UntrackedRowsException("another program has removed files"),
        PartitionValues = file.PartitionValues,
        DeletionVector = file.DeletionVector,
    };
}
