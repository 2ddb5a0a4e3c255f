using System.Text.Json;
using BitFaster.Caching.Lru;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Reads single documents of the lineage, and caches them by their versions.</summary>
internal sealed class LineageDocuments(IObjectStore store, Lazy<IEnumerable<IDataUses>> modules, TimeProvider time) : IDisposable
{
    private readonly ConcurrentLru<(string Container, string Path, string ETag), object?> _cache = new(capacity: 10_000);

    public IObjectStore Store => store;

    public DeltaLog Log { get; } = new(store, time);

    public RelationCatalog Relations => new(store, Log);

    public LineageCache Shared { get; } = new(time);

    public Tombstones Tombstones { get; } = new(store, time);

    public void Dispose() => Log.Dispose();

    /// <summary>What a job does, and for whom; null if it has no spec.</summary>
    public async Task<JobFacts?> FindJobAsync(string id, CancellationToken ct)
    {
        if (JobId.Fault(id) is not null || await store.FindAsync(JobFiles.Container, JobFiles.Spec(id), ct) is not { } spec) return null;
        return new JobFacts(await UseOfAsync(spec, ct), await JobOwnerFile.FindAsync(store, id, ct), spec.LastModified);
    }

    /// <summary>What the versions of a model, or a stream, read and write, oldest first. An unreadable document is null.</summary>
    public async Task<List<DataUse?>> ListUsesAsync(string container, string name, CancellationToken ct)
    {
        var uses = new List<DataUse?>();
        var documents = store.ListSortedAsync(container, $"{name}/", ct).Where(file => ModuleOf(file) is not null);
        // The shorter path has the lower version number.
        await foreach (var file in documents.OrderBy(file => file.Path.Length)) uses.Add(await UseOfAsync(file, ct));
        return uses;
    }

    /// <summary>The sources of all exports that a table behind a connection may contain.</summary>
    public async Task<List<DataSource>> ListExportedAsync(ConnectedName table, CancellationToken ct)
    {
        var sources = new List<DataSource>();
        await foreach (var file in store.ListAsync(JobFiles.Container, $"{ExportRecord.Folder}/", ct))
        {
            var export = await ReadAsync(file, json => JsonSerializer.Deserialize<ExportRecord>(json, StoredJson.Options), ct);
            if (export?.MayBeIn(table) == true) sources.AddRange(export.Sources);
        }

        return sources;
    }

    /// <summary>The schemas, tables and views that a user has created.</summary>
    public async Task<IEnumerable<string>> ListCreatedByAsync(Identity user, CancellationToken ct, OpenTransaction? transaction = null)
    {
        var schemas = (await new SchemaFiles(store, Log.In(transaction)).ListAsync(ct)).Where(schema => user.Is(schema.Owner));
        var created = (await new RelationCatalog(store, Log.In(transaction)).ListAsync("", ct))
            .Where(one => user.Is(one.Table is { } table ? TableRules.CreatorOf(table) : one.View?.Creator?.Name));
        return schemas.Select(schema => DataUse.Schema(schema.Name)).Concat(created.Select(one => DataUse.Dataset(one.Name)));
    }

    private IDataUses? ModuleOf(ObjectInfo file) =>
        modules.Value.FirstOrDefault(module => module.Container == file.Container && module.OwnerOf(file.Path) is not null);

    private async Task<DataUse?> UseOfAsync(ObjectInfo file, CancellationToken ct) =>
        ModuleOf(file) is { } module ? await ReadAsync(file, json => module.Read(module.OwnerOf(file.Path)!, json), ct) : null;

    private async Task<T?> ReadAsync<T>(ObjectInfo file, Func<byte[], T?> parse, CancellationToken ct)
        where T : class =>
        (T?)await _cache.GetOrAddAsync((file.Container, file.Path, file.ETag), async _ =>
            await store.TryReadAllAsync(file.Container, file.Path, ct) is { } json ? parse(json) : null);
}

/// <summary>A job as grants see it.</summary>
/// <param name="Use">What it reads and writes; null if its spec is no longer valid.</param>
/// <param name="Submission">Who submitted it; null if no user did.</param>
/// <param name="StoredAt">When its spec was stored.</param>
internal sealed record JobFacts(DataUse? Use, JobSubmission? Submission, DateTimeOffset StoredAt);
