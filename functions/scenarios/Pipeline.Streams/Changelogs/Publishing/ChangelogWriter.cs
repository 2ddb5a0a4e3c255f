namespace Pipeline.Streams;

/// <summary>
/// Publishes the checkpoints of a view's writer. A checkpoint's entry commits with the state, in the same conditional write, so readers
/// see each change once, together with its watermark and the source positions that it covers.
/// </summary>
internal sealed class ChangelogWriter(PartitionSession session, WorkerServices services)
{
    // The outputs of a backlog are not worth writing twice.
    private const long MaxPublishedBytes = 4 << 20;

    private readonly List<ChangelogEntry> _outputs = [];
    private DateTimeOffset? _sweepAt = session.State.Changelog?.SweepAt;
    private string? _archived;

    /// <summary>Whether readers cannot stop at the last checkpoint, although the writer owes no output any more.</summary>
    public bool LacksProgress => session.Pace.IsFollowed && !session.Totals.IsOwing
        && (session.State.Changelog?.Entries is not [.., { Progress: { } last }] || (last.Time?.IsIdle == false && HasBecomeIdle));

    /// <summary>Whether the next checkpoint has changes that readers find only in the table, which should then commit at once.</summary>
    public bool NeedsTable { get; private set; }

    private ActiveStream Stream => session.Stream;

    // The clock has emitted the last rows that waited, without another commit.
    private bool HasBecomeIdle => session.State.Progress?.Time?.IsIdle == true && Stream.Query.HasHistory && !HoldsRows();

    /// <summary>Adds a result, whose rows are in a local file, to the next entry.</summary>
    public async Task AddAsync(OutboxEntry output, string file, CancellationToken ct)
    {
        if (!session.Pace.IsFollowed) return;
        var isLarge = output.Blob!.Bytes > MaxPublishedBytes && !Stream.Query.IsTotal;
        var entry = new ChangelogEntry(output.Commit, EntryKind.InTable, null);
        if (!isLarge && await new ChangedRows(session, services.States).FindAsync(output, file, ct) is { } changed)
        {
            using (changed)
            {
                entry = entry with
                {
                    Kind = EntryKind.Published,
                    Added = await PutAsync(changed.Added),
                    Removed = await PutAsync(changed.Removed),
                };
            }
        }

        NeedsTable |= entry.Kind == EntryKind.InTable && !isLarge;
        _outputs.Add(entry);

        async Task<StateBlob?> PutAsync(string? rows) =>
            rows is null ? null : await services.Changelogs.PutAsync(session.Place, output.Commit, rows, ct);
    }

    /// <summary>The changelog of a checkpoint that is about to be written.</summary>
    /// <param name="next">The checkpoint.</param>
    /// <param name="results">How many results the checkpoint has for the sinks.</param>
    /// <param name="ct">Cancels the work.</param>
    public async Task<ChangelogTail?> AppendAsync(PartitionState next, int results, CancellationToken ct)
    {
        _archived = null;
        var tail = session.State.Changelog;
        if (next.Commit == session.State.Commit) return tail is null ? null : tail with { SweepAt = _sweepAt };

        var entries = (tail?.Entries ?? []).Where(entry => session.Pace.IsFollowed || entry.Kind != EntryKind.Unfollowed).ToList();
        if (entries is [var first, ..] && ChangelogStore.SegmentOf(first.Commit) != ChangelogStore.SegmentOf(next.Commit))
        {
            _archived = await services.Changelogs.ArchiveAsync(session.Place, entries, ct);
            entries.Clear();
        }

        entries.Add(EntryOf(next.Commit, results) with { Progress = ProgressOf(next) });
        var mayHaveFiles = _archived is not null || entries[^1].Blobs().Any(blob => blob.Path is not null)
            || (tail is null && Stream.Definition.Generation > 1);
        if (mayHaveFiles) _sweepAt ??= services.Time.GetUtcNow() + ChangelogStore.SweepInterval;
        return new ChangelogTail(entries, _sweepAt);
    }

    /// <summary>Notes that the checkpoint was written, and wakes the readers on this instance.</summary>
    public void Committed()
    {
        _outputs.Clear();
        NeedsTable = false;
        Notify();
    }

    /// <summary>Wakes the readers on this instance.</summary>
    public void Notify()
    {
        if (session.Pace.IsFollowed) services.Signals.Notify(Stream.Compiled.View!);
    }

    /// <summary>Deletes the segment of a checkpoint that was fenced: an erasure may have taken rows out of its entries meanwhile.</summary>
    public Task DiscardAsync(CancellationToken ct) => services.States.RemoveAsync(_archived is null ? [] : [_archived], ct);

    /// <summary>Deletes expired files, if that is due.</summary>
    /// <returns>Whether the checkpoint must record the next sweep.</returns>
    public async Task<bool> SweepAsync(CancellationToken ct)
    {
        var now = services.Time.GetUtcNow();
        if (!(now >= _sweepAt)) return false;
        _sweepAt = await services.Changelogs.SweepAsync(Stream, ct) ? now + ChangelogStore.SweepInterval : null;
        return true;
    }

    private ChangelogEntry EntryOf(long commit, int results)
    {
        if (!session.Pace.IsFollowed) return new ChangelogEntry(commit, EntryKind.Unfollowed, null);
        // The first commit of a replay removes the rows of earlier generations from the table.
        var isComplete = _outputs.Count == results && !(commit == 1 && Stream.Definition.IsReplay);
        return _outputs switch
        {
            [] when isComplete => new ChangelogEntry(commit, EntryKind.Published, null),
            [var only] when isComplete => only,
            _ => new ChangelogEntry(commit, EntryKind.InTable, null),
        };
    }

    // The processor knows what was read. Windows and buffered events hold the watermark of the result back.
    private WriterProgress? ProgressOf(PartitionState next)
    {
        if (next.Progress is not { } read || session.Totals.IsOwing) return null;
        if (read.Time is not { } input || Stream.Query.Plan.TimeAttributes.Count == 0) return read with { Time = null };
        if (Stream.Query.Plan is Sql.RowPlan) return read;
        var emitted = input with
        {
            Watermark = EmittedUpTo(next.Position),
            IsIdle = input.IsIdle && !HoldsRows(),
            Slowest = null,
            ExpectsEvents = input.ExpectsEvents && Stream.Query.IsWindowed,
            PassesLateEvents = false,
        };
        return read with { Time = emitted };
    }

    private long? EmittedUpTo(StreamPosition position) => Stream.Query switch
    {
        { IsWindowed: true } => Known(position.Watermark),
        { History: { Waits: false } join } => Known(position.Horizon) - join.Tables.Max(table => Math.Max(table.Keep, table.Reach)),
        _ => Known(position.Horizon),
    };

    private static long? Known(long time) => time > Micros.Earliest ? time : null;

    // Whether the clock is still going to emit rows.
    private bool HoldsRows() => Stream.Query.IsWindowed
        ? session.Task.CompletionOf(1) > session.Task.ClosedTo
        : session.IdleClock.WillAdvance;
}
