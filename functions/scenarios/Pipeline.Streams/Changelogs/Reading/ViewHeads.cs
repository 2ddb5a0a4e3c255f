using System.Collections.Concurrent;
using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>The latest table of a live view, and the checkpoints of its writers from just before.</summary>
/// <param name="Table">The table.</param>
/// <param name="Stream">The view's stream; null if it cannot run.</param>
/// <param name="Writers">The writers; empty if the stream cannot run, or is just beginning another generation.</param>
internal sealed record ViewHead(DeltaSnapshot Table, ActiveStream? Stream, IReadOnlyList<WriterHead> Writers)
{
    /// <summary>Differs after each checkpoint of a writer, and after each commit of the table.</summary>
    public string Version => string.Create(CultureInfo.InvariantCulture,
        $"{Table.Metadata.Id} {Table.Version} {Stream?.Definition.Generation} {Writers.Sum(writer => writer.Commit + writer.InTable)}");
}

/// <summary>The last checkpoint of a view's writer.</summary>
/// <param name="Place">The writer.</param>
/// <param name="Tail">The entries that the checkpoint holds. There is at least the checkpoint's own.</param>
/// <param name="Written">The last commit that has changed the table.</param>
/// <param name="InTable">The last commit whose changes, if it has any, the table has.</param>
internal sealed record WriterHead(StreamPlace Place, IReadOnlyList<ChangelogEntry> Tail, long Written, long InTable)
{
    public long Commit => Tail[^1].Commit;

    /// <summary>Whether the writer has removed the rows of earlier generations from the table, ahead of its first commit.</summary>
    public bool HasReset { get; init; }
}

/// <summary>Reads how far live views have come. Checkpoints that have not changed are not downloaded again.</summary>
internal sealed class ViewHeads(StreamCatalog catalog, StateStore states, IPartitionLog log, ViewTables tables)
{
    private const int MaxCached = 4_096;

    private readonly ConcurrentDictionary<StreamPlace, Checkpoint> _cached = new();

    /// <summary>The head of a live view; null if there is no such view. The table is read with the caller's rights.</summary>
    public async Task<ViewHead?> FindAsync(string view, CancellationToken ct)
    {
        // The checkpoints come first. The table then has all that they record as written.
        var (stream, checkpoints) = await LoadAsync(view, ct);
        if (await tables.FindAsync(view, ct) is not { } table) return null;
        if (stream is null) return new ViewHead(table, null, []);
        var hasEnded = checkpoints.Any(one => one.Value.HasEnded || WrittenBy(one.Key with { Generation = one.Key.Generation + 1 }) >= 0);
        if (hasEnded) catalog.Invalidate();
        return new ViewHead(table, stream, hasEnded ? [] : [.. checkpoints.Select(one => HeadOf(one.Key, one.Value))]);

        long? WrittenBy(StreamPlace writer) =>
            table.Transactions.GetValueOrDefault(DatasetSink.IdOf(writer.Origin(0), sink: 0))?.Version;

        WriterHead HeadOf(StreamPlace writer, Checkpoint last)
        {
            var written = WrittenBy(writer) ?? 0;
            var beforePending = last.Pending.Where(output => output.Last > written).Select(output => output.First - 1);
            return new WriterHead(writer, last.Tail, written, Math.Max(written, beforePending.Append(last.Tail[^1].Commit).Min()))
            {
                HasReset = WrittenBy(writer) == 0,
            };
        }
    }

    private async Task<(ActiveStream? Stream, List<KeyValuePair<StreamPlace, Checkpoint>> Checkpoints)> LoadAsync(
        string view, CancellationToken ct)
    {
        AccessContext.Leave();
        var stream = (await catalog.StreamsAsync(ct)).FirstOrDefault(one => one.Compiled.View == view);
        if (stream is null) return (null, []);
        var inputs = await stream.InputsAsync(log, ct);
        List<StreamPlace> writers = stream.Compiled.IsShuffled ? [.. stream.Shuffles]
            : [.. inputs.Select(input => stream.Place(StreamStage.Input, input))];
        var checkpoints = await Concurrent.SelectAsync(writers, writer => LoadAsync(stream, writer, inputs, ct), ct);
        return (stream, [.. writers.Zip(checkpoints, KeyValuePair.Create)]);
    }

    private async Task<Checkpoint> LoadAsync(ActiveStream stream, StreamPlace writer, IReadOnlyList<int> inputs, CancellationToken ct)
    {
        var known = _cached.GetValueOrDefault(writer);
        if (known is { IsQuiet: true } && await states.VersionAsync(writer, ct) == known.ETag) return known;
        var (state, etag) = await states.LoadAsync(writer, ct);
        var pending = state.Outbox.Where(output => output.Kind == OutboxKind.Results && !output.IsTakenBy(0));
        var tail = state.Changelog?.Entries
            ?? [new(state.Commit, EntryKind.Unfollowed, state.Commit > 0 ? WriterProgress.Unknown : BeforeEvents(stream, writer, inputs))];
        if (_cached.Count >= MaxCached) _cached.Clear();
        return _cached[writer] = new Checkpoint(etag, tail, [.. pending.Select(output => (output.Since ?? output.Commit, output.Commit))])
        {
            HasEnded = state.HasEnded,
            IsQuiet = known is not null && known.ETag == etag,
        };
    }

    // A writer that reads views knows its sources only from its first checkpoint on.
    private static WriterProgress? BeforeEvents(ActiveStream stream, StreamPlace writer, IReadOnlyList<int> inputs)
    {
        IReadOnlyList<int> own = writer.Stage == StreamStage.Shuffle ? inputs : [writer.Partition];
        if (writer.Stage == StreamStage.Input && ViewHub.Is(stream.Spec.Sources[HubPartition.Of(writer.Partition).Source].Hub)) return null;
        return new WriterProgress([.. own.Select(input => SourcePosition.Of(stream, input, -1))], 0, null);
    }

    // Pending: the commits that each output stands for which the table had not taken.
    private sealed record Checkpoint(string? ETag, IReadOnlyList<ChangelogEntry> Tail, IReadOnlyList<(long First, long Last)> Pending)
    {
        public bool HasEnded { get; init; }

        /// <summary>Whether the last two reads found this version.</summary>
        public bool IsQuiet { get; init; }
    }
}
