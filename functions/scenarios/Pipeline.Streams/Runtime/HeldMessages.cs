namespace Pipeline.Streams;

/// <summary>
/// The messages with which input partitions have ended a <see cref="CommitCycle"/>, while those of the others are expected. They are only
/// in memory. Each is followed by another message of its sender, which shows the gap if they are lost.
/// </summary>
internal sealed class HeldMessages(TimeProvider time)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMilliseconds(500);

    private List<ShuffleMessage> _messages = [];
    private long _since;

    public bool IsEmpty => _messages.Count == 0;

    /// <summary>Whether there are some that should wait no longer.</summary>
    public bool AreDue => _messages.Count > 0 && time.GetElapsedTime(_since) >= s_timeout;

    /// <summary>Holds messages, unless one of them is urgent, or they complete the cycle.</summary>
    public bool TryHold(IReadOnlyList<ShuffleMessage> messages, IReadOnlyDictionary<int, SourceState> senders)
    {
        var heard = _messages.Concat(messages).Select(message => message.Source).ToHashSet();
        var isComplete = senders.All(sender => sender.Value.Idle || heard.Contains(sender.Key));
        if (isComplete || AreDue || !messages.All(message => message.EndsCycle))
            return false;
        if (_messages.Count == 0)
            _since = time.GetTimestamp();
        _messages.AddRange(messages.Select(message => message with { Rows = message.Rows.ToArray() }));
        return true;
    }

    /// <summary>Removes them, oldest first.</summary>
    public List<ShuffleMessage> Take()
    {
        var taken = _messages;
        _messages = [];
        return taken;
    }
}
