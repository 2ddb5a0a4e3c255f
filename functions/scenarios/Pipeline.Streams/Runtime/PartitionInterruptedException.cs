namespace Pipeline.Streams;

/// <summary>A partition's work stopped between two batches because this instance is releasing it. Its session is still valid.</summary>
internal sealed class PartitionInterruptedException(StreamPlace place)
    : Exception($"This instance is releasing partition {place.Origin(0).Place} of stream '{place.Stream}'."), IConflict;
