namespace Pipeline.Streams;

/// <summary>
/// A state of a live view: a version of its table, and the entries that each writer had published beyond that version. A reader can so
/// change between the table and the changelog at any point.
/// </summary>
/// <param name="Version">The version of the table; <see cref="NoRows"/> before a snapshot.</param>
/// <param name="Generation">The generation of the view's stream; 0 if there are no writers.</param>
/// <param name="Writers">The writers; empty for the rows of the table alone.</param>
internal sealed record ViewPosition(long Version, int Generation, IReadOnlyList<WriterPosition> Writers)
{
    public const long NoRows = -1;

    public static ViewPosition Start { get; } = At(NoRows);

    /// <summary>The rows of a version of the table.</summary>
    public static ViewPosition At(long version) => new(version, 0, []);

    /// <summary>Whether both positions stand for the same rows, by the same version and entries.</summary>
    public bool IsAt(ViewPosition other) =>
        (Version, Generation) == (other.Version, other.Generation) && Writers.SequenceEqual(other.Writers);

    /// <summary>The position of a writer; null if the position is of another generation, or the writer is new.</summary>
    public WriterPosition? Of(StreamPlace writer) => writer.Generation != Generation ? null
        : Writers.FirstOrDefault(own => (own.Stage, own.Partition) == (writer.Stage, writer.Partition));
}

/// <summary>How far a reader has followed one writer.</summary>
/// <param name="Stage">The writer's stage.</param>
/// <param name="Partition">The writer's partition.</param>
/// <param name="InTable">The last commit whose changes the version of the table has.</param>
/// <param name="Commit">The last commit whose changes the reader has.</param>
internal sealed record WriterPosition(StreamStage Stage, int Partition, long InTable, long Commit);

/// <summary>What a stream's checkpoint records of a view that the stream reads.</summary>
/// <param name="Table">Identifies the view's table.</param>
/// <param name="Position">The rows that were read.</param>
/// <param name="Watermarks">The watermark of each writer at that position, in the column that the stream reads.</param>
internal sealed record ViewCheckpoint(RecordFingerprint? Table, ViewPosition Position, IReadOnlyList<long?> Watermarks);
