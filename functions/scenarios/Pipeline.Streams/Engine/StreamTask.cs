using System.Diagnostics;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>
/// Runs a query over the events of one partition, or over the partial results that a shuffle brings together. Warm and in memory: it
/// knows nothing of storage or hubs, and writes its state to the files that it is given. Not safe for use by two threads at a time;
/// all work is done on the calling thread before a method returns.
/// </summary>
/// <remarks>
/// Results do not depend on how events are cut into batches, nor on being restored, with one exception: sums, averages and variances
/// of floating-point values may differ in their last bits, because addition then happens in another order. The difference is at most
/// n times the machine epsilon (2.2e-16) times the sum of the values' magnitudes, for n values. Sums of BIGINT and DECIMAL are exact.
/// </remarks>
internal sealed class StreamTask : IDisposable
{
    // After more input, memory is measured at once: no later commit may come to notice a burst.
    private const int MaxUnmeasuredEvents = 10_000;
    private const int MaxUnmeasuredBytes = 256 << 10;

    // An estimate: these keys are not in the database.
    private const int DeduplicationKeyBytes = 64;

    private readonly DuckDbSession _session;
    private readonly List<EventScan> _scans = [];
    private static readonly TimeSpan s_memoryKept = TimeSpan.FromSeconds(1);

    private readonly OperatorContext _context;
    private readonly StreamOperator _operator;
    private readonly EventDeduplicator? _deduplicator;
    private readonly StateFiles _files;
    private readonly List<int> _timeColumns;
    private (MemoryUse Use, long At)? _memory;
    private long _unmeasuredEvents;
    private long _unmeasuredBytes;

    private StreamTask(StreamQuery query, StreamTaskOptions options, DuckDbSession session)
    {
        Query = query;
        _session = session;
        _context = new OperatorContext(session, query, options);
        var columns = query.Source.AllColumns;
        _timeColumns = [.. query.Sources.Select((source, i) => IndexOf(source.AllColumns, query.TimeColumnOf(i)))];
        var isShared = session.IsConfined;
        if (!isShared) session.PlanWithoutStatistics();
        foreach (var (source, scan) in query.Sources.Zip(_context.Scans))
        {
            _scans.Add(EventScan.Register(session, scan, source.AllColumns));
            session.Execute($"CREATE VIEW {SqlText.Name(source.Name)} AS SELECT * FROM {scan}()");
        }

        foreach (var reference in query.References)
        {
            session.LoadTable(reference, []);
        }

        if (options.Deduplicate is { } deduplicate)
        {
            _deduplicator =
                new EventDeduplicator([.. deduplicate.By.Select(c => IndexOf(columns, c))], _timeColumns[0], Micros.Of(deduplicate.Within));
            session.Execute($"CREATE TABLE {EventDeduplicator.Table} AS {SqlText.EmptySelect(EventDeduplicator.Columns)}");
        }

        var folders = options.OtherFolders.Prepend(options.Folder).Select(one => Path.TrimEndingDirectorySeparator(Path.GetFullPath(one)));
        if (!isShared) session.Confine([.. folders.Select(folder => folder + Path.DirectorySeparatorChar)]);
        _operator = StreamOperator.Create(_context);
        _files = _operator.OpenFiles(_deduplicator);
    }

    /// <summary>What it runs.</summary>
    public StreamQuery Query { get; }

    /// <summary>How far windows have been given out for good. Keep it with the state.</summary>
    public StreamPosition Position => _operator.Position;

    /// <summary>The watermark by which windows were closed last, in microseconds since 1970-01-01 UTC; <see cref="long.MinValue"/> for none.</summary>
    public long ClosedTo => Windows?.Closed.Watermark ?? long.MinValue;

    /// <summary>What maintains the result; null if it is computed from the states of its windows alone.</summary>
    internal IncrementalQuery? Incremental => (_operator as MaintainedOperator)?.Query;

    /// <summary>The earliest timer of a process function, in microseconds since 1970; null for none.</summary>
    internal long? NextTimer => (_operator as ProcessOperator)?.States.NextTimer;

    /// <summary>The partition of their hub that the next events are from.</summary>
    internal int Partition { get; set; }

    /// <summary>How many events it remembers to look at them from others.</summary>
    internal long Remembered => _operator.BufferedEvents;

    /// <summary>How much it remembers.</summary>
    /// <param name="maxKeys">How many keys there may be: counting is exact where there are more.</param>
    public StreamStateSize Measure(long maxKeys) => new(
        _operator.CountKeys(maxKeys),
        _deduplicator?.Count ?? 0,
        MemoryUse().InMemory);

    /// <summary>Its memory, up to a second ago. Measuring it at each commit would cost as much as writing a few windows.</summary>
    internal MemoryUse MemoryUse()
    {
        var hadBurst = _unmeasuredEvents > MaxUnmeasuredEvents || _unmeasuredBytes > MaxUnmeasuredBytes;
        if (!hadBurst && _memory is { } known && Stopwatch.GetElapsedTime(known.At) < s_memoryKept) return known.Use;
        var use = _session.Read(
            "SELECT sum(memory_usage_bytes)::BIGINT, sum(temporary_storage_bytes)::BIGINT FROM duckdb_memory()",
            reader => reader.Read() ? new MemoryUse(reader.GetInt64(0), reader.GetInt64(1)) : default);
        use = use with { InMemory = use.InMemory + (DeduplicationKeyBytes * (_deduplicator?.Count ?? 0)) };
        _memory = (use, Stopwatch.GetTimestamp());
        _unmeasuredEvents = _unmeasuredBytes = 0;
        return use;
    }

    /// <summary>Spills what exceeds a new limit. It returns false, and does nothing, if the limit is about the same as before.</summary>
    internal bool LimitMemory(long bytes)
    {
        if (Math.Abs(bytes - _session.MemoryLimit) <= _session.MemoryLimit / 16) return false;
        _session.LimitMemory(bytes);
        _memory = null;
        return true;
    }

    /// <summary>Opens a task without state.</summary>
    /// <param name="query">What to run.</param>
    /// <param name="options">Where to run it.</param>
    /// <param name="cancellationToken">Stops opening.</param>
    /// <exception cref="ArgumentException">A column to deduplicate by is unknown.</exception>
    public static Task<StreamTask> OpenAsync(StreamQuery query, StreamTaskOptions options, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return Task.FromResult(Open(query, options));
    }

    /// <inheritdoc cref="OpenAsync" path="/summary|/exception"/>
    internal static StreamTask Open(StreamQuery query, StreamTaskOptions options, SharedDatabase? shared = null)
    {
        var session = shared is not null ? DuckDbSession.Open(shared) : DuckDbSession.Open(new DuckDbSessionOptions
        {
            MemoryLimitBytes = options.MemoryLimitBytes,
            TempDirectory = options.Folder,
            HasAdjustableMemory = true,
        });
        try
        {
            return new StreamTask(query, options, session);
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    /// <summary>Reads a reference table, in place of what it held. Until then it is empty.</summary>
    /// <param name="table">Its name in the query; a table that the query does not name is left out.</param>
    /// <param name="files">Its Parquet files, within the task's folders.</param>
    /// <param name="cancellationToken">Stops before reading.</param>
    public Task SetReferenceAsync(string table, IReadOnlyList<ParquetFile> files, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (Query.References.FirstOrDefault(r => string.Equals(r.Name, table, StringComparison.OrdinalIgnoreCase)) is { } schema)
        {
            _session.LoadTable(files is [{ PartitionValues: null, HasPartitionFolders: false }] ? schema.OfCopy() : schema, files);
            Incremental?.Invalidate();
        }

        return Task.CompletedTask;
    }

    /// <summary>Takes in events: their partial results join the state, or a row-wise query's rows those that are pending.</summary>
    /// <param name="batch">The events, in the order of their partition and after all before. Late ones must be taken out.</param>
    /// <param name="cancellationToken">Interrupts the work; events may then be half taken in, and the task must be thrown away.</param>
    /// <param name="source">Which of the query's <see cref="StreamQuery.Sources"/> they are of.</param>
    /// <returns>What became of events that do not count.</returns>
    public Task<ApplyOutcome> ApplyAsync(EventBatch batch, CancellationToken cancellationToken, int source = 0)
    {
        _unmeasuredEvents += batch.Count;
        var (selection, count) = _deduplicator is null || source > 0 ? (null, batch.Count) : _deduplicator.Select(batch);
        var (refused, late) = (new List<RefusedEvent>(), new List<int>());
        try
        {
            foreach (var run in EventRun.Of(batch, selection, count))
            {
                Apply(run, source, 0, run.Count, refused, late, cancellationToken);
            }
        }
        finally
        {
            _scans[source].Release();
        }

        return Task.FromResult(new ApplyOutcome(batch.Count - count, refused, late));
    }

    /// <summary>Lets time go on for a query that looks at other events: rows that waited are pending then.</summary>
    /// <param name="horizon">The watermark less the allowed lateness.</param>
    /// <param name="cancellationToken">Interrupts the work; the task must be thrown away then.</param>
    public void Advance(long horizon, CancellationToken cancellationToken) => _operator.Advance(horizon, cancellationToken);

    /// <summary>Makes all rows pending that wait for time to go on.</summary>
    /// <param name="cancellationToken">Interrupts the work; the task must be thrown away then.</param>
    public void Finish(CancellationToken cancellationToken) => _operator.Finish(cancellationToken);

    /// <summary>Takes in partial results from another task's <see cref="TakeShuffleAsync"/>.</summary>
    /// <param name="parquet">The rows.</param>
    /// <param name="source">The partition that they come from; those of one partition must come in order.</param>
    /// <param name="cancellationToken">Stops before the work.</param>
    /// <returns>Rows that were left out because their windows are forgotten: their partition was taken for idle.</returns>
    public async Task<long> ApplyPartialsAsync(ReadOnlyMemory<byte> parquet, int source, CancellationToken cancellationToken) =>
        (await MergePartialsAsync(parquet, source, cancellationToken)).LeftOut;

    /// <summary>Merges partial results, and returns the rows that have come after some of their windows had expired.</summary>
    internal async Task<BehindHorizon> MergePartialsAsync(ReadOnlyMemory<byte> parquet, int source, CancellationToken cancellationToken)
    {
        _unmeasuredBytes += parquet.Length;
        var file = _context.FileOf("partials");
        await using (var stream = new FileStream(file, FileMode.Create, FileAccess.Write, PortableFile.WithAll))
        {
            await stream.WriteAsync(parquet, cancellationToken);
        }

        return As<StateOperator>().State.AppendFile(file, source);
    }

    /// <summary>Takes the partial results out, cut into parts for the partitions of a shuffle. What is left of the state is for deduplication.</summary>
    /// <param name="partitions">How many partitions there are.</param>
    /// <param name="by">By what they are brought together: see <see cref="StreamQuery.Shuffle"/>.</param>
    /// <param name="cancellationToken">Interrupts the work.</param>
    /// <returns>The parts that have rows, by their partitions.</returns>
    public async Task<IReadOnlyList<ShufflePart>> TakeShuffleAsync(int partitions, ShuffleBy by, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(partitions, 1);
        return await As<StateOperator>().TakeShuffleAsync(partitions, by, cancellationToken);
    }

    /// <summary>Where deltas and snapshots can be written over one another: a new file each time costs more than a few rows.</summary>
    internal string RowsFile => _context.FileOf("delta");

    /// <summary>Writes what was taken in since the last delta or snapshot.</summary>
    /// <param name="path">The file, within the task's folders.</param>
    /// <param name="cancellationToken">Interrupts the work.</param>
    /// <returns>The rows; with none there is no file.</returns>
    public Task<long> WriteDeltaAsync(string path, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return Task.FromResult(_files.WriteDelta(path, cancellationToken));
    }

    /// <summary>Whether next a snapshot is worth more than a delta: most of what the files hold is forgotten.</summary>
    internal bool IsMostlyForgotten => _files.IsMostlyForgotten;

    /// <summary>At most how many rows a snapshot and a delta would have.</summary>
    internal (long All, long New) CountRows() => _files.CountRows();

    /// <summary>Writes all that is remembered, merged.</summary>
    /// <param name="path">The file, within the task's folders.</param>
    /// <param name="cancellationToken">Interrupts the work.</param>
    /// <returns>The rows; with none there is no file.</returns>
    public Task<long> WriteSnapshotAsync(string path, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return Task.FromResult(_files.WriteSnapshot(path, cancellationToken));
    }

    /// <summary>Remembers what another task wrote. The task must be new.</summary>
    /// <param name="files">One snapshot and the deltas after it, or deltas alone, in the order in which they were written.</param>
    /// <param name="position">The <see cref="Position"/> that was kept with them.</param>
    /// <param name="cancellationToken">Stops before reading.</param>
    public Task RestoreAsync(IReadOnlyList<string> files, StreamPosition position, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        _files.Restore(files, position);
        return Task.CompletedTask;
    }

    /// <summary>Whether any of its states meets a condition.</summary>
    internal bool HasStates(string condition) => _context.Session.Count($"(FROM {WindowSql.State} WHERE {condition} LIMIT 1)") > 0;

    /// <summary>
    /// Closes the windows that are complete by a watermark and were not given out for good before, and again those that were corrected since. Their
    /// rows can be had with <see cref="WriteClosedAsync"/> until the next call. Windows come again at every call until
    /// <see cref="Confirm"/>.
    /// </summary>
    /// <remarks>
    /// A commit goes so: take in events, close, write the delta and commit it with <see cref="Position"/> and the watermark, publish, confirm. After a
    /// restart: restore with that position, close by that watermark, publish and confirm before taking in more events; then a window
    /// comes with the revision that it had.
    /// </remarks>
    /// <param name="watermark">
    /// The watermark, in microseconds since 1970-01-01 UTC. While it is before the last one, which was ahead of the events, the corrections
    /// of open windows wait.
    /// </param>
    /// <param name="cancellationToken">Stops before the work.</param>
    public Task<WindowResults> CloseAsync(long watermark, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return Task.FromResult(As<ResultOperator>().Close(watermark, cancellationToken));
    }

    /// <summary>Has running totals emitted at the next close, even if they have not changed.</summary>
    internal void Repeat() => As<ResultOperator>().Repeat();

    /// <summary>Writes the rows that the last output replaces. Of windows, these are the rows that corrections removed, if any.</summary>
    internal bool WriteFormer(WindowResults closed, string path, CancellationToken cancellationToken) =>
        As<ResultOperator>().WriteFormer(closed, path, cancellationToken);

    /// <summary>Writes rows of the windows that were closed last into Parquet for people and other programs.</summary>
    /// <param name="path">The file, within the task's folders.</param>
    /// <param name="firstRow">The place of the first one: <see cref="WindowResult.FirstRow"/>.</param>
    /// <param name="count">How many.</param>
    /// <param name="cancellationToken">Interrupts the work.</param>
    /// <returns>The rows.</returns>
    public Task<long> WriteClosedAsync(string path, long firstRow, long count, CancellationToken cancellationToken) =>
        Task.FromResult(As<ResultOperator>().WriteClosed(path, firstRow, count, cancellationToken));

    /// <summary>Takes the pending rows of a row-wise query, in the order of the events, into Parquet for people and other programs.</summary>
    /// <param name="path">The file, within the task's folders.</param>
    /// <param name="cancellationToken">Interrupts the work.</param>
    /// <returns>The rows; with none there is no file.</returns>
    public Task<long> WriteRowsAsync(string path, CancellationToken cancellationToken) =>
        As<RowOperator>().Rows.TakeAsync(path, cancellationToken);

    /// <summary>
    /// Says that what was closed has been given out for good. <see cref="Position"/> moves, and windows that can no longer be corrected may be
    /// forgotten; memory is given back when states are merged next.
    /// </summary>
    /// <param name="horizon">The watermark less the allowed lateness; beyond what has been closed nothing is forgotten.</param>
    public void Confirm(long horizon) => _operator.Confirm(horizon);

    /// <inheritdoc cref="WindowState.Expire"/>
    internal void Expire(long watermark, long settled) => Windows?.Expire(watermark, settled);

    /// <summary>Marks a place to come back to with <see cref="RejectNewKeys"/>.</summary>
    public long Mark => Windows?.Batch ?? 0;

    /// <summary>Takes out again what was taken in since a mark for keys that were not known then.</summary>
    /// <param name="mark">A <see cref="Mark"/>.</param>
    /// <returns>How many groups were taken out.</returns>
    public long RejectNewKeys(long mark) => Windows?.RejectNewKeys(mark) ?? 0;

    /// <summary>The watermark that completes the oldest windows, so many that a share of the state can go; null where there is no state.</summary>
    /// <param name="share">The share, 0 to 1.</param>
    public long? CompletionOf(double share) => Windows?.CompletionOf(Math.Clamp(share, 0, 1)) is { } watermark ? Query.Window!.ClosingFrom(watermark) + Delay : null;

    /// <summary>The watermark that gives out all windows, also corrections of those that were closed ahead of the events; null where there is no state.</summary>
    internal long? CompletionOfAll() => CompletionOf(1) is { } last ? Math.Max(last, ClosedTo + Delay) : null;

    /// <summary>
    /// A watermark that is ahead of the events, but no further than their windows need. All windows up to it count as emitted, so those
    /// of later events would otherwise wait for it.
    /// </summary>
    /// <param name="wanted">How far ahead it may be.</param>
    /// <param name="watermark">The watermark of the events.</param>
    internal long AheadOf(long watermark, long wanted)
    {
        if (wanted <= watermark || Query.IsTotal || Query.State?.EmptyStateSql is not null) return Math.Max(wanted, watermark);
        var needed = Windows?.CompletionOfAll() is { } last ? Query.Window!.ClosingFrom(last) + Delay : watermark;
        return Math.Max(watermark, Math.Min(wanted, Math.Max(needed, CorrectionsDueAt ?? needed)));
    }

    /// <summary>The watermark that emits the corrections which wait; null if none do.</summary>
    internal long? CorrectionsDueAt =>
        !Query.IsTotal && Windows is { } windows && windows.Revision > windows.Closed.Revision ? ClosedTo + Delay : null;

    /// <summary>The watermark before which closing emits nothing, unless events arrive; null if no watermark emits anything.</summary>
    internal long? NextClosing()
    {
        if (Windows is not { } windows) return null;
        // Only the hub's clock goes on without events.
        if (Query.IsTotal) return Query.TimeColumn == EventBatch.EnqueuedTimeColumn ? windows.NextExpiry() : null;
        if (ClosedTo < long.MinValue / 2) return windows.Rows > 0 ? ClosedTo : null;
        // Corrections wait until the watermark is back where windows were closed.
        if (CorrectionsDueAt is { } due) return due;
        var emitsEmptyWindows = Query.State?.EmptyStateSql is not null && Position.FirstPane is not null;
        if (!emitsEmptyWindows && !(CompletionOf(1) > ClosedTo + Delay)) return null;
        var next = Query.Window!.ClosingFrom(ClosedTo + 1) + Delay;
        return Query.Window.Kind == StreamWindowKind.Session ? Math.Max(next, CompletionOf(0) ?? next) : next;
    }

    /// <summary>The start of the earliest window that may still be given out or corrected, in microseconds since 1970-01-01 UTC; null where none is known.</summary>
    public long? OldestOpen() => Windows?.OldestOpen();

    /// <summary>Merges the state where it has more rows than a limit, so that memory follows the keys and not the events. Everything must
    /// have been written with <see cref="WriteDeltaAsync"/>.</summary>
    /// <param name="limit">The limit.</param>
    /// <param name="forgets">Whether windows were closed for good, so that there is something to forget.</param>
    public void Compact(long limit, bool forgets) => Windows?.MergeOver(limit, forgets);

    /// <inheritdoc/>
    public void Dispose()
    {
        _operator.Dispose();
        _session.Dispose();
        _scans.ForEach(scan => scan.Dispose());
    }

    /// <summary>Where a statement fails over some events, or some are late, halves find which: the others count.</summary>
    private void Apply(EventRun run, int source, int from, int to, List<RefusedEvent> refused, List<int> late, CancellationToken cancellationToken)
    {
        if (from == to)
        {
            return;
        }

        _scans[source].Use(run.Batch, run.Selection, from, to);
        try
        {
            var outcome = _operator.Append(new ScannedEvents(run, from, to, source, Partition, _timeColumns[source]), cancellationToken);
            if (outcome == AppendOutcome.AllLate) late.AddRange(run.Indexes(from, to));
            if (outcome != AppendOutcome.SomeLate) return;
        }
        catch (SqlExecutionException e) when (!e.IsTransient)
        {
            if (to - from == 1)
            {
                refused.Add(new RefusedEvent(run.Indexes(from, to).First(), e.Message));
                return;
            }
        }

        var middle = from + ((to - from) / 2);
        Apply(run, source, from, middle, refused, late, cancellationToken);
        Apply(run, source, middle, to, refused, late, cancellationToken);
    }

    // The members about windows have nothing to do for a query without any.
    private WindowState? Windows => (_operator as StateOperator)?.State;

    private long Delay => As<StateOperator>().Delay;

    private T As<T>() where T : StreamOperator => _operator as T ?? throw new InvalidOperationException(Query.IsWindowed
        ? "The query has windows: close them with CloseAsync."
        : "The query has no windows: read its rows with WriteRowsAsync.");

    private static int IndexOf(IReadOnlyList<EventColumnSchema> columns, string name)
    {
        for (var i = 0; i < columns.Count; i++)
        {
            if (string.Equals(columns[i].Name, name, StringComparison.OrdinalIgnoreCase)) return i;
        }

        throw new ArgumentException($"The stream has no column {name}.{NearestName.Hint(name, columns.Select(c => c.Name))}", nameof(name));
    }
}
