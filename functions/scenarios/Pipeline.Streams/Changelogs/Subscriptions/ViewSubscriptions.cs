using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>What a subscriber asks for.</summary>
/// <param name="Cursor">The cursor of its last page; null for the first page.</param>
/// <param name="Filter">The keys that it wants.</param>
/// <param name="Top">The maximum number of rows.</param>
/// <param name="Wait">How long to wait for a change.</param>
internal sealed record PageRequest(ChangeCursor? Cursor, ChangeFilter Filter, int Top, TimeSpan Wait);

/// <summary>Serves the changelog of a live view in pages. The cursor has all state, and a page is read with its user's rights.</summary>
internal sealed class ViewSubscriptions(
    DatasetCatalog datasets, ViewHeads heads, ViewRouter router, Changelog changelog, ViewFollowers followers, ChangeSignals signals,
    SubscriberPace pace, StreamOptions options, TimeProvider time)
{
    // For the writers on other instances.
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(500);

    private readonly SharedViews _shared = new(time);

    /// <summary>The page after a cursor, or the first. It waits some time for a change, unless waiting is billed.</summary>
    /// <exception cref="ConflictException">The dataset is no live view.</exception>
    public async Task<ViewChanges> ReadAsync(string name, PageRequest request, CancellationToken ct)
    {
        if (options.ScalesToZero) return await ReadOnAzureAsync(name, request, ct);
        var (view, started) = ((await datasets.FindAsync(name, ct)).Name, time.GetTimestamp());
        var (cursor, isReset) = (request.Cursor, false);
        while (true)
        {
            var published = signals.NextAsync(view);
            var head = await FindHeadAsync(view, ct);
            await AdmitAsync(view, ct);
            if (ReferenceEquals(cursor, request.Cursor)) cursor = await CoveredAsync(cursor, head, ct);
            var columns = ColumnsOf(head);
            var page = await ReadAsync(head, columns, cursor, request, ct);
            isReset |= page.IsReset;
            var isComplete = IsAtCut(page.Next, head);
            var endsChange = isComplete && (isReset || !IsAtCut(request.Cursor!, head));
            if (page.Rows.Count > 0 || endsChange || time.GetElapsedTime(started) >= request.Wait)
                return ChangesOf(page with { IsReset = isReset }, head, columns);

            var isUnderWay = !isComplete && !page.IsReset && page.Next.ToString() != cursor!.ToString();
            cursor = page.Next;
            if (isUnderWay) continue;
            await published.WaitAsync(s_pollInterval, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
        }
    }

    // A subscriber that ignores the pause would send dozens of requests a second, which costs more than holding one.
    private async Task<ViewChanges> ReadOnAzureAsync(string name, PageRequest request, CancellationToken ct)
    {
        var changes = await ReadAtOnceAsync(name, request, ct);
        if (request.Wait == TimeSpan.Zero || changes.Cursor != request.Cursor?.ToString()) return changes;
        if (pace.IsRepeated(name, changes.Cursor))
        {
            await Task.Delay(TimeSpan.FromSeconds(Math.Min(changes.RetryAfterSeconds ?? 0, request.Wait.TotalSeconds)), time, ct);
            changes = await ReadAtOnceAsync(name, request, ct);
        }

        pace.NoteAnswer(name, changes.Cursor);
        return changes;
    }

    private async Task<ViewChanges> ReadAtOnceAsync(string name, PageRequest request, CancellationToken ct)
    {
        var shared = await _shared.GetAsync(name, request.Cursor, async () =>
        {
            var dataset = await datasets.FindAsync(name, ct);
            var head = await FindHeadAsync(dataset.Name, ct);
            await AdmitAsync(dataset.Name, ct);
            return new SharedView(dataset, head);
        }, ct);

        // Another user may have read the view, so these are the checks that reading makes.
        var (view, head) = (shared.Dataset.Name, shared.Head);
        if (IGuardedStore.Of(datasets.Store) is { } guard)
            await guard.EnsureReadableAsync(DatasetFolders.Container, DeltaPath.LastCheckpoint(view), ct);
        await datasets.Access.EnsureVersionAsync(shared.Dataset, null, ct);
        await AdmitAsync(view, ct);
        request = request with { Cursor = await CoveredAsync(request.Cursor, head, ct) };
        var changes = await shared.GetPageAsync(request, async () =>
        {
            var columns = ColumnsOf(head);
            return ChangesOf(await ReadAsync(head, columns, request.Cursor, request, ct), head, columns);
        }, ct);
        var isUnderWay = !changes.IsConsistent && changes.Cursor != request.Cursor?.ToString();
        // The changelog is ahead of the table, whose last commit may still be from before the rest.
        var wait = pace.NextWait(head, hasChanges: !changes.Reset && changes.Inserted.Count + changes.Deleted.Count > 0);
        return changes with { RetryAfterSeconds = isUnderWay ? 0 : Math.Round(wait.TotalSeconds, 3) };
    }

    private async Task<ViewHead> FindHeadAsync(string view, CancellationToken ct) => await heads.FindAsync(view, ct)
        ?? throw new ConflictException($"'{view}' is not a live view, so it has no changelog. Query it instead.");

    private async Task AdmitAsync(string view, CancellationToken ct)
    {
        // The rows may come from the changelog alone, which the grants of the table's files do not guard.
        await DataAccess.Of(datasets.Store).EnsureAsync(DataUse.Dataset(view), Privilege.Select, ct);
        await followers.SubscribeAsync(StreamingViews.StreamOf(view), ct);
    }

    // Null for a cursor from before the user's grant, so that they start again with the current rows.
    private async Task<ChangeCursor?> CoveredAsync(ChangeCursor? cursor, ViewHead head, CancellationToken ct)
    {
        if (cursor is null || cursor.To.Version == ViewPosition.NoRows) return cursor;
        var earliest = cursor.From.Version == ViewPosition.NoRows ? cursor.To : cursor.From;
        return await new VersionReader(datasets).IsCoveredAsync(head.Table, earliest.Version, ct) ? cursor : null;
    }

    private static IReadOnlyList<ColumnSchema> ColumnsOf(ViewHead head) => DatasetCatalog.SnapshotOf(head.Table, []).Table("view").Columns;

    private static ViewChanges ChangesOf(Page page, ViewHead head, IReadOnlyList<ColumnSchema> columns)
    {
        var rows = page.Rows.ToLookup(row => row.IsDelete, row => JsonElement.Parse(JsonRows.QuoteNonFinite(row.Json)));
        return new ViewChanges(
            [.. columns.Select(column => new ResultColumn(column.Name, column.Type))], page.IsReset, [.. rows[true]], [.. rows[false]],
            IsAtCut(page.Next, head), page.Next.ToString());
    }

    // A stream that does not run publishes nothing more, so its table is all that there is.
    private static bool IsStopped(ViewHead head) => head.Stream?.Definition.Status != StreamStatus.Running;

    private static bool IsAtCut(ChangeCursor cursor, ViewHead head) =>
        cursor.IsAtPosition && (cursor.To.Writers.Count > 0 || (IsStopped(head) && cursor.To.Version == head.Table.Version));

    private async Task<Page> ReadAsync(
        ViewHead head, IReadOnlyList<ColumnSchema> columns, ChangeCursor? cursor, PageRequest request, CancellationToken ct)
    {
        var start = ChangeCursor.StartOf(head.Table, request.Filter);
        var values = string.Join(", ", columns.Select(column => ResultValues.Json(SqlText.Name(column.Name), column.Type)));
        var projection = new ChangeProjection(
            [.. columns.Select(one => one.Name)], $"json_array({values})", request.Filter.ConditionOver(columns));
        try
        {
            if (cursor?.Table == start.Table && cursor.To.Version <= head.Table.Version)
                return await ContinueAsync(head, cursor, projection, request.Top, ct);
        }
        catch (UntrackedRowsException)
        {
            // The subscriber has fallen behind the changelog.
        }

        request.Filter.Check(columns);
        try
        {
            return await ContinueAsync(head, start, projection, request.Top, ct) with { IsReset = true };
        }
        catch (UntrackedRowsException)
        {
            // An erasure has just deleted entries, whose rows the table is about to get.
            return new Page([], start) { IsReset = true };
        }
    }

    private async Task<Page> ContinueAsync(ViewHead head, ChangeCursor at, ChangeProjection projection, int top, CancellationToken ct)
    {
        if (at.IsAtPosition) at = at with { To = await NextPositionAsync(head, at.From, ct) };
        // Before any row is read, so that no row is retracted which an erasure has deleted from the table.
        var end = await router.RebaseAsync(head, at.To, skipsErasures: false, ct);
        var splits = await changelog.ChangesAsync(head, at.From, at.To, skipsErasures: false, ct);
        var rows = at.Split >= splits.Count ? []
            : await changelog.ReadAsync(head.Table, splits[(int)at.Split], projection, (at.Row, top + 1), ct).FirstOrDefaultAsync(ct) ?? [];
        var next = rows.Count > top ? at with { Row = at.Row + top } : at with { Split = Math.Min(at.Split, splits.Count) + 1, Row = 0 };
        return new Page([.. rows.Take(top)], next.Split >= splits.Count ? at.At(end) : next);
    }

    private async Task<ViewPosition> NextPositionAsync(ViewHead head, ViewPosition from, CancellationToken ct)
    {
        if (from.Version != ViewPosition.NoRows && head.Table.Version - from.Version > ViewTables.MaxCommits)
            return ViewPosition.At(from.Version + ViewTables.MaxCommits);
        if (await FindCutAsync(head, from, ct) is { } cut) return cut;
        return IsStopped(head) && from.Writers.Count == 0 ? ViewPosition.At(head.Table.Version) : from;
    }

    private async Task<ViewPosition?> FindCutAsync(ViewHead head, ViewPosition from, CancellationToken ct)
    {
        AccessContext.Leave();
        return await router.FindAsync(head, from, prefersTable: true, ct) is { } route && ConsistentCut.Find(route.Writers) is { } stops
            ? route.PositionAt(stops) : null;
    }

    private sealed record Page(List<RowChange> Rows, ChangeCursor Next)
    {
        public bool IsReset { get; init; }
    }
}
