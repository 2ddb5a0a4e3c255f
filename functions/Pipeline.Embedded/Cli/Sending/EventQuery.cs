using System.Runtime.CompilerServices;
using System.Text;
using DuckDB.NET.Data;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>Makes events of the rows of Parquet files, or of a query over files: a JSON object a row.</summary>
internal static class EventQuery
{
    /// <summary>Reads rows.</summary>
    /// <param name="files">The files, all of one kind.</param>
    /// <param name="name">What faults call them.</param>
    /// <param name="query">SQL over the table <c>input</c>; null for all of its rows as they are.</param>
    /// <param name="fields">Where keys and times are.</param>
    /// <param name="cancellationToken">Stops.</param>
    public static async IAsyncEnumerable<EventToSend> ReadAsync(
        IReadOnlyList<string> files, string name, string? query, EventFields fields, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var file in files) await CheckNestingAsync(file, name, cancellationToken);
        using var connection = new DuckDBConnection("DataSource=:memory:");
        connection.Open();
        Sql.TimestampCasts.Register(connection.NativeConnection);
        var list = Sql.SqlText.Files(files);
        var reader = Path.GetExtension(files[0]).ToUpperInvariant() switch
        {
            _ when TableFile.IsPlainText(files[0]) => $"read_csv({list})",
            ".PARQUET" => $"read_parquet({list}, hive_partitioning = true)",
            _ => $"read_json({list})",
        };
        // Off this thread: a query that sorts takes its time before its first row.
        using var rows = await Task.Run(() => Execute(connection, name, $"SET TimeZone = 'UTC'; CREATE VIEW input AS SELECT * FROM {reader}", $"SELECT to_json(r) FROM ({query ?? "SELECT * FROM input"}\n) r"), cancellationToken);
        for (var number = 1L; rows.Read(); number++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return fields.OfJson(Encoding.UTF8.GetBytes(rows.GetString(0)), new EventPlace("Row", number, name));
        }
    }

    private static async Task CheckNestingAsync(string file, string name, CancellationToken cancellationToken)
    {
        try
        {
            switch (Path.GetExtension(file).ToUpperInvariant())
            {
                case var _ when TableFile.IsPlainText(file):
                    break;
                case ".PARQUET":
                    await VariantGuard.CheckAsync(file, name, cancellationToken);
                    break;
                default:
                    using (var folder = TaskFolder.Create())
                    {
                        var (json, _) = await Packed.OpenAsync(file, file, folder, cancellationToken);
                        await JsonTable.CheckDepthAsync(json, cancellationToken);
                    }

                    break;
            }
        }
        catch (CorruptParquetException e) when (e.InnerException is NotSupportedException)
        {
            // DuckDB reads some files that cannot be part of a dataset, and reports the others.
        }
        catch (Exception e) when (e is CorruptParquetException or FormatException or InvalidDataException or IOException
            or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot read {name}: {e.Message}"), e);
        }
    }

    private static DuckDBDataReader Execute(DuckDBConnection connection, string name, string setUp, string query)
    {
        try
        {
            using var first = connection.CreateCommand();
            first.CommandText = setUp;
            first.ExecuteNonQuery();
            var command = connection.CreateCommand();
            command.CommandText = query;
            command.UseStreamingMode = true;
            return command.ExecuteReader();
        }
        catch (DuckDBException e)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot read {name}: {e.Message}"), e);
        }
    }
}
