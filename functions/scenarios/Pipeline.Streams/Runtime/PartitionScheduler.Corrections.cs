using System.Runtime.CompilerServices;

namespace Pipeline.Streams;

// Starts the corrections that do not wait for FLUSH.
internal sealed partial class PartitionScheduler
{
    // What keeps a stream from correcting its result may be discarded meanwhile.
    private static readonly TimeSpan s_correctionRetry = TimeSpan.FromMinutes(1);

    private readonly ConditionalWeakTable<ActiveStream, StrongBox<DateTimeOffset>> _correctAt = [];

    /// <summary>Corrects a stream's result if that is due. It returns when it is due, or null if it cannot be done now.</summary>
    public required Func<ActiveStream, CancellationToken, Task<DateTimeOffset?>> Correct { get; init; }

    /// <summary>Begins the next generation of a stream if late events of its partitions on this instance call for that.</summary>
    public Task CorrectAsync(ActiveStream stream)
    {
        var own = workers.All.Where(worker => worker.Stream.ETag == stream.ETag && worker.Place.Stream == stream.Name).ToList();
        // The rest of a backlog may have late events too.
        if (!own.Exists(worker => worker.LacksLateEvents) || own.Exists(worker => worker.IsCatchingUp)
            || !LatePolicy.CorrectsInBackground(stream.Compiled))
            return Task.CompletedTask;
        var next = _correctAt.GetOrCreateValue(stream);
        return next.Value > services.Time.GetUtcNow() ? Task.CompletedTask : Run(Activity.Correct, stream.Place(StreamStage.Input, 0),
            async token => next.Value = await Correct(stream, token) ?? services.Time.GetUtcNow() + s_correctionRetry);
    }

    private void StartCorrections(Dictionary<string, ActiveStream> running)
    {
        foreach (var name in workers.All.Where(worker => worker.LacksLateEvents).Select(worker => worker.Place.Stream).Distinct())
        {
            if (running.TryGetValue(name, out var stream)) _ = CorrectAsync(stream);
        }
    }
}
