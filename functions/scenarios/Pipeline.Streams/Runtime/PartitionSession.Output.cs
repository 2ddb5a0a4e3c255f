using System.Text.Json;

namespace Pipeline.Streams;

// What goes into the next commit.
internal sealed partial class PartitionSession
{
    /// <inheritdoc cref="ActiveStream.AllowedLateness"/>
    public long AllowedLateness { get; }

    /// <summary>The watermark at which FLUSH emits the corrections of windows that were emitted early; null if there are none.</summary>
    public long? CorrectionsDueAt =>
        Stream.Query.IsWindowed && Stream.Compiled.AppendOnlySinks.Count == 0 ? Task.CorrectionsDueAt : null;

    /// <summary>A watermark, or the one that emits again what the last generation had emitted.</summary>
    /// <param name="watermark">The watermark.</param>
    /// <param name="hasJustCaughtUp">Whether the next commit is the first with all events that the last generation had.</param>
    public long WithEmittedBefore(long watermark, bool hasJustCaughtUp) => !hasJustCaughtUp || Stream.EmittedBefore is not { } emitted
        ? watermark
        : Stream.Query.IsWindowed ? Task.AheadOf(watermark, emitted) : Math.Max(watermark, emitted + Micros.Of(Stream.Spec.Late.Allowed));

    /// <summary>Closes the windows that a watermark completes, and adds their rows to the next commit.</summary>
    /// <param name="watermark">The watermark; ahead of event time where nothing comes.</param>
    /// <param name="eventTime">The latest time of an event.</param>
    /// <param name="settled">How far event time has come for all: windows that end later are corrected by events that still come.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    /// <returns>Whether there are any.</returns>
    public async Task<bool> CloseWindowsAsync(long watermark, long eventTime, long settled, CancellationToken cancellationToken)
    {
        if (Stream.Query.IsTotal && !Totals.TryGive(Task.Incremental?.HasFewChanges == true))
            return false;
        if (Stream.Query.HasWaitingRows)
            Task.Advance(settled - Micros.Of(Stream.Spec.Late.Allowed), cancellationToken);
        _totals.Prepare();
        Task.Expire(TotalsPace.ExpiryTime(this, watermark, eventTime, settled), settled);
        var isFull = OldestToClose() is not null;
        var closed = await Task.CloseAsync(isFull ? Math.Max(watermark, Task.ClosedTo) : watermark, cancellationToken);
        if (closed.Windows.Count > 0)
        {
            var file = NewFile("parquet");
            await Task.WriteClosedAsync(file, 0, closed.Rows, cancellationToken);
            file = await Scorer.ScoreAsync(file, cancellationToken);
            var windows = closed.Windows.Select(w => new OutputWindow(w.Start, w.End, (int)w.Revision, w.FirstRow, checked((int)w.Rows))).ToList();
            var (previous, isPart) = (await _totals.BaseAsync(closed, cancellationToken), Task.Incremental?.IsPart == true);
            await AddAsync(OutboxKind.Results, file, closed.Rows,
                e => e with { Windows = windows, EventTime = eventTime, Base = previous, IsPart = isPart }, cancellationToken);
        }
        Totals.Given();
        Task.Confirm(isFull ? settled : settled - AllowedLateness);
        return closed.Windows.Count > 0;
    }

    /// <summary>Adds output to the next commit.</summary>
    /// <param name="kind">What it is.</param>
    /// <param name="file">A temporary file with the content; null for none.</param>
    /// <param name="rows">How many rows or events.</param>
    /// <param name="describe">Sets what else is known of it.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    public async Task AddAsync(OutboxKind kind, string? file, long rows, Func<OutboxEntry, OutboxEntry> describe, CancellationToken cancellationToken)
    {
        var commit = State.Commit + 1;
        StateBlob? blob = null;
        if (file is not null)
        {
            var inline = kind == OutboxKind.Results ? _services.States.HeldResults : MaxInlineBytes;
            // Results that wait for others would be written again with each commit. A followed view saves the request while they are few.
            if (kind == OutboxKind.Results && _outbox.Gathers && !_endsCycle && !_outbox.MergesTotals)
                inline = Pace.IsFollowed ? inline - _outbox.Unsent.Sum(entry => entry.Blob?.InlineBytes ?? 0) : 0;
            var name = $"{commit:D12}-{kind.ToString().ToLowerInvariant()}";
            blob = await _services.States.PutAsync(Place, name, file, inline, cancellationToken);
            _outbox.Keep(blob, file);
        }
        _output.Add(describe(new OutboxEntry(kind, commit, blob, rows)));
        if (Changelog is not null && kind == OutboxKind.Results && file is not null)
            await Changelog.AddAsync(_output[^1], file, cancellationToken);
    }

    /// <summary>Adds a message for a partition of the shuffle to the next commit.</summary>
    /// <param name="part">Its target and its rows, if any.</param>
    /// <param name="watermark">The sender's watermark.</param>
    /// <param name="idle">Whether the sender is idle.</param>
    /// <param name="read">What the sender has read.</param>
    /// <param name="isRereading">Whether earlier generations had read further.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    public async Task AddShuffleAsync(
        ShufflePart part, long? watermark, bool idle, SenderProgress read, bool isRereading, CancellationToken cancellationToken)
    {
        var (commit, isLarge) = (State.Commit + 1, part.Parquet.Length > ShuffleMessage.MaxInlineBytes);
        await using var content = BinaryData.FromBytes(part.Parquet).ToStream();
        var blob = part.Parquet.IsEmpty ? null
            : isLarge ? await _services.States.HandOverAsync(Place, commit, part.Partition, content, cancellationToken)
            : await _services.States.PutAsync(Place, $"{commit:D12}-shuffle", ".parquet", content, MaxInlineBytes, cancellationToken);
        _output.Add(new OutboxEntry(OutboxKind.Shuffle, commit, blob, part.Rows)
        {
            Target = part.Partition,
            Watermark = watermark,
            Idle = idle,
            IsHandedOver = isLarge,
            IsRereading = isRereading && !idle,
            Progress = Stream.Compiled is { View: null, ReadsViews: false } ? null : read,
        });
    }

    /// <summary>Adds the rows of a query without windows to the next commit.</summary>
    /// <param name="watermark">How far event time has come; null for not yet.</param>
    /// <param name="describe">Sets what else is known of them.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    public Task AddRowsAsync(long? watermark, Func<OutboxEntry, OutboxEntry> describe, CancellationToken cancellationToken)
    {
        if (watermark is { } reached)
            Task.Advance(reached - Micros.Of(Stream.Spec.Late.Allowed), cancellationToken);
        return AddRowsAsync(describe, cancellationToken);
    }

    /// <summary>Adds all rows of a query without windows to the next commit, also those that wait for further events.</summary>
    /// <param name="describe">Sets what else is known of them.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    public Task AddLastRowsAsync(Func<OutboxEntry, OutboxEntry> describe, CancellationToken cancellationToken)
    {
        Task.Finish(cancellationToken);
        return AddRowsAsync(describe, cancellationToken);
    }

    private async Task AddRowsAsync(Func<OutboxEntry, OutboxEntry> describe, CancellationToken cancellationToken)
    {
        var file = NewFile("parquet");
        var rows = await Task.WriteRowsAsync(file, cancellationToken);
        if (rows > 0)
            await AddAsync(OutboxKind.Results, await Scorer.ScoreAsync(file, cancellationToken), rows, describe, cancellationToken);
    }

    /// <summary>Adds dead letters to the next commit.</summary>
    /// <param name="events">The events.</param>
    /// <param name="isLate">Whether they are late, and not unreadable.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    public async Task AddDeadLettersAsync(IReadOnlyList<PoisonEvent> events, bool isLate, CancellationToken cancellationToken)
    {
        if (!isLate && State.DiscardedTo is { } discarded) events = [.. events.Where(letter => letter.SequenceNumber > discarded)];
        if (events.Count == 0) return;
        var first = events.Min(letter => letter.SequenceNumber);
        var file = NewFile("jsonl");
        var lines = events.OrderBy(poison => poison.SequenceNumber).Select(poison => JsonSerializer.Serialize(poison, StoredJson.Options));
        await File.WriteAllLinesAsync(file, lines, cancellationToken);
        await AddAsync(OutboxKind.Poison, file, events.Count, e => e with { FirstSequence = first, IsLate = isLate }, cancellationToken);
    }

    /// <summary>Withholds from some sinks the results that were added to the next commit since the last such call.</summary>
    public void Withhold(IReadOnlyList<int> sinks)
    {
        for (var i = 0; i < _output.Count; i++)
        {
            if (_output[i] is { Kind: OutboxKind.Results, Taken: null }) _output[i] = _output[i] with { Taken = sinks };
        }
    }
}
