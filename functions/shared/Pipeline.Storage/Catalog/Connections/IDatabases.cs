using Microsoft.Extensions.Configuration;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// The databases that the settings name. To the planner, a table is a dataset whose files are ranges of its rows, with estimated sizes.
/// Fetching such a file runs its query. All methods throw <see cref="StorageException"/>, which says whether a retry may succeed.
/// </summary>
internal interface IDatabases
{
    /// <summary>The section of the settings.</summary>
    const string Section = "PipelinePostgres";

    /// <summary>A connection's setting; null if there is none.</summary>
    static string? ConnectionString(IConfiguration configuration, string connection) =>
        configuration.GetSection(Section)[connection] is { Length: > 0 } value ? value : null;

    /// <summary>Whether a file is a range of a table. Its version is then a JSON object that describes the range.</summary>
    static bool IsRange(string version) => version.StartsWith('{');

    /// <summary>Whether there is a connection of this name.</summary>
    bool Has(string connection);

    /// <summary>Reads a table's columns, and splits it into ranges.</summary>
    Task<DatasetSnapshot> FindAsync(ConnectedName name, CancellationToken ct);

    /// <summary>Copies some columns of a range to a local Parquet file.</summary>
    Task<LocalSlice> FetchAsync(ParquetSlice slice, TaskFolder folder, CancellationToken ct);

    /// <summary>Checks that rows with these columns can be upserted, without changing anything.</summary>
    Task CheckAsync(DatabaseSink sink, IReadOnlyList<ColumnSchema> columns, CancellationToken ct);

    /// <summary>Upserts the rows of local Parquet files in one transaction. A retry enumerates the files again.</summary>
    Task UpsertAsync(DatabaseSink sink, IReadOnlyList<ColumnSchema> columns, IAsyncEnumerable<string> files, CancellationToken ct);
}

/// <summary>A database table that rows are upserted into.</summary>
/// <param name="Connection">The connection's name.</param>
/// <param name="Table">The table, as SQL names it.</param>
/// <param name="Key">The columns that identify a row; empty for the table's primary key.</param>
internal sealed record DatabaseSink(string Connection, string Table, IReadOnlyList<string> Key)
{
    /// <summary>How messages and plans call it.</summary>
    public override string ToString() => $"the PostgreSQL table {Connection}:{Table}";
}
