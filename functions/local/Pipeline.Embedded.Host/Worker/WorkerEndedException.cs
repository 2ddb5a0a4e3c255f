namespace Pipeline.Embedded.Worker;

/// <summary>The worker's process ended before it answered.</summary>
internal sealed class WorkerEndedException() : WorkerException("The worker process exited before responding.");
