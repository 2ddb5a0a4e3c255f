using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Where events go that cannot be read, or are late: a file of JSON lines for those of one commit.</summary>
public sealed class Quarantine(IObjectStore store, IConfiguration configuration, TimeProvider time)
{
    /// <summary>The container.</summary>
    public const string Container = "quarantine";

    /// <summary>The setting that says how long events are kept; without it they stay.</summary>
    public const string RetentionSetting = "PipelineQuarantineRetention";

    private const int MostShown = 2_000;

    /// <summary>Whether the dead letters of sources can be resent. They lack a topic's keys, and a view's rows change.</summary>
    internal static bool CanResendTo(IEnumerable<string> hubs) => hubs.All(hub => KafkaTopic.Of(hub) is null && !ViewHub.Is(hub));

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
        foreach (var file in (await FilesAsync(stream, cancellationToken)).OrderByDescending(f => f.Info.LastModified))
        {
            if (events.Count >= top)
                break;
            var latest = (await ReadAsync(file, cancellationToken).ToListAsync(cancellationToken)).TakeLast(top - events.Count);
            events.AddRange(latest.Select(p => new DeadLetter(p.Partition, p.SequenceNumber, p.EnqueuedTime, p.Reason, Short(p.Body ?? p.BodyBase64 ?? ""))));
        }
        return new DeadLetters(stream, events);
    }

    /// <summary>Deletes some files of a stream.</summary>
    internal async Task DeleteAsync(string stream, Func<DeadLetterFile, bool> which, CancellationToken cancellationToken)
    {
        foreach (var file in (await FilesAsync(stream, cancellationToken)).Where(which))
            await DeleteAsync(file, cancellationToken);
    }

    /// <summary>Deletes a file.</summary>
    internal Task DeleteAsync(DeadLetterFile file, CancellationToken cancellationToken) =>
        store.DeleteAsync(Container, file.Info.Path, cancellationToken);

    /// <summary>Removes the events that a new generation of a stream reads again: now they count, or come back.</summary>
    internal async Task ForgetReadAgainAsync(StreamDefinition stream, IPartitionLog log, CancellationToken cancellationToken)
    {
        var firsts = new Dictionary<int, long>();
        foreach (var file in await FilesAsync(stream.Name, cancellationToken))
        {
            if (file.Generation >= stream.Generation || !file.CanBeResent) continue;
            var (events, kept) = (await ReadAsync(file, cancellationToken).ToListAsync(cancellationToken), new List<PoisonEvent>());
            foreach (var letter in events)
            {
                if (!await IsReadAgainAsync(letter)) kept.Add(letter);
            }

            if (kept.Count == events.Count) continue;
            // The name has the count.
            var path = file.Info.Path.Replace($".{events.Count}-unreadable.", $".{kept.Count}-unreadable.", StringComparison.Ordinal);
            if (kept.Count > 0) await store.WriteAsync(Container, path, Lines(kept), WriteCondition.None, cancellationToken);
            if (kept.Count == 0 || path != file.Info.Path) await DeleteAsync(file, cancellationToken);
        }

        async Task<bool> IsReadAgainAsync(PoisonEvent letter)
        {
            var source = HubPartition.Of(letter.Partition).Source;
            if (source >= stream.Hubs.Count) return false;
            if (!firsts.TryGetValue(letter.Partition, out var first))
                firsts[letter.Partition] = first = await FirstAsync(letter.Partition);
            var isOfEarlierLog = Micros.Of(letter.EnqueuedTime) < stream.LogStarts?.GetValueOrDefault(source)?.Enqueued;
            return letter.SequenceNumber >= first && !isOfEarlierLog;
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

    /// <summary>The files of a stream.</summary>
    internal async Task<List<DeadLetterFile>> FilesAsync(string stream, CancellationToken cancellationToken)
    {
        ObjectName.CheckSegment(stream);
        return await store.ListSortedAsync(Container, DeadLetterFile.FolderOf(stream), cancellationToken)
            .Select(DeadLetterFile.Of).OfType<DeadLetterFile>().ToListAsync(cancellationToken);
    }

    /// <summary>The dead letters of a file.</summary>
    internal async IAsyncEnumerable<PoisonEvent> ReadAsync(
        DeadLetterFile file, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var content = await store.OpenReadAsync(Container, file.Info.Path, cancellationToken);
        using var reader = new StreamReader(content);
        while (await reader.ReadLineAsync(cancellationToken) is { } line)
        {
            if (JsonSerializer.Deserialize<PoisonEvent>(line, StoredJson.Options) is { } poison)
                yield return poison;
        }
    }

    private static string Short(string text) => text.Length <= MostShown ? text : text[..MostShown] + "…";
}
