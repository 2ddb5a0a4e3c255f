namespace Pipeline.Streams;

/// <summary>
/// The rows of an input partition that sends all of them to the shuffle with each commit. It borrows an engine from its first event to
/// that commit.
/// </summary>
internal sealed class TransientRows(SenderTasks.Pool pool, int partition) : IPartitionRows
{
    // Opening an engine costs more than a few events, and its memory stays with the process.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    private SenderTask? _borrowed;

    public StreamTask Task => _borrowed?.Task ?? throw new InvalidOperationException("The partition has reserved no engine.");

    public bool HasTask => _borrowed is not null;

    public bool HasCompacted => false;

    /// <summary>Whether a partition's engine holds nothing of its own between commits, and its output may wait for another's.</summary>
    public static bool Suffice(ActiveStream stream, StreamTaskOptions options, PartitionState state) =>
        options is { IsPartial: true, Deduplicate: null } && stream.Query.References.Count == 0 && !state.RowFiles().Any()
        && stream.Compiled.WritesOnlyDatasets;

    public Task RestoreAsync(PartitionState state, CancellationToken ct) => System.Threading.Tasks.Task.CompletedTask;

    public async Task ReserveAsync(int events, CancellationToken ct)
    {
        var isLarge = events >= CommitCycle.MaxBufferedEvents;
        _borrowed ??= await pool.BorrowAsync(isLarge, isLarge ? TimeSpan.Zero : s_timeout, ct);
        _borrowed.Task.Partition = partition;
    }

    public void LimitMemory() => pool.Trim();

    public Task<PartitionState> WriteAsync(PartitionState last, PartitionState next, CancellationToken ct)
    {
        if (_borrowed?.Task.CountRows().All == 0)
        {
            pool.Return(_borrowed);
            _borrowed = null;
        }

        return System.Threading.Tasks.Task.FromResult(next with { Keys = 0, Bytes = 0 });
    }

    public void Committed(PartitionState state)
    {
    }

    public void Dispose()
    {
        if (_borrowed is not null)
            pool.Discard(_borrowed);
        _borrowed = null;
        pool.Leave();
    }
}
