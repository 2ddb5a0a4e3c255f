using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Sends the output of commits: results to the sinks, late events to the side output, poison to quarantine, partial rows to the shuffle. What a
/// sink gathers stays here, in the state of the partition, until the sink has taken it.</summary>
/// <param name="stream">The stream.</param>
/// <param name="place">The partition.</param>
/// <param name="services">What all workers share.</param>
/// <param name="folder">For files that are read back from the store.</param>
/// <param name="state">The last commit.</param>
/// <param name="replay">What the generation makes again; null where it makes nothing again.</param>
internal sealed class Outbox(
    ActiveStream stream, StreamPlace place, WorkerServices services, TaskFolder folder, PartitionState state, StreamReplay? replay)
{
    // So much is sent though the time has not come: all of it is written with each commit.
    private const int MostGathered = 500;
    private const int MostWindows = 5_000;
    private const long MostBytes = 64 << 20;

    private static readonly TimeSpan s_upsertInterval = TimeSpan.FromSeconds(1);

    private readonly IReadOnlyList<ColumnSchema> _eventColumns =
        [.. EventDecoder.SchemaOf(stream.Spec).Select(c => c.ToColumn()), new(EventBatch.EnqueuedTimeColumn, "TIMESTAMP"), new(EventBatch.SequenceNumberColumn, "BIGINT")];

    private readonly List<OutboxEntry> _unsent = [.. state.Outbox];
    private readonly Dictionary<StateBlob, string> _files = [];
    private readonly IReadOnlyList<SinkReceiver> _receivers =
    [
        // An alert does not wait for the commit of a table.
        .. stream.Compiled.Sinks.Select((sink, i) => new SinkReceiver(OutboxKind.Results, i, sink, $"sink {i}"))
            .OrderBy(receiver => receiver.Sink is not AlertSink),
        .. stream.Compiled.LateSink is { } late ? [new SinkReceiver(OutboxKind.Late, 0, late, "the side output of late events")] : Array.Empty<SinkReceiver>(),
    ];

    // A replay begins with what the first seconds give, so that old results go when there are new ones.
    private readonly Dictionary<SinkReceiver, long> _gatheredAt = [];
    private long? _upsertedAt;

    // False while a table may have an output of which the outbox does not know that: after a restart, and after a failure.
    private bool _knowsTables = state.Outbox.Count == 0;

    /// <summary>What the sinks could not do with the output.</summary>
    public SinkReport Report { get; } = new(stream, state.Alarms, services.Time);

    /// <summary>What is committed and not sent yet, oldest first.</summary>
    public IReadOnlyList<OutboxEntry> Unsent => _unsent;

    /// <summary>Whether some output stays here until there is more.</summary>
    public bool Gathers => _receivers.Any(r => r.Sink.Gathers > TimeSpan.Zero);

    /// <summary>
    /// Whether running totals are emitted more often than their tables commit. A table then takes only the last of the outputs that wait.
    /// </summary>
    public bool MergesTotals { get; set; }

    /// <summary>Whether the first commit of the generation must reach the sinks even if it has no output.</summary>
    public bool Begins => replay is not null && Gathers;

    /// <summary>Remembers the local file that a blob was made of, so that it need not be read back.</summary>
    public void Keep(StateBlob blob, string file) => _files[blob] = file;

    /// <summary>Adds the output of a commit.</summary>
    public void Add(IEnumerable<OutboxEntry> committed) => _unsent.AddRange(committed);

    /// <summary>Has the table of a view take the unsent results at once: they were not published, and now the view has a reader.</summary>
    public void AwaitAll()
    {
        for (var i = 0; i < _unsent.Count; i++)
            _unsent[i] = _unsent[i] with { IsAwaited = _unsent[i].Kind == OutboxKind.Results };
    }

    /// <summary>Sends what is unsent, oldest first. After a failure, the next call goes on with what failed.</summary>
    /// <param name="fence">Tells whether this host still owns the partition.</param>
    /// <param name="isLast">Whether sinks that gather are to take what there is.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    /// <exception cref="SinkFailedException">Something could not be sent; the message says which sink and why.</exception>
    public async Task PublishAsync(IStreamFence fence, bool isLast, CancellationToken cancellationToken)
    {
        if (_unsent.Count == 0) return;
        var knewTables = _knowsTables;
        _knowsTables = false;
        if (MergesTotals)
        {
            await SendAtOnceAsync(fence, upserts: false, cancellationToken);
            if (knewTables) MergeTotals();
        }

        if (!MergesTotals || !knewTables || isLast || _unsent.Exists(e => e.IsAwaited)
            || _upsertedAt is not { } last || services.Time.GetElapsedTime(last) >= s_upsertInterval)
        {
            await SendAtOnceAsync(fence, upserts: true, cancellationToken);
            _upsertedAt = services.Time.GetTimestamp();
        }

        foreach (var receiver in _receivers.Where(r => r.Sink.Gathers > TimeSpan.Zero))
            await GatherAsync(receiver, fence, isLast, cancellationToken);
        _unsent.Where(IsDone).ToList().ForEach(Sent);
        _knowsTables = true;
    }

    // An output that only tables still wait for gives way to the next, which then replaces what that output would have replaced.
    private void MergeTotals()
    {
        var results = _unsent.FindAll(e => e.Kind == OutboxKind.Results);
        if (results is not [.., { Blob: not null, IsPart: false } earlier, { Blob: not null, IsPart: false } later]
            || !(earlier.Taken ?? []).Order().SequenceEqual((later.Taken ?? []).Order())
            || !_receivers.All(r => r.Kind != OutboxKind.Results || later.IsTakenBy(r.Index) || r.Sink is DatasetSink or UpsertSink))
            return;
        _unsent[_unsent.IndexOf(later)] = later with
        {
            Base = earlier.Base is { } replaced
                ? replaced with { RepeatsAll = replaced.RepeatsAll || later.Base?.RepeatsAll == true } : null,
            Since = earlier.Since ?? earlier.Commit,
            IsAwaited = earlier.IsAwaited || later.IsAwaited,
            EndsCycle = earlier.EndsCycle || later.EndsCycle,
        };
        Sent(earlier);
    }

    private async Task SendAtOnceAsync(IStreamFence fence, bool upserts, CancellationToken cancellationToken)
    {
        foreach (var commit in _unsent.ToLookup(e => e.Commit))
        {
            // A commit has one message for each partition of the shuffle; they are sent in parallel.
            var messages = commit.Where(e => e.Kind == OutboxKind.Shuffle).ToList();
            if (messages.Count > 0)
            {
                if (messages[0].EndsCycle) await services.Working.WaitForOthersAsync(place);
                await TryAsync("the shuffle hub", () => Task.WhenAll(messages.Select(e => SendAsync(e, cancellationToken))), cancellationToken);
                messages.ForEach(Sent);
            }
            foreach (var entry in commit.Where(e => e.Kind != OutboxKind.Shuffle))
                await PublishAsync(entry, fence, upserts, cancellationToken);
        }
    }

    /// <summary>Tells the sinks that a new generation begins. Those that gather learn it with its first output.</summary>
    /// <param name="fence">Tells whether this host still owns the partition.</param>
    /// <param name="cancellationToken">Cancels the work; the call is repeated.</param>
    public async Task ResetAsync(IStreamFence fence, CancellationToken cancellationToken)
    {
        var continuing = stream.DeliveredRows is null ? [] : stream.Compiled.AppendOnlySinks;
        foreach (var receiver in _receivers.Where(r => r.Sink.Gathers == TimeSpan.Zero && !continuing.Contains(r.Index)))
        {
            await (receiver.Sink is DatasetSink dataset ? dataset.ResetAsync(place.Origin(0), replay!, fence, cancellationToken)
                : receiver.Sink.ResetAsync(place.Origin(0), replay?.Since, fence, cancellationToken));
        }
    }

    private async Task PublishAsync(OutboxEntry entry, IStreamFence fence, bool upserts, CancellationToken cancellationToken)
    {
        if (entry.Kind == OutboxKind.Poison)
        {
            await TryAsync("quarantine", () => QuarantineAsync(entry, cancellationToken), cancellationToken);
            Sent(entry);
            return;
        }

        foreach (var receiver in _receivers.Where(r => r.Sink.Gathers == TimeSpan.Zero && r.Kind == entry.Kind && !entry.IsTakenBy(r.Index)))
        {
            if (!upserts && receiver.Sink is UpsertSink) continue;
            if (entry.Blob is not null)
            {
                using var scratch = ScratchFor([entry], receiver);
                var output = await OutputAsync(entry, receiver, scratch, cancellationToken) with { Report = Report };
                Report.IsPart = entry.IsPart;
                await TryAsync(receiver.Name, () => TotalsChanges.PublishAsync(
                    receiver.Sink, output, entry.Base, stream, services.States, fence, cancellationToken), cancellationToken);
                await TryAsync("quarantine", () => QuarantineAsync(entry, receiver, cancellationToken), cancellationToken);
            }

            entry = Taken(entry, receiver);
        }

        if (IsDone(entry)) Sent(entry);
    }

    private async Task GatherAsync(SinkReceiver receiver, IStreamFence fence, bool isLast, CancellationToken cancellationToken)
    {
        var waiting = _unsent.Where(e => e.Kind == receiver.Kind && !e.IsTakenBy(receiver.Index)).ToList();
        if (waiting.Count == 0 || !(isLast || IsDue(receiver, waiting))) return;
        var outputs = new List<StreamOutput>();
        using var scratch = ScratchFor(waiting, receiver);
        foreach (var entry in waiting) outputs.Add(await OutputAsync(entry, receiver, scratch, cancellationToken));
        await TryAsync(receiver.Name, () => receiver.Sink.PublishAsync(outputs, replay, fence, cancellationToken), cancellationToken);
        waiting.ForEach(e => Taken(e, receiver));
        _gatheredAt[receiver] = services.Time.GetTimestamp();
    }

    private bool IsDue(SinkReceiver receiver, List<OutboxEntry> waiting)
    {
        if (waiting.Exists(e => e.EndsCycle || e.IsAwaited)) return true;
        if (!_gatheredAt.TryGetValue(receiver, out var last))
        {
            if (replay is null || waiting[0].Commit > 1) return true;
            _gatheredAt[receiver] = last = services.Time.GetTimestamp();
        }

        return services.Time.GetElapsedTime(last) >= receiver.Sink.Gathers
            || waiting.Count >= MostGathered || waiting.Sum(e => e.Windows?.Count ?? 0) >= MostWindows || waiting.Sum(e => e.Blob?.Bytes ?? 0) >= MostBytes;
    }

    // Null unless the sink must delete rows of corrected windows.
    private TaskFolder? ScratchFor(List<OutboxEntry> entries, SinkReceiver receiver) =>
        !stream.Query.IsTotal && entries.Exists(e => e.Base is not null) && WindowRetractions.AreFor(receiver.Sink, stream.Query)
            ? TaskFolder.Create() : null;

    private async Task<StreamOutput> OutputAsync(OutboxEntry entry, SinkReceiver receiver, TaskFolder? scratch, CancellationToken ct)
    {
        var output = await OutputAsync(entry, ct);
        return scratch is null || entry.Base is null ? output : await WindowRetractions.PrependAsync(
            receiver.Sink.Key!, output with { TimeColumns = stream.Query.Plan.Lineage.TimeColumns },
            await services.States.FetchAsync(entry.Base.Blob, scratch, ct), scratch, ct);
    }

    private async Task<StreamOutput> OutputAsync(OutboxEntry entry, CancellationToken cancellationToken)
    {
        var file = entry.Blob is not { } blob ? "" : _files.GetValueOrDefault(blob) ?? await services.States.FetchAsync(blob, folder, cancellationToken);
        return new(place.Origin(entry.Commit), entry.Kind == OutboxKind.Late ? _eventColumns : stream.Compiled.Result, entry.Windows, entry.Rows, file)
        {
            EventTime = entry.EventTime,
            Enqueued = entry.Enqueued,
        };
    }

    private OutboxEntry Taken(OutboxEntry entry, SinkReceiver by)
    {
        var taken = entry with { Taken = [.. entry.Taken ?? [], by.Index] };
        _unsent[_unsent.IndexOf(entry)] = taken;
        return taken;
    }

    private bool IsDone(OutboxEntry entry) => entry.Kind is OutboxKind.Results or OutboxKind.Late && _receivers.All(r => r.Kind != entry.Kind || entry.IsTakenBy(r.Index));

    private void Sent(OutboxEntry entry)
    {
        _unsent.Remove(entry);
        if (entry.Blob is { } blob && _files.Remove(blob, out var file))
            PortableFile.Delete(file);
    }

    // Name and content derive from the commit, so a repeated write changes nothing.
    private async Task QuarantineAsync(OutboxEntry entry, CancellationToken cancellationToken)
    {
        await using var content = await services.States.OpenAsync(entry.Blob!, cancellationToken);
        var path = DeadLetterFile.PathOf(place, entry);
        await services.Store.WriteAsync(Quarantine.Container, path, content, WriteCondition.None, cancellationToken);
    }

    private async Task QuarantineAsync(OutboxEntry entry, SinkReceiver receiver, CancellationToken cancellationToken)
    {
        if (Report.Rejected.Count == 0) return;
        using var content = Quarantine.Lines(Report.Rejected.DistinctBy(row => row.SequenceNumber));
        var path = DeadLetterFile.PathOfSink(place, entry.Commit, receiver.Index, Report.Rejected[0].SequenceNumber);
        await services.Store.WriteAsync(Quarantine.Container, path, content, WriteCondition.None, cancellationToken);
        Report.Rejected.Clear();
    }

    private async Task SendAsync(OutboxEntry entry, CancellationToken cancellationToken)
    {
        var message = new ShuffleMessage(place.Stream, place.Generation, place.Partition, entry.Commit, entry.Watermark, entry.Idle, null, default);
        message = message with { EndsCycle = entry.EndsCycle, IsRereading = entry.IsRereading, Progress = entry.Progress };
        if (entry.IsHandedOver)
        {
            message = message with { Reference = entry.Blob!.Path };
        }
        else if (entry.Blob is { } blob)
        {
            await using var content = await services.States.OpenAsync(blob, cancellationToken);
            if (blob.Bytes <= ShuffleMessage.MaxInlineBytes)
            {
                var rows = new byte[blob.Bytes];
                await content.ReadExactlyAsync(rows, cancellationToken);
                message = message with { Rows = rows };
            }
            else
            {
                // Committed by an earlier version. The receiver removes this copy; our own goes with the next commit.
                var path = $"{place.Stream}/{place.Generation}/handover/{place.Partition}-{entry.Commit:D12}-{entry.Target}.parquet";
                await services.Store.WriteAsync(StateStore.Container, path, content, WriteCondition.None, cancellationToken);
                message = message with { Reference = path };
            }
        }
        await services.Shuffle.SendAsync(entry.Target, [message.Encode()], cancellationToken);
    }

    private async Task TryAsync(string target, Func<Task> send, CancellationToken cancellationToken)
    {
        try
        {
            await send();
        }
        catch (SqlExecutionException e) when (DataFlow.Current is { IsConfidential: true })
        {
            throw new SinkFailedException(
                $"Stream '{stream.Name}', partition {place.Origin(0).Place}: writing to {target} failed and will be retried: "
                + $"{e.DuckDbType} error. Details are withheld as they may quote data covered by a policy.", null);
        }
        catch (Exception e) when (e is not StreamFencedException && !cancellationToken.IsCancellationRequested)
        {
            throw new SinkFailedException($"Stream '{stream.Name}', partition {place.Origin(0).Place}: writing to {target} failed and will be retried: {e.Message}", e);
        }
    }
}

/// <summary>A sink, and what it receives.</summary>
internal sealed record SinkReceiver(OutboxKind Kind, int Index, IStreamSink Sink, string Name);

/// <summary>A sink did not take an output. It is offered again, and nothing else is done until it takes it.</summary>
internal sealed class SinkFailedException(string message, Exception? inner) : Exception(message, inner), IConflict;
