using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A schema that CREATE SCHEMA has made.</summary>
/// <param name="Name">Its name, as it was written then.</param>
/// <param name="Comment">Its comment; null for none.</param>
internal sealed record StoredSchema(string Name, string? Comment = null)
{
    /// <summary>The user who created it; null if that is unknown, or it took over existing datasets.</summary>
    public string? Owner { get; init; }

    /// <summary>The definitions of its domains and enums, by name; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableDictionary<string, string>? Types { get; init; }
}

/// <summary>Stores schemas, each as one small file. Their tables are the datasets whose names start with theirs and a dot.</summary>
internal sealed class SchemaFiles(IObjectStore store)
{
    /// <summary>PostgreSQL's limit.</summary>
    public const int MaxNameLength = 63;

    // Without a slash, the file belongs to no dataset.
    private const string Prefix = ".schema-";

    /// <summary>Whether a name can be the prefix of datasets.</summary>
    public static bool IsName(string name) => name.Length <= MaxNameLength && !name.Contains('.', StringComparison.Ordinal)
        && ObjectName.IsSegment(name) && ObjectName.IsSegment(PathOf(name));

    /// <summary>The schema of a name, in any case; null if there is none.</summary>
    public async Task<StoredSchema?> FindAsync(string name, CancellationToken ct) => !IsName(name) ? null
        : (await store.FindJsonAsync<StoredSchema>(DatasetFolders.Container, PathOf(name), JsonSerializerOptions.Web, ct))?.Value;

    /// <summary>All schemas, <c>public</c> first. That has a file only for its comment and types.</summary>
    public async Task<List<StoredSchema>> ListAsync(CancellationToken ct)
    {
        List<StoredSchema> schemas = [new(SchemaNames.Public)];
        var files = await store.ListSortedAsync(DatasetFolders.Container, Prefix, ct).ToListAsync(ct);
        foreach (var schema in await Concurrent.SelectAsync(files, file => FindAsync(file.Path[Prefix.Length..], ct), ct))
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

    /// <summary>The same for several datasets. It reads each of their schemas once, and no other.</summary>
    public async Task<Func<string, string?>> ReadMembershipAsync(IEnumerable<string> datasets, CancellationToken ct)
    {
        var samples = datasets.DistinctBy(SchemaNames.PrefixOf, StringComparer.OrdinalIgnoreCase).ToList();
        var found = await Concurrent.SelectAsync(samples, dataset => SchemaOfAsync(dataset, ct), ct);
        var names = found.OfType<string>().ToHashSet(StringComparer.OrdinalIgnoreCase);
        return dataset => SchemaNames.PrefixOf(dataset) is { } prefix && names.TryGetValue(prefix, out var schema) ? schema : null;
    }

    /// <summary>Creates a schema, unless it exists.</summary>
    public Task CreateAsync(string name, string? owner, CancellationToken ct) =>
        TryWriteAsync(new StoredSchema(name) { Owner = owner }, etag: null, ct);

    /// <summary>Changes a schema. After a write conflict, the change is made again.</summary>
    /// <exception cref="StorageException">There is no such schema.</exception>
    public async Task ChangeAsync(string name, Func<StoredSchema, StoredSchema> change, CancellationToken ct)
    {
        while (true)
        {
            var stored = !IsName(name) ? null
                : await store.FindJsonAsync<StoredSchema>(DatasetFolders.Container, PathOf(name), JsonSerializerOptions.Web, ct);
            if (stored is null && !SchemaNames.IsPublic(name))
                throw new StorageException($"There is no schema '{name}'.") { Code = ErrorCodes.UnknownSchema };
            if (await TryWriteAsync(change(stored?.Value ?? new StoredSchema(SchemaNames.Public)), stored?.ETag, ct) is not null) return;
        }
    }

    public Task DeleteAsync(string name, CancellationToken ct) => store.DeleteAsync(DatasetFolders.Container, PathOf(name), ct);

    private Task<ObjectInfo?> TryWriteAsync(StoredSchema schema, string? etag, CancellationToken ct) =>
        store.TryWriteJsonAsync(DatasetFolders.Container, PathOf(schema.Name), schema, WriteCondition.IfUnchanged(etag), ct);

    private static string PathOf(string name) => Prefix + name.ToLowerInvariant();
}
