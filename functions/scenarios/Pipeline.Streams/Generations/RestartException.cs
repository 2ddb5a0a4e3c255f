namespace Pipeline.Streams;

/// <summary>A partition has reached something in its log that only a new generation of its stream can apply.</summary>
internal abstract class RestartException(string message) : Exception(message), IConflict;
