namespace Pipeline.Embedded.Cluster;

/// <summary>A member cannot join; the message says why and what to do.</summary>
internal sealed class ClusterException(string message, Exception? innerException = null) : Exception(message, innerException);
