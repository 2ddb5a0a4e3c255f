using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Stores plain views. A view is one file in the folder of its name, so no reader can take it for an empty table.</summary>
internal static class ViewFiles
{
    /// <summary>The view of a name; null if there is none.</summary>
    public static Task<ViewDefinition?> FindAsync(IObjectStore store, string name, CancellationToken ct) =>
        store.TryReadJsonAsync<ViewDefinition>(DatasetFolders.Container, DatasetFolders.ViewOf(name), ct);

    /// <summary>Creates a view, or replaces it. Returns false if another one is in the way.</summary>
    public static async Task<bool> TryWriteAsync(IObjectStore store, string name, ViewDefinition view, bool replaces, CancellationToken ct)
    {
        var (path, json) = (DatasetFolders.ViewOf(name), JsonSerializer.SerializeToUtf8Bytes(view, JsonSerializerOptions.Web));
        var condition = replaces ? WriteCondition.None : WriteCondition.IfAbsent;
        await new ViewIndex(store).AddViewAsync(name, ct);
        var written = await new DatasetNames(store).CreateAsync(
            name, () => store.TryWriteAsync(DatasetFolders.Container, path, json, condition, ct), ct);
        // An earlier attempt may have written the view.
        return written is not null || (await store.TryReadAllAsync(DatasetFolders.Container, path, ct)).AsSpan().SequenceEqual(json);
    }

    /// <summary>Whether a name has this view.</summary>
    public static async Task<bool> HasAsync(IObjectStore store, string name, ViewDefinition view, CancellationToken ct) =>
        JsonSerializer.Serialize(await FindAsync(store, name, ct)) == JsonSerializer.Serialize(view);

    /// <summary>Changes a view, without undoing the change of another writer. Returns false if there is none.</summary>
    public static async Task<bool> TryUpdateAsync(
        IObjectStore store, string name, Func<ViewDefinition, ViewDefinition> change, CancellationToken ct)
    {
        var path = DatasetFolders.ViewOf(name);
        while (await store.FindJsonAsync<ViewDefinition>(DatasetFolders.Container, path, JsonSerializerOptions.Web, ct) is var (view, etag))
        {
            if (await store.TryWriteJsonAsync(DatasetFolders.Container, path, change(view), WriteCondition.IfMatch(etag), ct) is not null)
                return true;
        }

        return false;
    }

    /// <summary>Checks that a table can have a name.</summary>
    /// <exception cref="StorageException">A view has it.</exception>
    public static async Task EnsureIsNoViewAsync(RelationCatalog relations, string name, CancellationToken ct)
    {
        if ((await relations.ProbeAsync(name, ct)).ViewFile is not null)
            throw new StorageException($"'{name}' is a view, so it cannot hold rows. Choose another name, or drop the view first.");
    }
}
