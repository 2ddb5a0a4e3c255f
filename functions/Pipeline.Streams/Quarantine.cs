using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Where events go that cannot be read: a file of JSON lines for those of one commit.</summary>
public sealed class Quarantine(IObjectStore store, IEventHubSender sender, IConfiguration configuration, TimeProvider time)
{
    /// <summary>The container.</summary>
    public const string Container = "quarantine";

    /// <summary>The setting that says how long events are kept; without it they stay.</summary>
    public const string RetentionSetting = "PipelineQuarantineRetention";

    private const int MostShown = 2_000;

    /// <summary>The folder of a stream's events.</summary>
    internal static string FolderOf(string stream) => $"streams/{stream}/";

    /// <summary>The file of the events from a sequence number on: the same for the same events, however often they are written.</summary>
    internal static string PathOf(StreamPlace place, long firstSequence, string suffix = "") =>
        $"{FolderOf(place.Stream)}{place.Generation}/{(place.Stage == StreamStage.Input ? "" : "shuffle-")}"
        + string.Create(CultureInfo.InvariantCulture, $"{place.Partition}/{firstSequence:D20}{suffix}.jsonl");

    /// <summary>The content of a file.</summary>
    internal static MemoryStream Lines(IEnumerable<PoisonEvent> events) =>
        new(Encoding.UTF8.GetBytes(string.Concat(events.Select(e => JsonSerializer.Serialize(e, StoredJson.Options) + '\n'))));

    /// <summary>The latest events of a stream that could not be read.</summary>
    /// <param name="stream">The stream's name.</param>
    /// <param name="top">How many at most.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<DeadLetters> LatestAsync(string stream, int top, CancellationToken cancellationToken)
    {
        var events = new List<DeadLetter>();
        foreach (var file in (await FilesAsync(stream, cancellationToken)).OrderByDescending(f => f.LastModified))
        {
            if (events.Count >= top)
                break;
            var latest = (await ReadAsync(file, cancellationToken).ToListAsync(cancellationToken)).TakeLast(top - events.Count);
            events.AddRange(latest.Select(p => new DeadLetter(p.Partition, p.SequenceNumber, p.EnqueuedTime, p.Reason, Short(p.Body ?? p.BodyBase64 ?? ""))));
        }
        return new DeadLetters(stream, events);
    }

    /// <summary>Sends the events of a stream to their hubs again, oldest first, each to the partition that it came through. They leave the quarantine once the hub has them.</summary>
    /// <param name="stream">The stream's name.</param>
    /// <param name="hubs">The hubs that it reads.</param>
    /// <param name="cancellationToken">Gives up; the next call goes on with what is left.</param>
    /// <returns>How many events.</returns>
    public async Task<int> ResendAsync(string stream, IReadOnlyList<string> hubs, CancellationToken cancellationToken)
    {
        var sent = 0;
        foreach (var file in (await FilesAsync(stream, cancellationToken)).Where(f => !IsOfSink(f)).OrderBy(f => f.LastModified))
        {
            var events = new List<(string Hub, OutgoingEvent Event)>();
            await foreach (var poison in ReadAsync(file, cancellationToken))
            {
                var body = poison.Body is { } text ? Encoding.UTF8.GetBytes(text) : Convert.FromBase64String(poison.BodyBase64 ?? "");
                var (source, partition) = HubPartition.Of(poison.Partition);
                events.Add((hubs[source], new OutgoingEvent(body, PartitionId: partition.ToString(CultureInfo.InvariantCulture))));
            }
            if (events.Select(e => KafkaTopic.Of(e.Hub)).FirstOrDefault(topic => topic is not null) is { } kafka)
                throw new ConflictException(
                    $"Dead letters are not resent to {kafka}, which others may read. Rewind the stream to read them again.");
            if (events.Exists(e => ViewHub.Is(e.Hub)))
                throw new ConflictException("The rows of a view cannot be resent. Correct the query, or rewind the stream.");
            foreach (var of in events.GroupBy(e => e.Hub, e => e.Event))
                await sender.SendAsync(of.Key, [.. of], cancellationToken);
            await store.DeleteAsync(Container, file.Path, cancellationToken);
            sent += events.Count;
        }
        return sent;
    }

    /// <summary>Removes the events that a new generation of a stream reads again: now they count, or come back.</summary>
    internal async Task ForgetReadAgainAsync(StreamDefinition stream, IPartitionLog log, CancellationToken cancellationToken)
    {
        var firsts = new Dictionary<int, long>();
        foreach (var file in await FilesAsync(stream.Name, cancellationToken))
        {
            // What the query refused behind the shuffle is numbered there.
            if (file.Path.Split('/') is not [_, _, var generation, var place, _] || int.Parse(generation, CultureInfo.InvariantCulture) >= stream.Generation
                || !int.TryParse(place, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || IsOfSink(file)
                || HubPartition.Of(number).Source >= stream.Hubs.Count)
                continue;
            if (!firsts.TryGetValue(number, out var first))
                firsts[number] = first = await FirstAsync(number);
            var events = await ReadAsync(file, cancellationToken).ToListAsync(cancellationToken);
            var since = stream.LogStarts?.GetValueOrDefault(HubPartition.Of(number).Source)?.Enqueued;
            var kept = events.Where(e => e.SequenceNumber < first || Micros.Of(e.EnqueuedTime) < since).ToList();
            if (kept.Count == 0)
                await store.DeleteAsync(Container, file.Path, cancellationToken);
            else if (kept.Count < events.Count)
                await store.WriteAsync(Container, file.Path, Lines(kept), WriteCondition.None, cancellationToken);
        }

        async Task<long> FirstAsync(int number)
        {
            var (source, partition) = HubPartition.Of(number);
            var hub = stream.Hubs[source];
            return await ReplayStart.FirstAsync(stream.From, hub, number, await log.RangeAsync(hub, partition, cancellationToken), log, cancellationToken);
        }
    }

    /// <summary>Removes the events whose time is over.</summary>
    public async Task SweepAsync(CancellationToken cancellationToken)
    {
        if (Jobs.RetentionSetting.Read(configuration, RetentionSetting) is not { } retention)
            return;
        var before = time.GetUtcNow() - retention;
        await foreach (var file in store.ListAsync(Container, "", cancellationToken))
        {
            if (file.LastModified < before)
                await store.DeleteAsync(Container, file.Path, cancellationToken);
        }
    }

    private async Task<List<ObjectInfo>> FilesAsync(string stream, CancellationToken cancellationToken)
    {
        ObjectName.CheckSegment(stream);
        var files = new List<ObjectInfo>();
        await foreach (var file in store.ListSortedAsync(Container, FolderOf(stream), cancellationToken))
            files.Add(file);
        return files;
    }

    private async IAsyncEnumerable<PoisonEvent> ReadAsync(ObjectInfo file, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var content = await store.OpenReadAsync(Container, file.Path, cancellationToken);
        using var reader = new StreamReader(content);
        while (await reader.ReadLineAsync(cancellationToken) is { } line)
        {
            if (JsonSerializer.Deserialize<PoisonEvent>(line, StoredJson.Options) is { } poison)
                yield return poison;
        }
    }

    // Rows that a sink has rejected are no events of a hub.
    private static bool IsOfSink(ObjectInfo file) => Path.GetFileName(file.Path).Contains("-sink-", StringComparison.Ordinal);

    private static string Short(string text) => text.Length <= MostShown ? text : text[..MostShown] + "…";
}
