using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Appends to the chain of this process. All records that arrive during a write go into the next one.</summary>
internal sealed class ChainWriter(ChainStore chains, SealStore seals, AppRegion region, TimeProvider time)
{
    /// <summary>After this long without a record, a writer starts a new chain, because a seal will soon close its old one.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(10);

    private const int MaxBatchRecords = 500;

    private readonly Lock _lock = new();
    private readonly List<Waiting> _waiting = [];
    private Task? _writing;
    private volatile ChainHead? _head;

    /// <summary>Completes when the record is in the store. If it fails, the record is there once or not at all.</summary>
    public Task AppendAsync(AuditEntry entry)
    {
        lock (_lock)
        {
            var waiting = new Waiting(new BatchRecord(time.GetUtcNow(), entry), DataFlow.Current?.JobId);
            _waiting.Add(waiting);
            if (_writing is null)
            {
                // The writes serve all callers, not the one that happens to start them.
                using (ExecutionContext.SuppressFlow())
                    _writing = Task.Run(WriteAllAsync);
            }
            return waiting.Written.Task;
        }
    }

    /// <summary>Closes the chain after the waiting records.</summary>
    /// <returns>Whether there was a chain.</returns>
    public async Task<bool> CloseAsync(CancellationToken ct)
    {
        Task? writing;
        lock (_lock)
            writing = _writing;
        await (writing?.WaitAsync(ct) ?? Task.CompletedTask);
        if (_head is not { } head)
            return false;
        _head = null;
        await chains.TryCloseAsync(head, ct);
        return true;
    }

    private async Task WriteAllAsync()
    {
        while (TakeBatch() is { } batch)
        {
            try
            {
                await WriteAsync(batch);
                batch.ForEach(waiting => waiting.Written.SetResult());
            }
            catch (Exception e)
            {
                batch.ForEach(waiting => waiting.Written.SetException(e));
            }
        }
    }

    private List<Waiting>? TakeBatch()
    {
        lock (_lock)
        {
            if (_waiting.Count == 0)
            {
                _writing = null;
                return null;
            }
            var batch = _waiting[..Math.Min(_waiting.Count, MaxBatchRecords)];
            _waiting.RemoveRange(0, batch.Count);
            return batch;
        }
    }

    private async Task WriteAsync(List<Waiting> waiting)
    {
        // The store retries a job's writes during an outage, so that the job does not fail.
        if (waiting.Find(one => one.JobId is not null)?.JobId is { } jobId)
            DataFlow.EnterJob(jobId);
        var records = waiting.ConvertAll(one => one.Record);
        var head = _head is { } current && time.GetUtcNow() - current.At < IdleTimeout ? current : await StartChainAsync();
        while (true)
        {
            var batch = HashedObjects.Create(head.Next(region.Name, records));
            if (await chains.TryAddAsync(batch, CancellationToken.None))
            {
                _head = new ChainHead(head.Chain, batch.Value.Number, batch.Hash, time.GetUtcNow());
                return;
            }
            // A seal has closed the chain, or an earlier write was stored although it had failed.
            head = await StartChainAsync();
        }
    }

    private async Task<ChainHead> StartChainAsync()
    {
        // Counting from the seal never reuses the number of a sealed chain, even if that was deleted.
        var sealedChains = (await seals.FindNewestAsync(CancellationToken.None)).Value.Chains;
        return _head = ChainHead.Empty(await chains.StartAsync(sealedChains, CancellationToken.None), time.GetUtcNow());
    }

    private sealed record Waiting(BatchRecord Record, string? JobId)
    {
        public TaskCompletionSource Written { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
