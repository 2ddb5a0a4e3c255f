using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Lets the subscribers that ask at about the same time share one read of their view. Callers check each user's rights.</summary>
internal sealed class SharedViews(TimeProvider time)
{
    // Shorter than the time between two requests of one subscriber.
    private static readonly TimeSpan s_lifetime = TimeSpan.FromSeconds(1);

    private readonly SharedReads<string, (SharedView View, long ReadAt)> _views = new();

    /// <summary>A view as it was a moment ago, but never from before a cursor.</summary>
    public async Task<SharedView> GetAsync(string name, ChangeCursor? cursor, Func<Task<SharedView>> read, CancellationToken ct)
    {
        _views.RemoveAll(known => time.GetElapsedTime(known.ReadAt) >= s_lifetime);
        var (view, _) = await _views.GetAsync(name, async () => (await read(), time.GetTimestamp()), ct);
        // Another instance may have given out the cursor.
        return cursor is null || view.Has(cursor.To) ? view : await read();
    }
}

/// <summary>One state of a view, with the pages that subscribers have read from that state.</summary>
internal sealed record SharedView(DatasetSnapshot Dataset, ViewHead Head)
{
    private const int MaxRows = 100_000;

    private readonly SharedReads<string, ViewChanges> _pages = new();
    private int _rows;

    public bool Has(ViewPosition position) => position.Version <= Head.Table.Version
        && (position.Writers.Count == 0 || position.Generation <= Head.Stream?.Definition.Generation)
        && Head.Writers.All(writer => !(position.Of(writer.Place)?.Commit > writer.Commit));

    public Task<ViewChanges> GetPageAsync(PageRequest request, Func<Task<ViewChanges>> read, CancellationToken ct)
    {
        if (Volatile.Read(ref _rows) > MaxRows) _pages.RemoveAll(_ => true);
        return _pages.GetAsync($"{request.Cursor} {request.Top}{request.Filter}", async () =>
        {
            var page = await read();
            Interlocked.Add(ref _rows, page.Deleted.Count + page.Inserted.Count);
            return page;
        }, ct);
    }
}
