using Microsoft.Extensions.Logging;

namespace Pipeline.Streams;

/// <summary>
/// Writes a partition's rows for its commits: a delta with what is new, or a snapshot if that costs about as little. Larger states are
/// compacted in the background, as in a log-structured merge tree, and a later commit adopts the result.
/// </summary>
/// <param name="place">The partition.</param>
/// <param name="task">The engine with its rows.</param>
/// <param name="options">The engine's options.</param>
/// <param name="services">What all workers share.</param>
internal sealed partial class CheckpointWriter(StreamPlace place, StreamTask task, StreamTaskOptions options, WorkerServices services)
    : IDisposable
{
    /// <summary>How many bytes of files a state holds itself. They are written again with every commit.</summary>
    public const int MaxInlineBytes = 256 * 1024;

    private const int MaxDeltas = 32;
    private const long MinSnapshotBytes = 1 << 20;

    // A snapshot of so few rows takes milliseconds.
    private const long FewRows = 20_000;

    private readonly ILogger _logger = services.Logger;
    private readonly CancellationTokenSource _disposed = new();
    private Compaction? _compaction;
    private bool _wantsCompaction;
    private bool _hasFailed;

    /// <summary>Whether a compaction has ended, so that a commit can adopt it.</summary>
    public bool HasCompacted => _compaction is { Result.IsCompleted: true };

    /// <summary>Ends with the compaction that is running, if any.</summary>
    public Task Compacting => _compaction?.Result ?? Task.CompletedTask;

    /// <summary>Writes the rows of the next commit.</summary>
    /// <param name="state">The last commit.</param>
    /// <param name="commit">The number of the next one.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    /// <returns>The last commit with the files of the next one.</returns>
    public async Task<PartitionState> WriteAsync(PartitionState state, long commit, CancellationToken cancellationToken)
    {
        var (committed, (rows, added)) = (state, task.CountRows());
        state = await AdoptAsync(committed, cancellationToken);
        var inline = state.RowFiles().Sum(file => file.InlineBytes);
        _wantsCompaction = NeedsSnapshot(state) || state.Deltas.Count >= MaxDeltas || inline >= MaxInlineBytes / 2;
        if (task.IsMostlyForgotten || (_wantsCompaction && added > 0 && (_hasFailed || rows <= Math.Max(FewRows, 4 * added))))
        {
            (_wantsCompaction, _hasFailed) = (false, false);
            var snapshot = await task.WriteSnapshotAsync(task.RowsFile, cancellationToken) == 0
                ? null
                : await PutAsync($"{commit:D12}-snapshot", MaxInlineBytes / 4, cancellationToken);
            // A file that was compacted only to be replaced now is in no commit.
            await services.States.RemoveAsync(state.Files().Except(committed.Files()), cancellationToken);
            return state with { Snapshot = snapshot, Deltas = [] };
        }

        _wantsCompaction &= rows > FewRows && !_hasFailed;
        return await task.WriteDeltaAsync(task.RowsFile, cancellationToken) == 0
            ? state
            : state with { Deltas = [.. state.Deltas, await PutAsync($"{commit:D12}-delta", MaxInlineBytes - inline, cancellationToken)] };
    }

    /// <summary>Starts to compact the files of a commit, if they need it and no compaction is running.</summary>
    public void Compact(PartitionState state)
    {
        if (!_wantsCompaction || _compaction is not null)
            return;
        var token = _disposed.Token;
        if (NeedsSnapshot(state))
        {
            var limited = options with { MemoryLimitBytes = services.Memory.Limit() };
            Start([.. state.RowFiles()], isSnapshot: true, () =>
                services.Compactor.SnapshotAsync(place, state, task.Query, limited, token));
        }
        else if (LatestTier(state.Deltas) is { Count: > 1 } deltas)
        {
            Start(deltas, isSnapshot: false, () => services.Compactor.ConcatenateAsync(place, state.Commit, deltas, token));
        }

        void Start(IReadOnlyList<StateBlob> inputs, bool isSnapshot, Func<Task<StateBlob?>> work) =>
            _compaction = new Compaction(inputs, isSnapshot, Task.Run(work, token));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _disposed.Cancel();
        _ = DiscardAsync(_compaction);
    }

    // Rewriting everything only after as many bytes of deltas keeps the total proportional to what changed.
    private static bool NeedsSnapshot(PartitionState state) =>
        state.Deltas.Sum(delta => delta.Bytes) > Math.Max(state.Snapshot?.Bytes ?? 0, MinSnapshotBytes);

    // The latest deltas, up to one that is much larger than all of them together: a row is rewritten a logarithmic number of times.
    private static List<StateBlob> LatestTier(IReadOnlyList<StateBlob> deltas)
    {
        var first = Math.Max(0, deltas.Count - 2);
        for (var bytes = deltas.Skip(first).Sum(delta => delta.Bytes); first > 0; bytes += deltas[--first].Bytes)
        {
            if (deltas[first - 1].Content is null && deltas[first - 1].Bytes > 2 * bytes && first <= MaxDeltas / 2)
                break;
        }

        return [.. deltas.Skip(first)];
    }

    // Once a commit may refer to the file, only a later commit or a sweep deletes it.
    private async Task<PartitionState> AdoptAsync(PartitionState state, CancellationToken cancellationToken)
    {
        if (_compaction is not { Result.IsCompleted: true } compaction)
            return state;
        _compaction = null;
        // A snapshot of the engine's own may have replaced the inputs meanwhile.
        var isCurrent = compaction.Inputs.All(state.RowFiles().Contains);
        if (!compaction.Result.IsCompletedSuccessfully)
        {
            _hasFailed = isCurrent;
            LogFailure(isCurrent ? LogLevel.Warning : LogLevel.Debug, compaction.Result.Exception, place.Origin(0).Place, place.Stream);
            return state;
        }

        var file = await compaction.Result;
        if (!isCurrent)
        {
            await services.States.RemoveAsync(file?.Path is { } path ? [path] : [], cancellationToken);
            return state;
        }

        var first = compaction.Inputs[0];
        var deltas = state.Deltas.Where(delta => (!compaction.IsSnapshot && delta == first) || !compaction.Inputs.Contains(delta));
        return state with
        {
            Snapshot = compaction.IsSnapshot ? file : state.Snapshot,
            Deltas = [.. deltas.Select(delta => delta == first ? file! : delta)],
        };
    }

    private async Task DiscardAsync(Compaction? compaction)
    {
        try
        {
            if (compaction is not null && await compaction.Result is { Path: { } path })
                await services.States.RemoveAsync([path], CancellationToken.None);
        }
        catch (Exception e)
        {
            LogFailure(LogLevel.Debug, e, place.Origin(0).Place, place.Stream);
        }
        finally
        {
            _disposed.Dispose();
        }
    }

    private async Task<StateBlob> PutAsync(string name, int inlineLeft, CancellationToken cancellationToken)
    {
        var blob = await services.States.PutAsync(place, name, task.RowsFile, inlineLeft, cancellationToken);
        if (blob.Path is not null)
            PortableFile.Delete(task.RowsFile); // A small one is written over.
        return blob;
    }

    [LoggerMessage(EventId = 7, Message = "The state of {Place} of stream '{Stream}' was not compacted in the background")]
    private partial void LogFailure(LogLevel level, Exception? error, string place, string stream);

    private sealed record Compaction(IReadOnlyList<StateBlob> Inputs, bool IsSnapshot, Task<StateBlob?> Result);
}
