namespace Pipeline.Streams;

/// <summary>A partition's state is full and its policy is to wait; the hub keeps the events.</summary>
internal sealed class StreamFullException(string message) : Exception(message), IConflict
{
    /// <summary>Says that a state is full, what that means for the stream, and what to do.</summary>
    public static string Describe(StreamPlace place, StreamStateSpec spec, long keys, long bytes)
    {
        var consequence = spec.WhenFull switch
        {
            FullStatePolicy.Pause => "Processing is paused; the hub retains the events.",
            FullStatePolicy.RejectNewKeys => "Events with new keys are dropped.",
            _ => "The oldest windows are closed early.",
        };
        return $"Partition {place.Origin(0).Place} holds {keys} open keys and windows ({ByteSize.Format(bytes)}); the limit is {spec.MaxKeys}. {consequence} "
            + "Raise state.maxKeys, or use a query with fewer keys or shorter windows.";
    }
}
