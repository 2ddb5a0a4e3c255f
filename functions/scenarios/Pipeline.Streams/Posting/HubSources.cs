using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>A source, as a post to its hub must know it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Key">Its partition key; null for none.</param>
/// <param name="Spec">The spec of a stream that only reads it.</param>
internal sealed record HubSource(string Name, DeclaredKey? Key, JsonElement Spec);

/// <summary>
/// Knows the sources of each hub. Listing them opens every view, so a request only looks at a marker that their statements rewrite.
/// </summary>
internal sealed class HubSources(PartStore parts, IObjectStore store, TimeProvider time) : IDisposable
{
    private const string Marker = "sources";

    // A source is dropped after its marker is written, and a statement that is interrupted may write none.
    private static readonly TimeSpan s_minLifetime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_maxLifetime = TimeSpan.FromMinutes(1);

    private readonly SemaphoreSlim _turn = new(1, 1);
    private volatile Listing? _last;

    /// <summary>Makes all instances list the sources again.</summary>
    public Task NoteChangeAsync(CancellationToken ct) =>
        store.WriteAsync(PostReceipts.Container, Marker, new MemoryStream(Guid.NewGuid().ToByteArray()), WriteCondition.None, ct);

    /// <summary>The sources of a hub, by name.</summary>
    public async Task<IReadOnlyList<HubSource>> OfAsync(string hub, CancellationToken ct)
    {
        var marker = await store.FindAsync(PostReceipts.Container, Marker, ct);
        if (Current(marker) is { } known) return [.. known.Sources[hub]];
        await _turn.WaitAsync(ct);
        try
        {
            return [.. (Current(marker) ?? (_last = await ListAsync(marker, ct))).Sources[hub]];
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    private static HubSource SourceOf(string name, StreamPart source)
    {
        var spec = SourcePlanner.SpecOf(source.ReadOptions());
        return new HubSource(name, DeclaredKey.Of($"source '{name}'", StreamSpecReader.Read(SpecReader.Open(spec, []), hubs: null)), spec);
    }

    private Listing? Current(ObjectInfo? marker) =>
        _last is { } last && last.Marker == marker?.ETag && time.GetElapsedTime(last.StartedAt) < last.Lifetime ? last : null;

    private async Task<Listing> ListAsync(ObjectInfo? marker, CancellationToken ct)
    {
        var (startedAt, age) = (time.GetTimestamp(), time.GetUtcNow() - marker?.LastModified ?? s_maxLifetime);
        var sources = (await parts.ListAsync(ct)).Where(part => part.Value.Stream!.Kind == StreamPartKind.Source)
            .OrderBy(part => part.Key, StringComparer.Ordinal)
            .ToLookup(part => part.Value.Stream!.Hubs[0], part => SourceOf(part.Key, part.Value.Stream!), StringComparer.OrdinalIgnoreCase);
        return new Listing(marker?.ETag, startedAt, new TimeSpan(Math.Clamp(age.Ticks, s_minLifetime.Ticks, s_maxLifetime.Ticks)), sources);
    }

    private sealed record Listing(string? Marker, long StartedAt, TimeSpan Lifetime, ILookup<string, HubSource> Sources);
}
