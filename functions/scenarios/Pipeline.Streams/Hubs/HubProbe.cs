using System.Collections.Concurrent;

namespace Pipeline.Streams;

/// <summary>Asks hubs on behalf of a status request, which must not wait for the retries of a hub's client.</summary>
internal sealed class HubProbe(TimeProvider time)
{
    /// <summary>How long a status request waits for an answer.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    /// <summary>How long a hub may be silent before that is an alarm. A first connection can take some seconds.</summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<(string Hub, int? Partition), (DateTimeOffset Since, string? Error)> _outages = new();

    /// <summary>Asks about a partition, or about the hub if that is null. A late outcome counts for the next question.</summary>
    /// <returns>The answer. Without one, an alarm, unless the hub may only be slow.</returns>
    public async Task<(long? Value, StreamAlarm? Alarm)> AskAsync(string hub, int? partition, Func<Task<long>> ask, CancellationToken ct)
    {
        var (key, askedAt) = ((hub, partition), time.GetUtcNow());
        var answer = ObserveAsync();
        try
        {
            if (await answer.WaitAsync(Timeout, time, ct) is { } value)
                return (value, null);
        }
        catch (TimeoutException) when (!answer.IsFaulted)
        {
            _outages.TryAdd(key, (askedAt, null));
        }

        if (!_outages.TryGetValue(key, out var outage) || (outage.Error is null && time.GetUtcNow() - outage.Since < MaxSilence))
            return (null, null);
        var message = outage.Error ?? $"The {KafkaTopic.Of(hub)?.ToString() ?? $"event hub '{hub}'"} does not answer.";
        return (null, new StreamAlarm(StreamAlarm.Failing, message, outage.Since));

        async Task<long?> ObserveAsync()
        {
            try
            {
                var result = await ask();
                _outages.TryRemove(key, out _);
                return result;
            }
            catch (EventHubException e)
            {
                _outages.AddOrUpdate(key, (askedAt, e.Message), (_, known) => (known.Since, e.Message));
                return null;
            }
        }
    }
}
