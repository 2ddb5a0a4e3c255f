using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>What a statement has changed.</summary>
/// <param name="Inserted">The number of rows that it has inserted; for OPTIMIZE, of files.</param>
/// <param name="Updated">The number of rows that it has updated.</param>
/// <param name="Deleted">The number of rows that it has deleted; for OPTIMIZE, of files.</param>
/// <param name="Version">The table's version afterwards; null if the statement did not apply.</param>
internal sealed record StatementResult(long Inserted, long Updated, long Deleted, long? Version)
{
    public static readonly IReadOnlyList<ColumnSchema> Columns =
        [new("inserted", "BIGINT"), new("updated", "BIGINT"), new("deleted", "BIGINT"), new("version", "BIGINT")];

    /// <summary>That of a statement that changes no table's rows.</summary>
    public static StatementResult Nothing { get; } = new(0, 0, 0, null);

    /// <summary>The values of <see cref="Columns"/>, as SQL.</summary>
    public string[] ToSql() => StatementSummary.Numbers(Inserted, Updated, Deleted, Version);
}
