using System.Text;
using DuckDB.NET.Data;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>Reads the rows of Parquet files, or of a query over them: a JSON object a row.</summary>
internal static class EventQuery
{
    /// <summary>Checks the nesting of a file, before DuckDB recurses into it.</summary>
    /// <exception cref="CorruptParquetException">It cannot be read.</exception>
    public static async Task CheckNestingAsync(string file, string name, CancellationToken ct)
    {
        try
        {
            await VariantGuard.CheckAsync(file, name, ct);
        }
        catch (CorruptParquetException e) when (e.InnerException is NotSupportedException)
        {
            // DuckDB reads some files that cannot be part of a dataset, and reports the others.
        }
    }

    /// <summary>Reads rows.</summary>
    /// <param name="files">The Parquet files.</param>
    /// <param name="query">SQL over the table <c>input</c>; null for all of its rows as they are.</param>
    /// <exception cref="DuckDBException">The query fails.</exception>
    public static IEnumerable<byte[]> Read(IReadOnlyList<string> files, string? query)
    {
        using var connection = new DuckDBConnection("DataSource=:memory:");
        connection.Open();
        TimestampCasts.Register(connection.NativeConnection);
        using var command = connection.CreateCommand();
        command.CommandText =
            $"SET TimeZone = 'UTC'; CREATE VIEW input AS FROM read_parquet({SqlText.Files(files)}, hive_partitioning = true)";
        command.ExecuteNonQuery();
        command.CommandText = $"SELECT to_json(r) FROM ({query ?? "SELECT * FROM input"}\n) r";
        command.UseStreamingMode = true;
        using var rows = command.ExecuteReader();
        while (rows.Read()) yield return Encoding.UTF8.GetBytes(JsonRows.QuoteNonFinite(rows.GetString(0)));
    }
}
