using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Counts the <see cref="DoubtfulRows"/> of a table again.</summary>
internal interface IRowReviewer
{
    /// <summary>Call this after a commit that may have brought back rows which were not counted.</summary>
    Task ReviewAsync(DeltaSnapshot table, CancellationToken ct);
}
