using System.Globalization;
using System.Text.Json;
using Pipeline.Governance;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli;

/// <summary>Writes the audit log as a table. Times are UTC.</summary>
internal static class AuditTable
{
    private static readonly ColumnSchema[] s_columns =
    [
        new("number", "BIGINT"), new("at", "TIMESTAMP"), new("region", "VARCHAR"), new("who", "VARCHAR"), new("for", "VARCHAR"), new("what", "VARCHAR"), new("allowed", "BOOLEAN"),
        new("rule", "VARCHAR"), new("subjects", "VARCHAR[]"), new("detail", "VARCHAR"), new("previous", "VARCHAR"),
        new("action", "VARCHAR"), new("reads", "VARCHAR[]"), new("writes", "VARCHAR[]"), new("destinations", "VARCHAR[]"),
    ];

    /// <summary>Writes the records to a Parquet file, in the order of their numbers.</summary>
    /// <returns>How many.</returns>
    public static async Task<long> WriteAsync(IAsyncEnumerable<AuditPage> pages, string target, CancellationToken cancellationToken)
    {
        using var folder = TaskFolder.Create();
        var lines = folder.File("audit.jsonl");
        await using (var file = File.Create(lines))
        {
            await foreach (var page in pages.WithCancellation(cancellationToken))
            {
                foreach (var record in page.Records)
                {
                    var (entry, at) = (record.Entry, record.At.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.ffffff", CultureInfo.InvariantCulture));
                    object?[] row =
                    [
                        record.Number, at, record.Region, entry.Who, entry.For, entry.What, entry.Allowed, entry.Rule, entry.Subjects,
                        entry.Detail, record.Previous, entry.Action, entry.Reads, entry.Writes, entry.Destinations,
                    ];
                    JsonSerializer.Serialize(file, row.Zip(s_columns).ToDictionary(value => value.Second.Name, value => value.First));
                    file.WriteByte((byte)'\n');
                }
            }
        }
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path });
        var types = SqlText.Struct(s_columns.Select(column => (column.Name, column.Type)));
        return await session.WriteResultAsync(
            $"SELECT * FROM read_json({SqlText.File(lines)}, format = 'newline_delimited', columns = {types}) ORDER BY number", s_columns, target, "zstd", [], cancellationToken);
    }
}
