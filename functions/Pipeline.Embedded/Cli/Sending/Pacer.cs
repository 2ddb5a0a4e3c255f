using System.Runtime.CompilerServices;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>Cuts events into batches, each given when it is time for it: so many a second, or as far apart as the events themselves were.</summary>
/// <param name="time">The clock.</param>
/// <param name="rate">Events a second; null for no such bound.</param>
/// <param name="speed">How many times faster than they happened events are replayed; null for no such bound.</param>
internal sealed class Pacer(TimeProvider time, double? rate, double? speed)
{
    private const int MostEvents = 10_000;
    private const int MostBytes = 4 << 20;

    // A wait shorter than this is not worth waking up for; events of that long go together.
    private static readonly TimeSpan Grain = TimeSpan.FromMilliseconds(10);

    // How long a batch waits for further input, as from a pipe that stays open.
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(50);

    /// <summary>The batches. Each holds until the next is asked for.</summary>
    public async IAsyncEnumerable<IReadOnlyList<EventToSend>> BatchesAsync(
        IAsyncEnumerable<EventToSend> events, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var batch = new List<EventToSend>();
        var bytes = 0L;
        var began = time.GetTimestamp();
        DateTimeOffset? first = null;
        var number = 0L;
        var batchBegan = began;
        var input = events.GetAsyncEnumerator(cancellationToken);
        var next = Task.FromResult(true);
        try
        {
            while (true)
            {
                var move = input.MoveNextAsync();
                next = move.IsCompletedSuccessfully ? Task.FromResult(move.Result) : move.AsTask();
                if (!next.IsCompleted && batch.Count > 0 && !await ArrivesAsync(next, Linger - time.GetElapsedTime(batchBegan)))
                {
                    yield return batch;
                    Clear();
                }
                cancellationToken.ThrowIfCancellationRequested();
                if (!await next.WaitAsync(cancellationToken))
                    break;
                var one = input.Current;
                first ??= one.Time;
                var due = Due(number++, one.Time - first);
                var wait = due > Grain ? due - time.GetElapsedTime(began) : TimeSpan.Zero;
                if (batch.Count > 0 && (wait > Grain || batch.Count == MostEvents || bytes > MostBytes))
                {
                    yield return batch;
                    Clear();
                    wait = due - time.GetElapsedTime(began);
                }
                if (wait > Grain)
                    await Task.Delay(wait, time, cancellationToken);
                if (batch.Count == 0)
                    batchBegan = time.GetTimestamp();
                batch.Add(one);
                bytes += one.Body.Length;
            }
        }
        finally
        {
            // A read of standard input cannot be cancelled, and an enumerator cannot be disposed during a read.
            if (next.IsCompleted)
                await input.DisposeAsync();
        }
        if (batch.Count > 0)
            yield return batch;

        void Clear()
        {
            batch.Clear();
            bytes = 0;
        }
    }

    private async Task<bool> ArrivesAsync(Task next, TimeSpan timeout)
    {
        if (timeout > TimeSpan.Zero)
            await next.WaitAsync(timeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return next.IsCompleted;
    }

    private TimeSpan Due(long number, TimeSpan? since)
    {
        var due = rate is { } perSecond ? TimeSpan.FromSeconds(number / perSecond) : TimeSpan.Zero;
        var replayed = speed is { } times && since is { } apart ? apart / times : TimeSpan.Zero;
        return due > replayed ? due : replayed;
    }
}
