using Pipeline.Sql;

namespace Pipeline.Jobs;

/// <summary>A model in memory, ready for rows of one kind. Safe for use by several threads.</summary>
public interface IRowScorer : IDisposable
{
    /// <summary>Its version.</summary>
    int Version { get; }

    /// <summary>Tells this version from another that was given the same number after it was deleted.</summary>
    string Fingerprint { get; }

    /// <summary>The columns that it adds behind those of the rows.</summary>
    IReadOnlyList<ColumnSchema> Columns { get; }

    /// <summary>The columns of the rows that it leaves out; null for none.</summary>
    internal IReadOnlyList<string>? Dropped => null;

    /// <summary>How many of the rows so far had a number outside the range that the model was trained on.</summary>
    long RowsOutsideRange => 0;

    /// <summary>Writes rows with what the model says of them. Of a row that it cannot take, because a value is missing or out of range, it
    /// says null.</summary>
    /// <param name="file">The rows: a Parquet file with the result's stored names.</param>
    /// <param name="target">The file to write, which may be the same one: the same rows in the same order.</param>
    /// <param name="compression">Its codec: <c>zstd</c>, <c>snappy</c>, <c>gzip</c> or <c>uncompressed</c>.</param>
    /// <param name="cancellationToken">Interrupts the work.</param>
    Task ScoreAsync(string file, string target, string compression, CancellationToken cancellationToken);

    /// <summary>Scores as <see cref="ScoreAsync"/> does, and counts the rows' unusual values; null if the model has no profile.</summary>
    internal async Task<DriftCounts?> ScoreAndCountAsync(string file, string target, string compression, CancellationToken ct)
    {
        await ScoreAsync(file, target, compression, ct);
        return null;
    }
}
