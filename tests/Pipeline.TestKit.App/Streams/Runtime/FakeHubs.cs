using System.Runtime.CompilerServices;
using System.Text;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>Hubs in memory: logs that are appended to, and of which the start may be removed.</summary>
internal sealed class FakeHubs(TimeProvider time, int partitions) : IPartitionLog, IShuffleChannel, IEventHubSender
{
    public const string Shuffle = "pipeline-shuffle";

    private readonly Dictionary<(string Hub, int Partition), List<StreamEvent>> _logs = [];
    private readonly Dictionary<(string Hub, int Partition), long> _removed = [];
    private readonly Dictionary<string, DateTimeOffset?> _created = [];

    /// <summary>Runs before anything is sent to the shuffle; tests make it fail here.</summary>
    public Action BeforeSend { get; set; } = () => { };

    /// <summary>Runs before each batch that is read from a log; tests make it wait here.</summary>
    public Func<Task> BeforeBatch { get; set; } = () => Task.CompletedTask;

    /// <summary>How many events a log gives at a time.</summary>
    public int BatchSize { get; set; } = 100;

    /// <summary>How often a log was read beside the trigger.</summary>
    public int Reads { get; private set; }

    public int RangeRequests { get; private set; }

    /// <summary>A hub that cannot be asked; null for none.</summary>
    public string? Unreachable { get; set; }

    /// <summary>What the question for a partition's range waits for, and fails with.</summary>
    public Task RangeGate { get; set; } = Task.CompletedTask;

    public int Partitions => partitions;

    string IShuffleChannel.Hub => Shuffle;

    public IReadOnlyList<StreamEvent> Log(string hub, int partition)
    {
        lock (_logs)
            return _logs.TryGetValue((hub, partition), out var log) ? [.. log] : [];
    }

    public void Append(string hub, int partition, string body, IEventProperties? properties = null) => Append(hub, partition, Encoding.UTF8.GetBytes(body), properties);

    public void RemoveFirst(string hub, int partition, int count) => _removed[(hub, partition)] = count;

    /// <summary>Removes a hub and makes another of its name.</summary>
    public void Remake(string hub)
    {
        lock (_logs)
        {
            foreach (var key in _logs.Keys.Where(key => key.Hub == hub))
                _logs.Remove(key);
            _created[hub] = time.GetUtcNow();
        }
    }

    public Task<DateTimeOffset?> CreatedAtAsync(string hub, CancellationToken cancellationToken) =>
        Task.FromResult(_created.GetValueOrDefault(hub));

    public Task<int> CountPartitionsAsync(string hub, CancellationToken cancellationToken) =>
        hub == Unreachable ? throw new EventHubException($"The hub '{hub}' cannot be reached.") : Task.FromResult(partitions);

    public Task<int> CountPartitionsAsync(CancellationToken cancellationToken) => CountPartitionsAsync(Shuffle, cancellationToken);

    public async Task<LogRange> RangeAsync(string hub, int partition, CancellationToken cancellationToken)
    {
        RangeRequests++;
        await RangeGate;
        var log = Log(hub, partition);
        return new LogRange(
            _removed.GetValueOrDefault((hub, partition)), log.Count - 1, log.Count == 0 ? default : Micros.ToTime(log[^1].Enqueued));
    }

    public Task<long> FirstSinceAsync(string hub, int partition, DateTimeOffset since, CancellationToken cancellationToken) =>
        Task.FromResult(Math.Max(
            _removed.GetValueOrDefault((hub, partition)), Log(hub, partition).TakeWhile(e => e.Enqueued < Micros.Of(since)).Count()));

    public async IAsyncEnumerable<IReadOnlyList<StreamEvent>> ReadAsync(string hub, int partition, long first, long last, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Reads++;
        foreach (var batch in Log(hub, partition).Where(e => e.SequenceNumber >= first && e.SequenceNumber <= last).Chunk(BatchSize))
        {
            await BeforeBatch();
            yield return batch;
        }
    }

    /// <summary>Overwrites each batch once the next is requested, as the real logs do.</summary>
    public async IAsyncEnumerable<IReadOnlyList<StreamEvent>> ScanAsync(
        string hub, int partition, long first, long last, bool withProperties, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var events in ReadAsync(hub, partition, first, last, cancellationToken))
        {
            var bodies = events.Select(e => e.Body.ToArray()).ToList();
            yield return [.. events.Zip(bodies, (e, body) => e with { Body = body, Carrier = withProperties ? e.Carrier : null })];
            bodies.ForEach(body => Array.Fill(body, (byte)'?'));
        }
    }

    public Task SendAsync(int partition, IReadOnlyList<ReadOnlyMemory<byte>> messages, CancellationToken cancellationToken)
    {
        BeforeSend();
        foreach (var message in messages)
            Append(Shuffle, partition, message.ToArray());
        return Task.CompletedTask;
    }

    public Task SendAsync(string hub, IReadOnlyList<OutgoingEvent> events, CancellationToken cancellationToken)
    {
        foreach (var one in events)
            Append(hub, int.Parse(one.PartitionId ?? "0", System.Globalization.CultureInfo.InvariantCulture), one.Body.ToArray());
        return Task.CompletedTask;
    }

    private void Append(string hub, int partition, byte[] body, IEventProperties? properties = null)
    {
        lock (_logs)
        {
            if (!_logs.TryGetValue((hub, partition), out var log))
                _logs[(hub, partition)] = log = [];
            log.Add(new StreamEvent(body, log.Count, Micros.Of(time.GetUtcNow()), $"{log.Count * 100}") { Carrier = properties });
        }
    }
}
