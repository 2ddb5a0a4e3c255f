using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A job halfway through planning: its tables are open, and its SQL is one SELECT over them.</summary>
/// <param name="Query">That SELECT.</param>
/// <param name="Open">All tables and views of its spec.</param>
/// <param name="Faults">Its errors so far.</param>
internal sealed record LoweredJob(LoweredQuery Query, IReadOnlyList<OpenTable> Open, List<SpecFault> Faults)
{
    private const int MaxUnprunedFiles = 32;
    private const long TinyBytes = 1 << 20;

    /// <summary>Has its names as they were resolved.</summary>
    public required RelationCatalog Relations { get; init; }

    /// <summary>When it began to open its tables.</summary>
    public required DateTimeOffset OpenedAt { get; init; }

    /// <summary>Whether DuckDB alone skips the files and row groups that its conditions rule out.</summary>
    public bool SkipsPruning { get; init; }

    /// <summary>For a direct query, how many row groups it reads if it has a LIMIT at which it can stop; null for a job.</summary>
    public int? FirstRowGroups { get; init; }

    /// <summary>Whether it is planned only for the columns of its result.</summary>
    public bool IsOnlyDescribed { get; init; }

    /// <summary>Whether it only returns rows, of the latest versions of the app's own Delta tables.</summary>
    public bool ReadsOnlyCurrentTables => IsPlainQuery && Query.Tables.All(table => table is { Dataset.Version: not null, IsPast: false });

    /// <summary>Whether it only returns rows, and reads no connection.</summary>
    public bool IsPlainQuery => Faults.Count == 0
        && Query.Spec is { Output: null, Sink: null, Score: null, Apply: null, Checks: null, IsIncremental: false }
        && !Query.Spec.Tables.Any(table => ConnectedName.Is(table.Value.Name));

    /// <summary>Whether its files are so few and so near that pruning them would take longer than giving all to DuckDB.</summary>
    public bool IsSmallAndLocal(long maxBytes) => IsPlainQuery && Query.Spec.Options.ShufflePartitions is null
        && Query.Tables.Sum(table => table.Dataset.Files.Count) <= MaxUnprunedFiles
        && Query.Tables.Sum(table => table.Bytes) <= maxBytes
        && Query.Tables.All(table => table.IsLocal && (table.Bytes <= TinyBytes || !UsesConvertedColumn(table)));

    // These are read through an expression, which hides their statistics from DuckDB.
    private bool UsesConvertedColumn(OpenTable table) =>
        table.Schema.Columns.Any(column => column.Type is "TIMESTAMP" or "BLOB" && SqlTokens.Mentions(Query.Spec.Query, column.Name));
}
