using System.Collections.Concurrent;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Reads which data was made of which: from tables, views and export records, and from the specs that are still stored.</summary>
/// <param name="store">The store without the rules: what is read here is shown to nobody.</param>
/// <param name="rooms">Who understands the specs.</param>
internal sealed class Lineage(IObjectStore store, IEnumerable<IDataUses> rooms)
{
    private const int ParallelReads = 32;

    public async Task<DerivationGraph> ReadAsync(CancellationToken cancellationToken)
    {
        using var log = new DeltaLog(store, TimeProvider.System) { IgnoresTransactions = true };
        var graph = new DerivationGraph(new DatasetGraph(await new RelationCatalog(store, log).ListWithDroppedAsync(cancellationToken)));
        foreach (var room in rooms)
        {
            var uses = await ReadAllAsync(room.Container, "", (path, token) => ReadUseAsync(room, path, token), cancellationToken);
            foreach (var use in uses) graph.Add(use);
        }

        foreach (var export in await ReadAllAsync(JobFiles.Container, $"{ExportRecord.Folder}/", ReadExportAsync, cancellationToken))
            graph.Add(export);
        return graph;
    }

    private async Task<DataUse?> ReadUseAsync(IDataUses room, string path, CancellationToken ct) =>
        room.OwnerOf(path) is { } owner && await store.TryReadAllAsync(room.Container, path, ct) is { } json
            ? room.Read(owner, json) : null;

    private async Task<ExportRecord?> ReadExportAsync(string path, CancellationToken ct) =>
        (await store.FindJsonAsync<ExportRecord>(JobFiles.Container, path, StoredJson.Options, ct))?.Value;

    private async Task<IEnumerable<T>> ReadAllAsync<T>(
        string container, string prefix, Func<string, CancellationToken, Task<T?>> read, CancellationToken ct)
        where T : class
    {
        var found = new ConcurrentBag<T>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = ct };
        await Parallel.ForEachAsync(store.ListAsync(container, prefix, ct), options, async (file, token) =>
        {
            if (await read(file.Path, token) is { } item) found.Add(item);
        });
        return found;
    }
}
