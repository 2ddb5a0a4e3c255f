namespace Pipeline.Embedded.Worker;

/// <summary>The worker refused something, or has ended.</summary>
internal class WorkerException(string message) : Exception(message);
