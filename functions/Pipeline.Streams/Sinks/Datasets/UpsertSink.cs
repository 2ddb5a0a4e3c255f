using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// Merges outputs into a dataset by key. The commit also records the partition's last output, so one that is sent again changes nothing.
/// </summary>
internal sealed class UpsertSink(string dataset, IReadOnlyList<string> key, StreamSinkContext context, DatasetSinkServices services)
    : IStreamSink
{
    private const int MaxAttempts = 50;

    // The partitions on this host take turns, as their merges would conflict.
    private readonly SemaphoreSlim _turn = new(1);

    public string? Dataset => dataset;

    // Running totals come as changes, each relative to the one before.
    public TimeSpan Gathers => context.IsTotal ? TimeSpan.Zero : services.Interval;

    public bool TakesChanges => true;

    public IReadOnlyList<string> Key => key;

    public Task PublishAsync(StreamOutput output, IStreamFence fence, CancellationToken cancellationToken) =>
        PublishAsync([output], null, fence, cancellationToken);

    public async Task PublishAsync(
        IReadOnlyList<StreamOutput> outputs, StreamReplay? replay, IStreamFence fence, CancellationToken cancellationToken)
    {
        if (outputs.All(output => output.Rows == 0)) return;
        await _turn.WaitAsync(cancellationToken);
        try
        {
            for (var attempt = 1; attempt <= MaxAttempts; attempt++)
            {
                if (await TryMergeAsync(outputs, fence, cancellationToken)) return;
            }
        }
        finally
        {
            _turn.Release();
        }

        throw new StorageException($"Could not upsert into dataset '{dataset}': all {MaxAttempts} attempts had write conflicts.")
        {
            MayHeal = true,
        };
    }

    public ValueTask DisposeAsync()
    {
        _turn.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task<bool> TryMergeAsync(IReadOnlyList<StreamOutput> outputs, IStreamFence fence, CancellationToken ct)
    {
        var (last, columns) = (outputs[^1].Origin, ParquetCarrier.WithStoredNames(outputs[0].Columns));
        var id = DatasetSink.IdOf(last, context.Index);
        var table = await services.Tables.Upserts.OpenAsync(dataset, columns, ct);
        var known = table.Transactions.GetValueOrDefault(id)?.Version ?? 0;
        var fresh = outputs.Where(output => output.Origin.Commit > known && output.Rows > 0).ToList();
        if (fresh.Count == 0) return true;
        await fence.EnsureOwnedAsync(ct);
        return await services.Tables.Upserts.TryMergeAsync(
            table, new UpsertRows(columns, key, fresh.ConvertAll(output => (output.File, output.Deleted))), $"{last.Stream}.{last.Place}",
            new DeltaTransaction { AppId = id, Version = last.Commit }, ct);
    }
}
