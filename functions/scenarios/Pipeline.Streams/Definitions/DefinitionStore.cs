using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Keeps the definitions of streams.</summary>
internal sealed class DefinitionStore(IObjectStore store)
{
    /// <summary>The container of definitions.</summary>
    public const string Container = "streams";

    private const string Present = "stream.json";
    private const string Removed = "removed.json";

    /// <summary>What the current user may do.</summary>
    public DataAccess Access => DataAccess.Of(store);

    /// <summary>All streams and the versions of their definitions, by name.</summary>
    public async Task<IReadOnlyList<(string Name, string ETag)>> ListAsync(CancellationToken cancellationToken)
    {
        var names = new List<(string, string)>();
        await foreach (var file in store.ListSortedAsync(Container, "", cancellationToken))
        {
            if (NameOf(file.Path) is { } name)
                names.Add((name, file.ETag));
        }
        return names;
    }

    /// <summary>The stream whose definition an object is; null where it is none.</summary>
    public static string? NameOf(string path) => path.Split('/') is [var name, Present] ? name : null;

    /// <summary>All definitions, by name. Those that cannot be read are told apart, so that they are in nobody's way.</summary>
    public async Task<(IReadOnlyList<StreamDefinition> Definitions, IReadOnlyList<Unreadable> Others)> ReadAllAsync(CancellationToken cancellationToken)
    {
        var (definitions, others) = (new List<StreamDefinition>(), new List<Unreadable>());
        foreach (var (name, _) in await ListAsync(cancellationToken))
        {
            try
            {
                if (await FindAsync(name, cancellationToken) is var (definition, _))
                    definitions.Add(definition);
            }
            catch (StorageException e) when (!e.IsTransient)
            {
                others.Add(new Unreadable(name, e.Message));
            }
        }
        return (definitions, others);
    }

    /// <summary>A definition and its version; null where there is none.</summary>
    /// <exception cref="DamagedObjectException">It is there, and no definition.</exception>
    public async Task<(StreamDefinition Definition, string ETag)?> FindAsync(string name, CancellationToken cancellationToken) =>
        await store.FindJsonAsync<StreamDefinition>(Container, PathOf(name), StoredJson.Options, cancellationToken) is not var (definition, etag) ? null
        : definition.Spec.ValueKind == JsonValueKind.Object ? (definition, etag)
        : throw new DamagedObjectException(Container, PathOf(name), new JsonException("It has no spec."));

    /// <summary>Writes a definition.</summary>
    /// <param name="definition">The definition.</param>
    /// <param name="etag">The version that it replaces; null where there must be none.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ConditionFailedException">Somebody else was faster.</exception>
    public Task<ObjectInfo> WriteAsync(StreamDefinition definition, string? etag, CancellationToken cancellationToken) => store.WriteAsync(
        Container, PathOf(definition.Name), new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(definition, StoredJson.Options)),
        etag is null ? WriteCondition.IfAbsent : WriteCondition.IfMatch(etag), cancellationToken);

    /// <summary>Removes a definition. Its generation is remembered: names and ids are made of generations, and receivers know them.</summary>
    /// <returns>False where somebody else has removed it.</returns>
    public async Task<bool> DeleteAsync(StreamDefinition definition, CancellationToken cancellationToken)
    {
        await store.WriteAsync(
            Container, PathOf(definition.Name, Removed), new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(definition.Generation)), WriteCondition.None, cancellationToken);
        return await store.DeleteAsync(Container, PathOf(definition.Name), cancellationToken);
    }

    /// <summary>Removes the policy of what a stream kept for itself, once nothing of that is left.</summary>
    public Task ForgetPolicyAsync(string name, CancellationToken cancellationToken) => store.DeleteAsync(Container, PathOf(name, DataUse.PolicyFile), cancellationToken);

    /// <summary>The last generation of the stream that had this name before; 0 for none.</summary>
    public async Task<int> LastGenerationAsync(string name, CancellationToken cancellationToken) =>
        await store.FindJsonAsync<int>(Container, PathOf(name, Removed), null, cancellationToken) is var (generation, _) ? generation : 0;

    private static string PathOf(string name, string file = Present)
    {
        ObjectName.CheckSegment(name);
        return $"{name}/{file}";
    }
}
