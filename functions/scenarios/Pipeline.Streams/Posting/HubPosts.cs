using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Takes the events that are posted to a hub: who may post them, and which partition each goes to.</summary>
internal sealed class HubPosts(HubSources sources, StreamCatalog streams, PostSender sender, IObjectStore store)
{
    private static readonly string[] s_eventFields = ["hub", "format", "columns", "properties", "partitionKey", "primaryKey"];

    /// <summary>Checks that the current user may post to a hub, and finds the partition key of its events.</summary>
    /// <param name="hub">The hub.</param>
    /// <param name="keyField">The field that the request names as the partition key; empty for none.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="DataPolicyException">The user may not.</exception>
    /// <exception cref="SpecException">No key suits all who read the hub.</exception>
    public async Task<IPostedKey?> AdmitAsync(string hub, string keyField, CancellationToken ct)
    {
        var ofHub = await sources.OfAsync(hub, ct);
        if (await AccessContext.FindUserAsync(ct) is { IsOperator: false } user) await EnsureGrantedAsync(user, hub, ofHub, ct);
        var ofSpecs = (await streams.StreamsAsync(ct))
            .Where(stream => stream.Spec is { DefinedBy: null, Joins: [] } && StreamChanges.SameHub(stream.Spec.Hub, hub))
            .Select(stream => DeclaredKey.Of($"stream '{stream.Name}'", stream.Spec));
        return DeclaredKey.Choose([.. ofHub.Select(source => source.Key).Concat(ofSpecs).OfType<DeclaredKey>()], keyField);
    }

    /// <summary>Tells a sender what the sources of a hub, and the streams with a spec of their own, expect of its events.</summary>
    /// <exception cref="DataPolicyException">The current user may neither read nor modify one of them.</exception>
    public async Task<HubSourceList> ListSourcesAsync(string hub, IReadOnlyList<StreamDefinition> definitions, CancellationToken ct)
    {
        var ofSources = (await sources.OfAsync(hub, ct)).Select(source => (Use: DataUse.Dataset(source.Name), View: ViewOf(source)));
        var ofSpecs = from stream in definitions
                      where !stream.Spec.TryGetProperty(DefinedBy.Field, out _)
                      from events in EventsOf(stream.Spec)
                      where events.TryGetProperty("hub", out var own) && StreamChanges.SameHub(own.GetString()!, hub)
                      select (Use: DataUse.Stream(stream.Name), View: new HubSourceView("stream", stream.Name, events));
        var (all, access) = (ofSources.Concat(ofSpecs).ToList(), DataAccess.Of(store));
        // A list without some of them would let a sender misread its file.
        foreach (var hidden in all.Except(await access.FilterAsync(all, one => one.Use, ct)))
            await access.EnsureAsync(hidden.Use, Privilege.Modify, ct);
        return new HubSourceList(all.ConvertAll(one => one.View));

        static HubSourceView ViewOf(HubSource source) => new("source", source.Name, Only(source.Spec, s_eventFields));
    }

    /// <inheritdoc cref="PostSender.SendAsync"/>
    public async Task<bool> SendAsync(string hub, IReadOnlyList<OutgoingEvent> events, PostIdentity? identity)
    {
        await AuditScope.FlushAsync();
        return await sender.SendAsync(hub, events, identity);
    }

    private static DataPolicyException Denied(string reason) => new(DataAccess.Rule, reason);

    // A stream with joins shuffles its events, so it needs no partition key.
    private static IEnumerable<JsonElement> EventsOf(JsonElement spec) =>
        spec.TryGetProperty("join", out var joins) && joins.ValueKind == JsonValueKind.Object
            ? joins.EnumerateObject().Select(joined => joined.Value).Prepend(spec)
                .Select(events => Only(events, s_eventFields.Except(["partitionKey"])))
            : [Only(spec, s_eventFields)];

    private static JsonElement Only(JsonElement spec, IEnumerable<string> fields) => JsonSerializer.SerializeToElement(
        spec.EnumerateObject().IntersectBy(fields, field => field.Name).Where(field => field.Value.ValueKind != JsonValueKind.Null)
            .ToDictionary(field => field.Name, field => field.Value));

    // An event reaches every source of its hub. Unlike a table, a source without grants is not open to writers.
    private async Task EnsureGrantedAsync(Identity user, string hub, IReadOnlyList<HubSource> ofHub, CancellationToken ct)
    {
        if (ofHub.Count == 0)
            throw Denied($"Only operators may post to the hub '{hub}', as it has no source. Ask one for a source, and MODIFY on it.");
        var access = DataAccess.Of(store);
        foreach (var name in ofHub.Select(source => source.Name))
        {
            await access.EnsureAsync(DataUse.Dataset(name), Privilege.Modify, ct);
            if (!await access.IsClosedAsync(DataUse.Dataset(name), ct))
                throw Denied($"{user.Name} needs MODIFY on the source '{name}' to post to its hub. Ask an operator to grant it.");
        }
    }
}
