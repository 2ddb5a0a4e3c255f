using System.Text;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Marks the tables that reference a name or draw from a sequence, so that finding them opens no other table.</summary>
/// <remarks>
/// A marker is written before its link exists, and may outlive it, so callers check the tables that they get. The first search in a store
/// marks the links that it has, and so deleting the container rebuilds the index.
/// </remarks>
internal sealed class LinkIndex(IObjectStore store)
{
    private const string Container = ViewIndex.Container;
    private const string Complete = "links/complete";

    /// <summary>What stands for a table in any schema.</summary>
    public static string ToTable(string name) => $"table {SchemaNames.WithoutPrefix(name).ToLowerInvariant()}";

    /// <summary>What stands for a sequence in any schema.</summary>
    public static string ToSequence(string name) => $"sequence {SchemaNames.WithoutPrefix(name)}";

    /// <summary>Must succeed before a table has a definition under a name.</summary>
    /// <param name="name">The name.</param>
    /// <param name="definition">The definition.</param>
    /// <param name="earlier">The one that it has under that name; null for none.</param>
    /// <param name="ct">Cancels the work.</param>
    public Task AddAsync(string name, TableDefinition definition, TableDefinition? earlier, CancellationToken ct) =>
        Concurrent.ForEachAsync(LinksOf(name, definition).Except(earlier is null ? [] : LinksOf(name, earlier)),
            link => WriteAsync(FolderOf(link) + HexDigest.Of(name, 32), name, ct), ct);

    /// <summary>The tables that may have a link.</summary>
    public async Task<List<DeltaSnapshot>> FindAsync(string link, DatasetCatalog datasets, CancellationToken ct)
    {
        if (await store.FindAsync(Container, Complete, ct) is null) await RebuildAsync(datasets.In(null).Relations.ForStatement(), ct);
        var relations = datasets.Relations.ForStatement();
        var markers = await store.ListAsync(Container, FolderOf(link), ct).ToListAsync(ct);
        var tables = await Concurrent.SelectAsync(markers, async marker =>
            await store.TryReadAllAsync(Container, marker.Path, ct) is { } name
                ? (await relations.FindOrUnreadableAsync(Encoding.UTF8.GetString(name), ct)).Table : null, ct);
        return [.. tables.OfType<DeltaSnapshot>()];
    }

    private static IEnumerable<string> LinksOf(string name, TableDefinition definition) =>
        (definition.Constraints.ForeignKeys ?? []).Select(ForeignReference.Of).OfType<ForeignReference>().Select(key => ToTable(key.Table))
        .Concat(definition.Columns.Select(column => SharedSequences.NamedBy(name, column.Name, column.Default)).OfType<string>()
            .Select(ToSequence));

    private static string FolderOf(string link) => $"links/{HexDigest.Of(link, 32)}/";

    private async Task RebuildAsync(RelationCatalog relations, CancellationToken ct)
    {
        await Concurrent.ForEachAsync(await relations.ListNamesAsync("", ct), async name =>
        {
            try
            {
                if ((await relations.FindOrUnreadableAsync(name, ct)).Table is { HasSchema: true } table)
                    await AddAsync(name, TableDefinition.Of(table), null, ct);
            }
            catch (DeltaException)
            {
                // One corrupt table must not stop the statements of others.
            }
        }, ct);
        await WriteAsync(Complete, "", ct);
    }

    // Past the governed store, whose first write would record a statement as allowed that is still being checked.
    private Task<ObjectInfo> WriteAsync(string path, string content, CancellationToken ct) =>
        store.Innermost().WriteAsync(Container, path, new MemoryStream(Encoding.UTF8.GetBytes(content)), WriteCondition.None, ct);
}
