using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Stores schemas, each as one small file. Their tables are the datasets whose names start with theirs and a dot.</summary>
/// <param name="store">The store.</param>
/// <param name="log">A view of the logs, in whose transaction schemas are read and staged; null for the committed ones.</param>
internal sealed class SchemaFiles(IObjectStore store, DeltaLog? log = null)
{
    /// <summary>PostgreSQL's limit.</summary>
    public const int MaxNameLength = 63;

    // Without a slash, the file belongs to no dataset.
    private const string Prefix = ".schema-";

    private StagingCommitter? Staging => log?.Committer as StagingCommitter;

    /// <summary>Whether a name can be the prefix of datasets.</summary>
    public static bool IsName(string name) => name.Length <= MaxNameLength && !name.Contains('.', StringComparison.Ordinal)
        && ObjectName.IsSegment(name) && ObjectName.IsSegment(PathOf(name));

    /// <summary>The schema of a name, in any case; null if there is none.</summary>
    public async Task<StoredSchema?> FindAsync(string name, CancellationToken ct)
    {
        if (!IsName(name)) return null;
        return (await StagedAsync(ct)).LastOrDefault(one => SqlNames.Same(one.Name, name)) is { } staged ? staged.After
            : (await store.FindJsonAsync<StoredSchema>(DatasetFolders.Container, PathOf(name), JsonSerializerOptions.Web, ct))?.Value;
    }

    /// <summary>All schemas, <c>public</c> first. That has a file only for its comment and types.</summary>
    public async Task<List<StoredSchema>> ListAsync(CancellationToken ct)
    {
        List<StoredSchema> schemas = [new(SchemaNames.Public)];
        var stored = await store.ListSortedAsync(DatasetFolders.Container, Prefix, ct).Select(file => file.Path).ToListAsync(ct);
        var paths = stored.Union((await StagedAsync(ct)).Select(one => PathOf(one.Name))).ToList();
        foreach (var schema in await Concurrent.SelectAsync(paths, path => FindAsync(path[Prefix.Length..], ct), ct))
        {
            if (schema is null) continue;
            if (schema.Name == SchemaNames.Public) schemas[0] = schema;
            else schemas.Add(schema);
        }

        return schemas;
    }

    /// <summary>The schema of a dataset; null for <c>public</c>. A name with a dot is there until its prefix is a schema.</summary>
    public async Task<string?> SchemaOfAsync(string dataset, CancellationToken ct) =>
        SchemaNames.PrefixOf(dataset) is { } prefix && !SchemaNames.IsPublic(prefix) ? (await FindAsync(prefix, ct))?.Name : null;

    /// <summary>The schemas of several datasets. It reads each of their schemas once, and no other.</summary>
    public async Task<Func<string, string?>> ReadMembershipAsync(IEnumerable<string> datasets, CancellationToken ct)
    {
        var samples = datasets.DistinctBy(SchemaNames.PrefixOf, StringComparer.OrdinalIgnoreCase).ToList();
        var found = await Concurrent.SelectAsync(samples, dataset => SchemaOfAsync(dataset, ct), ct);
        var names = found.OfType<string>().ToHashSet(StringComparer.OrdinalIgnoreCase);
        return dataset => SchemaNames.PrefixOf(dataset) is { } prefix && names.TryGetValue(prefix, out var schema) ? schema : null;
    }

    /// <summary>Creates a schema, unless it exists.</summary>
    public Task CreateAsync(StoredSchema schema, CancellationToken ct) =>
        Staging is null ? TryWriteAsync(schema, etag: null, ct) : StageAsync(schema.Name, before => before ?? schema, ct);

    /// <summary>Changes a schema. After a write conflict, the change is made again.</summary>
    /// <exception cref="StorageException">There is no such schema.</exception>
    public async Task ChangeAsync(string name, Func<StoredSchema, StoredSchema> change, CancellationToken ct)
    {
        if (Staging is not null) await StageAsync(name, Change, ct);
        while (Staging is null)
        {
            var stored = !IsName(name) ? null
                : await store.FindJsonAsync<StoredSchema>(DatasetFolders.Container, PathOf(name), JsonSerializerOptions.Web, ct);
            if (await TryWriteAsync(Change(stored?.Value), stored?.ETag, ct) is not null) return;
        }

        StoredSchema Change(StoredSchema? before) => before is null && !SchemaNames.IsPublic(name)
            ? throw new StorageException($"There is no schema '{name}'.") { Code = ErrorCodes.UnknownSchema }
            : change(before ?? new StoredSchema(SchemaNames.Public));
    }

    public Task DeleteAsync(string name, CancellationToken ct) =>
        Staging is null ? store.DeleteAsync(DatasetFolders.Container, PathOf(name), ct) : StageAsync(name, _ => null, ct);

    private async Task<IReadOnlyList<StagedSchema>> StagedAsync(CancellationToken ct) =>
        (log is null ? null : await log.FindTransactionAsync(ct))?.Schemas ?? [];

    private async Task StageAsync(string name, Func<StoredSchema?, StoredSchema?> change, CancellationToken ct)
    {
        // The file of public appears with its first change, which is not the creation of a schema.
        var before = await FindAsync(name, ct) ?? (SchemaNames.IsPublic(name) ? new StoredSchema(SchemaNames.Public) : null);
        await Staging!.AddSchemaAsync(name, before, change(before), ct);
    }

    private Task<ObjectInfo?> TryWriteAsync(StoredSchema schema, string? etag, CancellationToken ct) =>
        store.TryWriteJsonAsync(DatasetFolders.Container, PathOf(schema.Name), schema, WriteCondition.IfUnchanged(etag), ct);

    private static string PathOf(string name) => Prefix + name.ToLowerInvariant();
}
