using System.Text.Json.Serialization;

namespace Pipeline.Streams;

/// <summary>What one checkpoint of a view's writer has changed. A writer is a partition that emits rows of the view.</summary>
/// <param name="Commit">The checkpoint's number.</param>
/// <param name="Kind">Where the checkpoint's changes are.</param>
/// <param name="Progress">What the writer's rows cover; null if the writer has taken events whose results it has not emitted yet.</param>
internal sealed record ChangelogEntry(long Commit, EntryKind Kind, WriterProgress? Progress)
{
    /// <summary>A Parquet file of the rows that join the view; null for none.</summary>
    public StateBlob? Added { get; init; }

    /// <summary>A Parquet file of the rows that leave the view; null for none. A row in both files has not changed.</summary>
    public StateBlob? Removed { get; init; }

    /// <summary>Whether the view has the rows that it had before the checkpoint.</summary>
    [JsonIgnore]
    public bool IsEmpty => this is { Kind: EntryKind.Published, Added: null, Removed: null };

    public IEnumerable<StateBlob> Blobs() => new[] { Added, Removed }.OfType<StateBlob>();
}

/// <summary>Where the changes of a checkpoint are.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<EntryKind>))]
internal enum EntryKind
{
    /// <summary>In the entry.</summary>
    Published,

    /// <summary>Only in the view's table, which alone knows the rows that a correction or an upsert replaces.</summary>
    InTable,

    /// <summary>Only in the view's table, because nobody followed the view. The next such entry replaces this one.</summary>
    Unfollowed,
}

/// <summary>The end of a writer's changelog, which its checkpoint holds. <see cref="ChangelogStore"/> has the earlier entries.</summary>
/// <param name="Entries">The entries of the current segment, oldest first. The last entry is that of the checkpoint.</param>
/// <param name="SweepAt">When files of the changelog may have expired; null if there are no files.</param>
internal sealed record ChangelogTail(IReadOnlyList<ChangelogEntry> Entries, DateTimeOffset? SweepAt);
