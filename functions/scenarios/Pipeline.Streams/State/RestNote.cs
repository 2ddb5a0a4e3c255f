namespace Pipeline.Streams;

/// <summary>
/// What a partition leaves in its lease when it has finished all its work: what it has read, and when it is next due. A partition without
/// a note is due at once, so a lost note costs only a wake-up.
/// </summary>
internal sealed record RestNote
{
    /// <summary>The version of the stream's definition, and whether other streams read its view.</summary>
    public string Definition { get; init; } = "";

    /// <summary>When the clock gives the partition work; null for never.</summary>
    public DateTimeOffset? DueAt { get; init; }

    /// <summary>The partition's last commit.</summary>
    public long Commit { get; init; }

    /// <summary>By the number of an input partition: the last event of that input or, in the shuffle, its last commit.</summary>
    public IReadOnlyDictionary<int, long> Positions { get; init; } = new Dictionary<int, long>();

    /// <summary>The versions of the views that the partition reads, by their names.</summary>
    public IReadOnlyDictionary<string, string> Views { get; init; } = new Dictionary<string, string>();

    /// <summary>The versions of the reference tables that change the partition's result, by their datasets.</summary>
    public IReadOnlyDictionary<string, string> Tables { get; init; } = new Dictionary<string, string>();

    /// <summary>Of the shuffle: whether the partition lacks one of some commits, given by their senders.</summary>
    public bool Lacks(IReadOnlyDictionary<int, long> sent) => sent.Any(sender => sender.Value > Positions.GetValueOrDefault(sender.Key));
}
