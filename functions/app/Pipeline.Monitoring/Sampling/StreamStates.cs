using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Pipeline.Streams;

namespace Pipeline.Monitoring;

/// <summary>Reads the state of all streams.</summary>
internal sealed partial class StreamStates(StreamService streams, ILogger<StreamStates> logger)
{
    // Each stream of a hub that is down waits for a timeout.
    private const int MaxParallel = 16;

    /// <summary>The states by stream name; null for a stream whose state cannot be read now.</summary>
    public async Task<IReadOnlyDictionary<string, StreamStateView?>> ReadAsync(CancellationToken cancellationToken)
    {
        var states = new ConcurrentDictionary<string, StreamStateView?>(StringComparer.Ordinal);
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxParallel, CancellationToken = cancellationToken };
        var list = await streams.ListAsync(cancellationToken);
        foreach (var unreadable in list.Unreadable ?? [])
            states[unreadable.Name] = null;
        await Parallel.ForEachAsync(list.Streams, options, async (stream, token) =>
        {
            try
            {
                if (await streams.StateAsync(stream.Name, token) is { } state)
                    states[stream.Name] = state;
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                states[stream.Name] = null;
                LogUnreadable(e, stream.Name);
            }
        });
        return states;
    }

    // The sampler warns of it once a minute.
    [LoggerMessage(1, LogLevel.Debug, "Could not read the state of stream '{Stream}'")]
    private partial void LogUnreadable(Exception error, string stream);
}
