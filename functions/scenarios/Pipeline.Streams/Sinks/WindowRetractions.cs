using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Turns the rows that corrected windows no longer have into deletes, for a sink with a key.</summary>
internal static class WindowRetractions
{
    /// <summary>
    /// Whether a sink may take them. Under a key that several windows share, a delete could remove the row of a later window.
    /// </summary>
    public static bool AreFor(IStreamSink sink, StreamQuery query) => sink.Key is { } key
        && (key is [] || key.Intersect(query.Plan.Lineage.TimeColumns, StringComparer.OrdinalIgnoreCase).Any());

    /// <summary>An output that starts with the deletes, and then has the rows of its windows.</summary>
    /// <param name="key">The sink's key; empty if only its target knows it, where a later row replaces the delete of its key.</param>
    /// <param name="output">The output.</param>
    /// <param name="retracted">A file with the earlier rows of its windows that are not in it.</param>
    /// <param name="folder">For the new file.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    public static async Task<StreamOutput> PrependAsync(
        IReadOnlyList<string> key, StreamOutput output, string retracted, TaskFolder folder, CancellationToken cancellationToken)
    {
        var (columns, file) = (ParquetCarrier.WithStoredNames(output.Columns), folder.File($"{Guid.NewGuid():n}.parquet"));
        var rowId = SqlText.Name(MetadataColumns.RowId);
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path });
        foreach (var (table, path) in new[] { ("former", retracted), ("latest", output.File) })
        {
            session.AddTable(new TableSchema(table, [.. columns, new(MetadataColumns.RowId, "BIGINT")]),
                [new ParquetFile(path) { Spans = [new RowSpan(0, 0)] }]);
        }

        session.Confine(file);
        var isSame = TotalsChanges.PositionsOf(key, output.Columns).Select(i => SqlText.Name(columns[i].Name))
            .Select(name => $"former.{name} IS NOT DISTINCT FROM latest.{name}").DefaultIfEmpty("false");
        var deletes = session.Create("deleted", $"FROM former ANTI JOIN latest ON {string.Join(" AND ", isSame)}", cancellationToken);
        if (deletes == 0) return output;
        var rows = await session.WriteResultAsync(
            $"SELECT * EXCLUDE ({SplitNames.Order}, {rowId}) FROM (SELECT 0 AS {SplitNames.Order}, * FROM deleted "
            + $"UNION ALL SELECT 1, * FROM latest) ORDER BY {SplitNames.Order}, {rowId}",
            columns, file, "snappy", [], cancellationToken);
        var windows = output.Windows!;
        return output with
        {
            File = file,
            Rows = rows,
            Deleted = deletes,
            Windows =
            [
                new OutputWindow(0, 0, windows.Max(window => window.Revision), 0, checked((int)deletes)),
                .. windows.Select(window => window with { FirstRow = window.FirstRow + deletes }),
            ],
        };
    }
}
