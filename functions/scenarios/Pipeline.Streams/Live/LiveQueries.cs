using System.Buffers.Text;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Answers queries over the events of hubs as they come, a page at a time: what came lately, and then what comes.</summary>
public sealed class LiveQueries
{
    /// <summary>How many rows of the last minute begin an answer where no LIMIT says it.</summary>
    private const int UsualRows = 20;

    private readonly HubSlots _hubs;
    private readonly DefinitionStore _streams;
    private readonly HubTail _tail;
    private readonly PseudonymKeys _keys;

    internal LiveQueries(HubSlots hubs, DefinitionStore streams, IPartitionLog log, PseudonymKeys keys, TimeProvider time) =>
        (_hubs, _streams, _tail, _keys) = (hubs, streams, new HubTail(log, time), keys);

    /// <summary>What decodes the events of streams that have a schema registry.</summary>
    internal ISchemaRegistries? Registries { get; init; }

    /// <summary>The sources that SQL has defined; null where there is no catalog.</summary>
    internal PartStore? Parts { get; init; }

    /// <summary>The hubs in this process; null where there are none.</summary>
    internal IHubNamespace? Local { get; init; }

    /// <summary>Gives the next rows: at first those of the last minute, and then what comes within some seconds. If nothing does, whoever asked asks again.</summary>
    /// <param name="query">The query.</param>
    /// <param name="token">The page before; null for the first one.</param>
    /// <param name="top">How many events are read for a page at most.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="NotFoundException">There is no such hub or stream.</exception>
    /// <exception cref="SqlException">The query is wrong.</exception>
    /// <exception cref="SpecException">It fails on an event.</exception>
    /// <exception cref="EventHubException">The hub cannot be read.</exception>
    internal async Task<JobResult> ReadAsync(LiveQuery query, string? token, int top, CancellationToken cancellationToken)
    {
        var sources = await SourcesAsync(cancellationToken);
        var applied = await FindAsync(query.Source, cancellationToken) ?? sources.GetValueOrDefault(query.Source);
        var hub = applied?.Hub ?? HubService.NamesOf(_hubs, Local).FirstOrDefault(h => Same(h, query.Source))
            ?? throw await UnknownAsync(query.Source, cancellationToken);
        await EnsureMayReadAsync(hub, cancellationToken);
        foreach (var (name, _) in sources.Where(source => Same(source.Value.Hub, hub)))
            await _streams.Access.EnsureAsync(DataUse.Dataset(name), Privilege.Select, cancellationToken);
        var place = token is null ? new Place(await _tail.BeginAsync(hub, top, cancellationToken), query.Limit, null) : Place.Read(token);
        var events = await _tail.ReadAsync(hub, place.Next, top, waits: token is not null, cancellationToken);
        if (events.Count == 0) return new JobResult([], [], 0, [], place.ToString());
        if (applied?.Registry is { } registry) events = await Registries!.DecodeAsync(registry, events, cancellationToken);
        foreach (var pseudonyms in await PseudonymsAsync(hub, sources.Values, cancellationToken))
            events = pseudonyms.Replace(events, await _keys.GetAsync(cancellationToken));
        var shape = applied is null ? place.Shape ?? EventShape.Of(events) : null;
        var spec = applied ?? shape!.ToSpec(hub);
        var (batch, refused) = EventRows.Read(spec, events);
        if (shape is not null && refused > 0)
        {
            // Later events may have other values than those that showed what the columns are.
            shape = EventShape.Of(events, shape);
            spec = shape.ToSpec(hub);
            (batch, _) = EventRows.Read(spec, events);
        }

        var (columns, rows) = await EventRows.QueryAsync(spec, query.Sql, batch, cancellationToken);
        rows = token is null ? [.. rows.TakeLast(place.Left ?? UsualRows)] : [.. rows.Take(place.Left ?? int.MaxValue)];
        place = place with { Left = place.Left - rows.Count, Shape = shape };
        return new JobResult(columns, rows, rows.Count, [], place.Left == 0 ? null : place.ToString());
    }

    private async Task<StreamSpec?> FindAsync(string name, CancellationToken cancellationToken) =>
        StreamName.Fault(name) is null && await _streams.FindAsync(name, cancellationToken) is var (definition, _)
            ? StreamSpecReader.Read(SpecReader.Open(definition.Spec, []), _hubs.Names)
            : null;

    private async Task<Dictionary<string, StreamSpec>> SourcesAsync(CancellationToken ct) =>
        Parts is null ? [] : (await Parts.ListAsync(ct))
        .Where(part => part.Value.Stream!.Kind == StreamPartKind.Source).ToDictionary(
            source => source.Key,
            source => StreamSpecReader.Read(SpecReader.Open(SourcePlanner.SpecOf(source.Value.Stream!.ReadOptions()), []), null));

    // A hub has the rows that streams write to closed tables, or have read from them.
    private async Task EnsureMayReadAsync(string hub, CancellationToken ct)
    {
        if (!await _streams.Access.GrantsApplyAsync(ct)) return;
        var (all, _) = await _streams.ReadAllAsync(ct);
        foreach (var stream in all.Where(stream => StreamUses.Of(stream).Subjects.Contains(DataUse.Hub(hub))))
            await _streams.Access.EnsureAsync(DataUse.Stream(stream.Name), Privilege.Select, ct);
    }

    // What any stream of the hub pseudonymises, nobody reads past it.
    private async Task<IEnumerable<EventPseudonyms>> PseudonymsAsync(
        string hub, IEnumerable<StreamSpec> sources, CancellationToken cancellationToken) =>
        (await _streams.ReadAllAsync(cancellationToken)).Definitions.SelectMany(d => StreamSpecReader.Read(SpecReader.Open(d.Spec, []), _hubs.Names).Sources)
            .Concat(sources).Where(s => Same(s.Hub, hub)).Select(EventPseudonyms.Of).OfType<EventPseudonyms>();

    private async Task<NotFoundException> UnknownAsync(string name, CancellationToken cancellationToken)
    {
        var streams = (await _streams.ListAsync(cancellationToken)).Select(s => s.Name);
        var visible = await _streams.Access.FilterAsync(streams, DataUse.Stream, cancellationToken);
        List<string> names = [.. HubService.NamesOf(_hubs, Local), .. visible];
        return new NotFoundException($"The app has no hub or stream named '{name}'.{NearestName.Hint(name, names)} Available: {string.Join(", ", names.Distinct(StringComparer.OrdinalIgnoreCase).Take(20))}.");
    }

    private static bool Same(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);

    /// <summary>Where the next page begins.</summary>
    /// <param name="Next">For each partition, the first event.</param>
    /// <param name="Left">How many rows are still to come; null where there is no limit.</param>
    /// <param name="Shape">How the events look; null where a stream says it, or none has come.</param>
    private sealed record Place(long[] Next, int? Left, EventShape? Shape)
    {
        public static Place Read(string token)
        {
            try
            {
                return JsonSerializer.Deserialize<Place>(Base64Url.DecodeFromChars(token), Responses.Json)!;
            }
            catch (Exception e) when (e is FormatException or JsonException)
            {
                throw new SpecException("",
                    "The continuationToken is not valid. Pass the token from the previous page.", ProblemTypes.InvalidRequest);
            }
        }

        public override string ToString() => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(this, Responses.Json));
    }
}
