namespace Pipeline.Streams;

/// <summary>The surroundings of a <see cref="StreamTask"/>.</summary>
internal sealed record StreamTaskOptions
{
    /// <summary>A folder of the task's own, for files in passing; it must exist.</summary>
    public required string Folder { get; init; }

    /// <summary>Further folders in which the task may read and write the files that it is given.</summary>
    public IReadOnlyList<string> OtherFolders { get; init; } = [];

    /// <summary>Memory for state and statements, in bytes; what is more goes to the disk. Default 1 GiB.</summary>
    public long MemoryLimitBytes { get; init; } = 1L << 30;

    /// <summary>Whether another task brings the states together, and tells which sessions were closed when a late event came.</summary>
    public bool IsPartial { get; init; }

    /// <summary>Windows that start before this time, in microseconds since 1970-01-01 UTC, lack events and are not given out.</summary>
    public long Since { get; init; } = long.MinValue;

    /// <summary>Whether a partial task never closes a window, so that it needs no plans for that.</summary>
    internal bool OnlySends { get; init; }

    /// <summary>The keys of the sinks, as positions in the result.</summary>
    internal IReadOnlyList<IReadOnlyList<int>> SinkKeys { get; init; } = [];

    /// <inheritdoc cref="StreamOptions.MaxWholeResult"/>
    internal long MaxWholeResult { get; init; } = long.MaxValue;

    /// <summary>The first value of now() in the query, in microseconds.</summary>
    internal long Clock { get; init; }

    /// <summary>Which events to drop because they came before; null for none.</summary>
    public DeduplicateSpec? Deduplicate { get; init; }
}
