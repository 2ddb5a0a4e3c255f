using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;

namespace Pipeline.Training;

/// <summary>What workers of this process keep in memory between rounds: their replica and their samples.</summary>
public sealed class WarmWorkers(TimeProvider time) : IDisposable
{
    private readonly WarmStates<WarmWorker> _kept = new(time);

    /// <summary>Takes a worker's state out; null where there is none, or another task has it.</summary>
    internal WarmWorker? Take(JobRun run, int worker) => _kept.Take(Key(run, worker));

    /// <summary>The same for a task. With a channel all replicas are equal, so that of another worker saves loading a checkpoint.</summary>
    internal WarmWorker? Take(RoundTask task) =>
        task.Transport is null or LocalTransport.TransportName ? Take(task.Run, task.Worker) : _kept.TakeLatest($"{task.Run.Folder}#");

    /// <summary>Puts a worker's state back for its next task.</summary>
    internal void Return(JobRun run, int worker, WarmWorker state) => _kept.Keep(Key(run, worker), state, state.Bytes);

    /// <summary>Frees memory for a new replica. Only the instance that ends a job clears it, so others still have theirs.</summary>
    internal void MakeRoomFor(Replica replica) => _kept.MakeRoom(replica.Bytes);

    /// <summary>Drops what is kept of a run that is over, or of all.</summary>
    public void Clear(JobRun? run = null) => _kept.Clear(run?.Folder ?? "");

    /// <inheritdoc/>
    public void Dispose() => _kept.Dispose();

    private static string Key(JobRun run, int worker) => $"{run.Folder}#{worker}";
}
