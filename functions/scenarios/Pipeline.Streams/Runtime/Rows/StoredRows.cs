using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>The rows of a partition that has a state, and so an engine of its own.</summary>
internal sealed class StoredRows : IPartitionRows
{
    private readonly ActiveStream _stream;
    private readonly StreamPlace _place;
    private readonly WorkerServices _services;
    private readonly TaskFolder _folder;
    private readonly CheckpointWriter _checkpoints;
    private readonly MemoryBudget.Account _memory;

    public StoredRows(ActiveStream stream, StreamPlace place, WorkerServices services, TaskFolder folder, StreamTaskOptions options)
    {
        (_stream, _place) = (stream, place);
        (_services, _folder) = (services, folder);
        Task = StreamTask.Open(stream.Query, options with { MemoryLimitBytes = services.Memory.Limit() });
        Task.Partition = place.Stage == StreamStage.Input ? HubPartition.Of(place.Partition).Partition : place.Partition;
        _checkpoints = new CheckpointWriter(place, Task, options, services);
        _memory = services.Memory.Open(stream);
    }

    public StreamTask Task { get; }

    public bool HasTask => true;

    public bool HasCompacted => _checkpoints.HasCompacted;

    public Task Compaction => _checkpoints.Compacting;

    public async Task RestoreAsync(PartitionState state, CancellationToken ct)
    {
        var files = await _services.States.CopyAsync(state.RowFiles(), _folder, ct);
        await Task.RestoreAsync(files, state.Position, ct);
        files.ForEach(PortableFile.Delete);
        if (files.Count > 0)
            _memory.Report(Task.MemoryUse());
    }

    public Task ReserveAsync(int events, CancellationToken ct) => System.Threading.Tasks.Task.CompletedTask;

    public void LimitMemory()
    {
        if (Task.LimitMemory(_services.Memory.Limit()))
            _memory.Report(Task.MemoryUse());
    }

    public async Task<PartitionState> WriteAsync(PartitionState last, PartitionState next, CancellationToken ct)
    {
        var limits = _stream.Spec.State;
        var files = await _checkpoints.WriteAsync(last, next.Commit, ct);
        Task.Compact(limits.MaxKeys, forgets: limits.WhenFull == FullStatePolicy.CloseOldest && last.Keys > limits.MaxKeys);
        var size = Task.Measure(limits.MaxKeys);
        if (size.Keys > limits.MaxKeys && _place.Stage == StreamStage.Shuffle)
        {
            // What is kept only for senders that are silent goes first.
            Task.Confirm(Math.Max(Task.ClosedTo, long.MinValue / 2) - Micros.Of(_stream.Spec.Late.Allowed));
            size = Task.Measure(limits.MaxKeys);
        }

        _memory.Report(Task.MemoryUse());
        return next with
        {
            Snapshot = files.Snapshot,
            Deltas = files.Deltas,
            Position = Task.Position,
            Keys = size.Keys + size.DeduplicationKeys,
            Bytes = size.Bytes,
        };
    }

    public void Committed(PartitionState state) => _checkpoints.Compact(state);

    public void Dispose()
    {
        _checkpoints.Dispose();
        Task.Dispose();
        _memory.Dispose();
    }
}
