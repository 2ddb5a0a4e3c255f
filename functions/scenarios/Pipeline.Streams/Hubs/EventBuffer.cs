using System.Buffers;

namespace Pipeline.Streams;

/// <summary>Copies a client's events into large batches that reuse one buffer, so that the client's own objects die young.</summary>
internal static class EventBuffer
{
    private const int MaxEvents = 50_000;
    private const int MaxBytes = 8 << 20;

    // A slow hub must not keep a partition from committing, or from being interrupted.
    private static readonly TimeSpan s_maxDelay = TimeSpan.FromSeconds(1);

    /// <summary>Regroups events into batches that are valid until the next one is requested.</summary>
    /// <param name="source">The events.</param>
    /// <param name="withProperties">Whether to retain the messages that hold the events' properties.</param>
    /// <param name="time">The clock.</param>
    public static async IAsyncEnumerable<IReadOnlyList<StreamEvent>> BatchAsync(
        IAsyncEnumerable<IReadOnlyList<StreamEvent>> source, bool withProperties, TimeProvider time)
    {
        var (batch, bodies, began) = (new List<StreamEvent>(), new ArrayBufferWriter<byte>(), time.GetTimestamp());
        await foreach (var events in source)
        {
            foreach (var one in events)
            {
                bodies.Write(one.Body.Span);
                batch.Add(one with { Body = bodies.WrittenMemory[^one.Body.Length..], Carrier = withProperties ? one.Carrier : null });
            }

            if (batch.Count < MaxEvents && bodies.WrittenCount < MaxBytes && time.GetElapsedTime(began) < s_maxDelay)
                continue;
            yield return batch;
            batch.Clear();
            bodies.ResetWrittenCount();
            began = time.GetTimestamp();
        }

        if (batch.Count > 0)
            yield return batch;
    }
}
