namespace Pipeline.Storage;

/// <summary>Marks which names are tables and which are views, so that finding all views opens no table.</summary>
/// <remarks>
/// A name is skipped only if it has the marker of a table and not that of a view, which is written before the view exists. All other
/// names are resolved. So markers may be missing, as for copied folders, and deleting the container rebuilds the index.
/// </remarks>
internal sealed class ViewIndex(IObjectStore store)
{
    public const string Container = "catalog";

    /// <summary>Whether the metadata of a table makes it a view.</summary>
    public static bool IsView(DeltaMetadata? metadata) =>
        metadata?.Configuration.Keys.Any(key => key is ViewState.Setting or StreamingViews.Setting) == true;

    /// <summary>The relations that have a query, by name. It marks the tables that it has had to resolve.</summary>
    public async Task<List<Relation>> ListAsync(RelationCatalog relations, CancellationToken ct)
    {
        var names = relations.ListNamesAsync("", ct);
        var listing = store.ListAsync(Container, "", ct).Select(file => file.Path).ToHashSetAsync(cancellationToken: ct).AsTask();
        await Task.WhenAll(names, listing);
        var markers = await listing;
        var unknown = (await names).FindAll(name => markers.Contains(ViewMarker(name)) || !markers.Contains(TableMarker(name)));
        var found = await Concurrent.SelectAsync(unknown, name => relations.FindOrUnreadableAsync(name, ct), ct);
        await Concurrent.ForEachAsync(found.Where(one => !markers.Contains(TableMarker(one.Name))), async relation =>
        {
            // The folder of a view that is being copied has no files that count without a log.
            if (relation is DeltaTable || (relation is PlainFolder && await relations.HasDataFilesAsync(relation.Name, ct)))
                await AddTableAsync(relation.Name, ct);
        }, ct);
        return [.. found.Where(relation => relation.View is not null)];
    }

    /// <summary>Must succeed before a view gets a name.</summary>
    public Task AddViewAsync(string name, CancellationToken ct) =>
        store.WriteAsync(Container, ViewMarker(name), new MemoryStream(), WriteCondition.None, ct);

    /// <summary>Marks a table, if the store allows that now.</summary>
    public async Task AddTableAsync(string name, CancellationToken ct)
    {
        try
        {
            // Past the governed store, whose first write would record a statement as allowed that is still being checked.
            await store.Innermost().WriteAsync(Container, TableMarker(name), new MemoryStream(), WriteCondition.None, ct);
        }
        catch (Exception e) when (e is StorageException or IOException)
        {
            // Without a marker, the name is resolved.
        }
    }

    /// <summary>Removes the markers of a name that is being deleted.</summary>
    public async Task RemoveAsync(string name, CancellationToken ct)
    {
        await store.DeleteAsync(Container, TableMarker(name), ct);
        await store.DeleteAsync(Container, ViewMarker(name), ct);
    }

    /// <summary>The same if it has had a view. The marker of a table stays with its vacant log, so that lists skip the name.</summary>
    public async Task RemoveViewAsync(string name, CancellationToken ct)
    {
        if (await store.FindAsync(Container, ViewMarker(name), ct) is not null) await RemoveAsync(name, ct);
    }

    private static string TableMarker(string name) => $"table-{Hash(name)}";

    private static string ViewMarker(string name) => $"view-{Hash(name)}";

    // Names that differ only by case need markers of their own on every file system.
    private static string Hash(string name) => HexDigest.Of(name, 32);
}
