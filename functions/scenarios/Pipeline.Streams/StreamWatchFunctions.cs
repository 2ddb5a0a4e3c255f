using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.Logging;

namespace Pipeline.Streams;

/// <summary>Tells how far streams are behind their hubs, what went to quarantine and what raises alarms (see
/// <see cref="PipelineMeter"/>). The timer <c>SampleMetrics</c> does so once a minute.</summary>
internal sealed partial class StreamWatchFunctions(StreamService streams, ILogger<StreamWatchFunctions> logger)
{
    /// <summary>Looks at every stream that runs.</summary>
    public async Task RunAsync(TimerInfo timer, CancellationToken cancellationToken)
    {
        foreach (var stream in (await streams.ListAsync(cancellationToken)).Streams.Where(s => s.Status == StreamStatus.Running))
        {
            try
            {
                if (await streams.StateAsync(stream.Name, cancellationToken) is { } state)
                    Tell(state);
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                // The others must not go unwatched.
                LogUnseen(e, stream.Name);
            }
        }
    }

    /// <summary>Tells of states that were read already; null stands for one that could not be.</summary>
    internal void Report(IReadOnlyDictionary<string, StreamStateView?> states)
    {
        foreach (var (name, state) in states)
        {
            if (state is null)
                LogUnseen(null, name);
            else if (state.Status == StreamStatus.Running)
                Tell(state);
        }
    }

    private static void Tell(StreamStateView state)
    {
        var tag = new KeyValuePair<string, object?>("stream", state.Name);
        if (state.Lag is { } lag)
            PipelineMeter.StreamLag.Record(lag, tag);
        PipelineMeter.StreamDeadLettered.Record(state.Counters.DeadLettered, tag);
        PipelineMeter.StreamAlarms.Record(state.Alarms.Count, tag);
    }

    [LoggerMessage(1, LogLevel.Warning, "Could not read the status of stream '{Stream}'")]
    private partial void LogUnseen(Exception? error, string stream);
}
