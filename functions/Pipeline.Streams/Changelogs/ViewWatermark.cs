using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>How far one partition of a view's stream has come.</summary>
/// <param name="Id">Its Delta transaction in the view's table.</param>
/// <param name="Commit">Its last checkpoint.</param>
/// <param name="Pending">The last checkpoint with rows that the table may lack; 0 for none.</param>
/// <param name="Watermark">Rows of later checkpoints are late if they are before this time; null before its first event.</param>
internal sealed record WriterProgress(string Id, long Commit, long Pending, long? Watermark)
{
    public long CommitIn(DeltaSnapshot table) => table.Transactions.GetValueOrDefault(Id)?.Version ?? 0;
}

/// <summary>The watermark of a view's changelog. It holds for the versions that have all pending rows.</summary>
/// <param name="Time">In microseconds since 1970; null while a partition holds it back.</param>
/// <param name="Writers">The partitions that write the table.</param>
internal sealed record ViewWatermark(long? Time, IReadOnlyList<WriterProgress> Writers)
{
    /// <summary>When the last checkpoint was written.</summary>
    public DateTimeOffset CommittedAt { get; init; }

    /// <summary>Whether all partitions are idle.</summary>
    public bool IsIdle { get; init; }

    /// <summary>Whether the view has a row for each event, however late that is.</summary>
    public bool PassesLateEvents { get; init; }

    public bool HoldsFor(DeltaSnapshot table) => Writers.All(writer => writer.CommitIn(table) >= writer.Pending);

    /// <summary>Whether a later row was late in its own partition, and not only because that partition counted as idle.</summary>
    public bool WasLateAtSource(long time, DeltaSnapshot table) =>
        PassesLateEvents && Writers.Where(writer => writer.CommitIn(table) > writer.Commit).ToList() is [_, ..] moved
        && moved.TrueForAll(writer => time < writer.Watermark);
}
