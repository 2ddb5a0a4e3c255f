using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Stores the chains: an empty object that reserves the number of each, and its batches.</summary>
internal sealed class ChainStore(IObjectStore store, LegacyLog legacy)
{
    private readonly NumberedObjects _chains = new(store, "chains/");

    /// <summary>Reserves the first free number after a known one. Without gaps, a seal finds new chains by their count.</summary>
    public async Task<long> StartAsync(long known, CancellationToken ct)
    {
        var chain = known + 1;
        while (true)
        {
            try
            {
                await store.WriteAsync(AuditLog.Container, _chains.PathOf(chain), new MemoryStream(), WriteCondition.IfAbsent, ct);
                return chain;
            }
            catch (ConditionFailedException)
            {
                chain = await CountAsync(chain, ct) + 1;
            }
        }
    }

    public Task<bool> ExistsAsync(long chain, CancellationToken ct) => _chains.ExistsAsync(chain, ct);

    /// <summary>How many chains have been started, given an earlier count.</summary>
    public async Task<long> CountAsync(long known, CancellationToken ct) => Math.Max(known, await _chains.FindLastAsync(known, ct));

    /// <summary>The number of a chain's last batch, given an earlier end.</summary>
    public async Task<long> FindLastAsync(ChainHead known, CancellationToken ct) => known.Chain == LegacyLog.Chain
        ? await legacy.FindLastAsync(known.Batch, ct)
        : Math.Max(known.Batch, await BatchesOf(known.Chain).FindLastAsync(known.Batch, ct));

    /// <returns>False if another batch has its position.</returns>
    public Task<bool> TryAddAsync(Hashed<AuditBatch> batch, CancellationToken ct) =>
        HashedObjects.TryAddAsync(store, BatchesOf(batch.Value.Chain).PathOf(batch.Value.Number), batch, ct);

    /// <summary>Takes the position of a chain's next batch, so that a writer that is still alive must start another chain.</summary>
    /// <returns>False if the chain has grown.</returns>
    public Task<bool> TryCloseAsync(ChainHead head, CancellationToken ct) => TryAddAsync(HashedObjects.Create(head.Next(null, [])), ct);

    /// <returns>Null if the batch is missing, unreadable, or belongs somewhere else.</returns>
    public async Task<Hashed<AuditBatch>?> FindAsync(long chain, long number, CancellationToken ct)
    {
        var found = chain == LegacyLog.Chain
            ? await legacy.FindBatchAsync(number, ct)
            : await HashedObjects.FindAsync<AuditBatch>(store, BatchesOf(chain).PathOf(number), ct);
        var isValid = found?.Value is { Previous: not null, Records: not null } batch
            && (batch.Chain, batch.Number) == (chain, number)
            && batch.Records.All(record => record is { Entry.Subjects: not null });
        return isValid ? found : null;
    }

    private NumberedObjects BatchesOf(long chain) => new(store, string.Create(CultureInfo.InvariantCulture, $"batches/{chain:D9}/"));
}
