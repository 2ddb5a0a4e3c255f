using Microsoft.Extensions.Logging;
using Pipeline.Grid.State;

namespace Pipeline.Grid.Log;

/// <summary>
/// Commits transactions to a log. Any number of writers may share a log: who loses the race for a
/// number reads what the winner wrote and decides again. One thread at a time may call a writer.
/// </summary>
/// <remarks>A writer that has not looked at the log for some minutes may be behind the oldest commit that is kept; the number that it
/// takes for the next one is free again then; while it is fresh, it cannot be. So it begins with the snapshots after such a pause, and a commit that took as long is
/// taken back if it turns out to be one of the past.</remarks>
internal sealed class LogWriter(CommitLog log, TimeProvider time, ILogger logger) : LogReader(log, time)
{
    // Commits between two snapshots: few enough to be read in a second, many enough that snapshots cost little.
    private const int CommitsPerSnapshot = 512;

    private DateTimeOffset _last = DateTimeOffset.MinValue;
    private bool _hasRivals;

    /// <summary>The snapshot that is being written.</summary>
    public Task Snapshotting { get; private set; } = Task.CompletedTask;

    /// <summary>Decides on the state and makes the events durable.</summary>
    /// <param name="decide">Decides, again and again where others commit first. Its effects other than events must not last.</param>
    /// <param name="cancellationToken">Gives up; whether the commit has come about is open then.</param>
    public async Task CommitAsync(Action<GridTransaction> decide, CancellationToken cancellationToken)
    {
        // If another instance has committed before the last attempt, it has probably done so again.
        var isCurrent = !IsFresh || _hasRivals;
        if (isCurrent)
            await CatchUpWithRivalsAsync(cancellationToken);
        while (true)
        {
            State.Begin();
            try
            {
                var transaction = new GridTransaction(State, Now());
                decide(transaction);
                if ((isCurrent && transaction.Events.Count == 0) || await TryCommitAsync(transaction.Events, cancellationToken))
                {
                    State.Commit();
                    break;
                }
                State.Undo();
            }
            catch
            {
                // Whether it was written is unknown. If it was, it is the next commit to be read.
                State.Undo();
                Invalidate();
                throw;
            }
            await CatchUpWithRivalsAsync(cancellationToken);
            isCurrent = true;
        }
        BeginSnapshot();
    }

    private async Task CatchUpWithRivalsAsync(CancellationToken cancellationToken)
    {
        var (wasFresh, before) = (IsFresh, Number);
        await CatchUpAsync(cancellationToken);
        _hasRivals = wasFresh && Number > before;
    }

    // With nothing to write, what was decided must still hold: no other commit may have come.
    private async Task<bool> TryCommitAsync(IReadOnlyList<GridEvent> events, CancellationToken cancellationToken)
    {
        var looked = Time.GetTimestamp();
        if (events.Count == 0)
        {
            var next = await Log.ReadAsync(Number + 1, cancellationToken);
            if (next is null)
                WasCurrentAt(looked);
            return next is null;
        }
        var commit = new Commit(Guid.NewGuid(), events);
        if (!await WriteAsync(commit, cancellationToken))
            return false;
        if (!IsFresh && await Log.NewestSnapshotAsync(cancellationToken) > Number)
        {
            await Log.RemoveAsync(Number + 1, cancellationToken);
            return false;
        }
        WasCurrentAt(looked);
        Log.Remember(++Number, commit);
        return true;
    }

    private async Task<bool> WriteAsync(Commit commit, CancellationToken cancellationToken)
    {
        try
        {
            if (await Log.TryAppendAsync(Number + 1, LogJson.Write(commit), cancellationToken))
                return true;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // The answer may be lost, and the commit written.
            if ((await Log.ReadAsync(Number + 1, cancellationToken))?.Id == commit.Id)
                return true;
            throw;
        }
        // A client that tries again by itself finds its own first attempt there.
        return (await Log.ReadAsync(Number + 1, cancellationToken))?.Id == commit.Id;
    }

    // Clocks of several hosts may differ, and be set back; a job's own time does not go back.
    private DateTimeOffset Now()
    {
        var now = Time.GetUtcNow();
        return _last = now > _last ? now : _last;
    }

    private void BeginSnapshot()
    {
        if (Number - NewestSnapshot < CommitsPerSnapshot || !Snapshotting.IsCompleted)
            return;
        NewestSnapshot = Number;
        var (number, snapshot) = (Number, Snapshot.Of(State));
        Snapshotting = Task.Run(() => WriteSnapshotAsync(number, snapshot));
    }

    // Nobody waits for a snapshot, and the log is whole without it: one that cannot be written is left to the next.
    private async Task WriteSnapshotAsync(long number, Snapshot snapshot)
    {
        try
        {
            await Log.WriteSnapshotAsync(number, snapshot, CancellationToken.None);
        }
        catch (Exception e)
        {
            logger.LogWarning(e, "Snapshot {Number} of the grid's log could not be written. Retrying after {Commits} more commits.", number, CommitsPerSnapshot);
        }
    }
}
