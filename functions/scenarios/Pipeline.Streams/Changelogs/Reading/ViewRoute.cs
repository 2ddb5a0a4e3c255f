using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>The positions of a view that a reader can go to next.</summary>
/// <param name="Version">The version of the table that those positions build on.</param>
/// <param name="Writers">Where the reader can stop in the changelog of each writer.</param>
internal sealed record ViewRoute(long Version, IReadOnlyList<WriterRoute> Writers)
{
    /// <summary>The position with one stop for each writer.</summary>
    public ViewPosition PositionAt(IEnumerable<ChangelogEntry> stops) => new(Version, Writers[0].Place.Generation,
        [.. Writers.Zip(stops, (writer, stop) =>
            new WriterPosition(writer.Place.Stage, writer.Place.Partition, writer.InTable, stop.Commit))]);
}

/// <summary>Where a reader can stop in the changelog of one writer.</summary>
/// <param name="Place">The writer.</param>
/// <param name="InTable">The writer's last commit that the version of the table has.</param>
/// <param name="Stops">The entries that have a progress, oldest first. All changes up to each of them can be read.</param>
internal sealed record WriterRoute(StreamPlace Place, long InTable, IReadOnlyList<ChangelogEntry> Stops);

/// <summary>Finds the way from a reader's position towards the head of a view: by the published entries, or else over the table.</summary>
internal sealed class ViewRouter(ChangelogStore store, ViewTables tables)
{
    // Further behind, the table has the same changes in far fewer files.
    private const int FarBehind = 256;
    private const int MaxEntries = 1_024;

    /// <summary>The route; null while the view's checkpoints show none.</summary>
    /// <param name="head">The view.</param>
    /// <param name="from">The reader's position.</param>
    /// <param name="prefersTable">Whether a reader that is far behind skips to the table's latest version.</param>
    /// <param name="ct">Cancels the reads.</param>
    /// <exception cref="UntrackedRowsException">The position is not one of this view.</exception>
    public async Task<ViewRoute?> FindAsync(ViewHead head, ViewPosition from, bool prefersTable, CancellationToken ct)
    {
        if (head.Writers.Count == 0 || from.Generation > head.Writers[0].Place.Generation) return null;
        foreach (var writer in head.Writers.Where(writer => from.Of(writer.Place)?.Commit > writer.Commit))
        {
            // The states of a generation are deleted when the next generation begins.
            return writer.Commit == 0 ? null : throw new UntrackedRowsException("its stream has gone back to an earlier checkpoint");
        }

        var writers = new List<WriterRoute>();
        foreach (var writer in head.Writers)
        {
            if (from.Of(writer.Place) is not { } own || (prefersTable && writer.Commit - own.Commit > FarBehind)) break;
            var run = await RunAsync(writer, own.Commit, ct);
            if ((run is [.., var last] ? last.Commit : own.Commit) < Math.Min(writer.InTable, own.Commit + MaxEntries)) break;
            writers.Add(new WriterRoute(writer.Place, own.InTable, run.FindAll(entry => entry.Progress is not null)));
        }

        var isPublished = writers.Count == head.Writers.Count && writers.Count == from.Writers.Count && !MayLackReset(head, from);
        return isPublished ? new ViewRoute(from.Version, writers) : await OverTableAsync(head, from, ct);
    }

    /// <summary>
    /// The same rows, counted from the latest version of the table if the reader has all that the writers have put there.
    /// </summary>
    /// <param name="head">The view.</param>
    /// <param name="position">The reader's position.</param>
    /// <param name="skipsErasures">Whether the reader keeps rows that an erasure or the retention deletes.</param>
    /// <param name="ct">Cancels the reads.</param>
    /// <exception cref="UntrackedRowsException">The table has lost rows, or the commits since the position have expired.</exception>
    public async Task<ViewPosition> RebaseAsync(ViewHead head, ViewPosition position, bool skipsErasures, CancellationToken ct)
    {
        var hasAll = head.Writers.Count > 0 && head.Writers.Count == position.Writers.Count
            && head.Writers.All(writer => position.Of(writer.Place)?.Commit >= writer.Written);
        if (!hasAll || head.Table.Version <= position.Version || MayLackReset(head, position)) return position;
        await tables.EnsureOnlyWritersChangedAsync(head.Table, position.Version, skipsErasures, ct);
        var writers = position.Writers.Zip(head.Writers, (own, writer) => own with { InTable = Math.Min(own.Commit, writer.InTable) });
        return position with { Version = head.Table.Version, Writers = [.. writers] };
    }

    // No entry tells of a reset, so only the table has its deletes.
    private static bool MayLackReset(ViewHead head, ViewPosition position) =>
        head.Table.Version > position.Version && head.Writers.Any(writer => writer.HasReset && position.Of(writer.Place)?.Commit == 0);

    private async Task<ViewRoute> OverTableAsync(ViewHead head, ViewPosition from, CancellationToken ct)
    {
        var writers = new List<WriterRoute>();
        foreach (var writer in head.Writers)
        {
            var read = from.Of(writer.Place)?.Commit ?? 0;
            // The table also stands for the commits before entries that change nothing, where another view may have stopped.
            var inTable = writer.InTable;
            while (inTable > read && writer.Tail.Any(entry => entry.Commit == inTable && entry.IsEmpty)) inTable--;
            var run = await RunAsync(writer, inTable, ct);
            writers.Add(new WriterRoute(writer.Place, inTable, run.FindAll(entry => entry.Progress is not null && entry.Commit >= read)));
        }

        return new ViewRoute(head.Table.Version, writers);
    }

    // The entry of a commit, if it is retained, and those after it as far as they have their changes.
    private async Task<List<ChangelogEntry>> RunAsync(WriterHead writer, long commit, CancellationToken ct)
    {
        var archived = await store.ReadAsync(writer.Place, commit, Math.Min(writer.Tail[0].Commit - 1, commit + MaxEntries), ct);
        var entries = archived.Concat(writer.Tail).ToList();
        var later = entries.Where(entry => entry.Commit > commit)
            .TakeWhile((entry, index) => entry.Commit == commit + 1 + index && entry.Kind == EntryKind.Published);
        return [.. entries.Where(entry => entry.Commit == commit), .. later];
    }
}
