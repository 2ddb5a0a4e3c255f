using System.Runtime.CompilerServices;
using Pipeline.Embedded.EventHubs.Log;
using Pipeline.Embedded.EventHubs.Trigger;
using Pipeline.Streams;

namespace Pipeline.Embedded.EventHubs;

/// <summary>Lets the app create, delete and follow the hubs in this process.</summary>
internal sealed class LocalHubNamespace : IHubNamespace
{
    private const int MaxBatchEvents = 10_000;
    private const int MaxBatchBytes = 4 << 20;

    /// <summary>The hubs; null until they are open, and where the app uses others.</summary>
    public HubStore? Store { get; set; }

    public bool IsInUse => Store is not null;

    public IReadOnlyList<string> Names => [.. Store!.Hubs.Values.Select(hub => hub.Name)];

    public string? FaultOf(string name)
    {
        try
        {
            Store!.Validate(new HubDeclaration(name));
            return null;
        }
        catch (BrokerException e)
        {
            return e.Message;
        }
    }

    public bool Create(string name, int? partitions = null, TimeSpan? retention = null)
    {
        var hub = partitions is { } count ? new HubDeclaration(name, count) : new HubDeclaration(name) { KeepsPartitions = true };
        return Guard(() => Store!.Create(hub with { Log = hub.Log with { RetentionTime = retention ?? hub.Log.RetentionTime } }));
    }

    public bool Delete(string name) => Guard(() => Store!.Delete(name));

    public async IAsyncEnumerable<LogBatch> FollowAsync(
        string hub, int partition, long first, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var log =
            new LogPartitionEvents(Store!.Hubs[hub].Partitions[partition].OpenReader(LogPosition.FromSequenceNumber(first)));
        for (var next = first; ;)
        {
            await log.WaitAsync(cancellationToken);
            var (events, bytes) = (new List<StreamEvent>(), 0);
            while (events.Count < MaxBatchEvents && bytes < MaxBatchBytes && log.TryRead(out var one))
            {
                // Retention has overtaken the reader; the next start counts what is lost.
                if (one.SequenceNumber != next++) yield break;
                events.Add(one.ToStreamEvent());
                bytes += events[^1].Body.Length;
            }

            yield return new LogBatch(events, next);
        }
    }

    private static bool Guard(Func<bool> change)
    {
        try
        {
            return change();
        }
        catch (BrokerException e)
        {
            throw new EventHubException(e.Message, e);
        }
    }
}
