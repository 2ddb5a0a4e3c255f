using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Producer;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Live;

/// <summary>Sends 100 events a second over AMQP, five at a time, to four partitions in turn. They have 1,000 keys.</summary>
internal static class SteadySender
{
    private const int Batch = 5;

    /// <summary>Sends until it is stopped, and returns the number of events.</summary>
    public static async Task<long> RunAsync(string connectionString, string hub, CancellationToken stop)
    {
        await using var producer = new EventHubProducerClient(connectionString, hub);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        var sent = 0;
        for (; !stop.IsCancellationRequested && await timer.WaitForNextTickAsync(CancellationToken.None); sent += Batch)
        {
            var events = Enumerable.Range(sent, Batch).Select(i => new EventData($$"""{"k":{{i * 7 % 1000}},"v":{{i}}}"""));
            var options = new SendEventOptions { PartitionId = Figures.Whole(sent / Batch % 4) };
            await producer.SendAsync(events, options, CancellationToken.None);
        }

        return sent;
    }
}
