using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Takes the events that are posted to a hub: who may post them, and which partition each goes to.</summary>
internal sealed class HubPosts(HubSources sources, StreamCatalog streams, PostSender sender, IObjectStore store)
{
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

    /// <inheritdoc cref="PostSender.SendAsync"/>
    public async Task<bool> SendAsync(string hub, IReadOnlyList<OutgoingEvent> events, PostIdentity? identity)
    {
        await AuditScope.FlushAsync();
        return await sender.SendAsync(hub, events, identity);
    }

    private static DataPolicyException Denied(string reason) => new(DataAccess.Rule, reason);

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
