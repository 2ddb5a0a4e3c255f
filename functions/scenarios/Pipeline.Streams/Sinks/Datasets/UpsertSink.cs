using System.Collections.Concurrent;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// Merges outputs into a dataset by key. The commit also records each partition's last output, so one that is sent again changes nothing.
/// </summary>
internal sealed class UpsertSink(string dataset, IReadOnlyList<string> key, StreamSinkContext context, DatasetSinkServices services)
    : IStreamSink
{
    private const int MaxAttempts = 50;

    // Merges would conflict, so the partition whose turn it is commits for all that wait on this host.
    private readonly SemaphoreSlim _turn = new(1);
    private readonly ConcurrentQueue<Upsert> _waiting = new();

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
        var own = new Upsert(outputs, fence);
        _waiting.Enqueue(own);
        // Neither wait can be cancelled: another partition may be reading the outputs' files.
        await services.Working.WaitForOthersAsync(
            new StreamPlace(own.Last.Stream, own.Last.Generation, own.Last.Stage, own.Last.Partition));
        await _turn.WaitAsync(CancellationToken.None);
        try
        {
            if (!own.Done.Task.IsCompleted) await MergeWaitingAsync(cancellationToken);
        }
        finally
        {
            _turn.Release();
        }

        await own.Done.Task;
    }

    public ValueTask DisposeAsync()
    {
        _turn.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task MergeWaitingAsync(CancellationToken ct)
    {
        var group = new List<Upsert>();
        while (_waiting.TryDequeue(out var next)) group.Add(next);
        try
        {
            for (var attempt = 1; !await TryMergeAsync(group, ct); attempt++)
            {
                if (attempt < MaxAttempts) continue;
                throw new StorageException($"Could not upsert into dataset '{dataset}': all {MaxAttempts} attempts had write conflicts.")
                {
                    IsTransient = true,
                };
            }

            group.ForEach(upsert => upsert.Done.TrySetResult());
        }
        catch (Exception e)
        {
            group.ForEach(upsert => upsert.Done.TrySetException(e));
        }
    }

    private async Task<bool> TryMergeAsync(List<Upsert> group, CancellationToken ct)
    {
        var columns = ParquetCarrier.WithStoredNames(group[0].Outputs[0].Columns);
        var table = await services.Tables.Upserts.OpenAsync(dataset, columns, ct);
        var (files, transactions) = (new List<(string, long)>(), new List<DeltaTransaction>());
        foreach (var upsert in group.Where(upsert => !upsert.Done.Task.IsCompleted))
        {
            var id = DatasetSink.IdOf(upsert.Last, context.Index);
            var known = table.Transactions.GetValueOrDefault(id)?.Version ?? 0;
            var fresh = upsert.Outputs.Where(output => output.Origin.Commit > known && output.Rows > 0).ToList();
            if (fresh.Count == 0 || !await upsert.IsOwnedAsync(ct)) continue;
            files.AddRange(fresh.Select(output => (output.File, output.Deleted)));
            transactions.Add(new DeltaTransaction { AppId = id, Version = upsert.Last.Commit });
        }

        var writer = $"{group[0].Last.Stream}.{group.Select(upsert => upsert.Last.Place).Min(StringComparer.Ordinal)}";
        return files.Count == 0
            || await services.Tables.Upserts.TryMergeAsync(table, new UpsertRows(columns, key, files), writer, transactions, ct);
    }

    // The outputs of one partition.
    private sealed class Upsert(IReadOnlyList<StreamOutput> outputs, IStreamFence fence)
    {
        public IReadOnlyList<StreamOutput> Outputs => outputs;

        public StreamOrigin Last => outputs[^1].Origin;

        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        // A partition that another host has taken over fails alone.
        public async Task<bool> IsOwnedAsync(CancellationToken ct)
        {
            try
            {
                await fence.EnsureOwnedAsync(ct);
                return true;
            }
            catch (StreamFencedException e)
            {
                Done.SetException(e);
                return false;
            }
        }
    }
}
