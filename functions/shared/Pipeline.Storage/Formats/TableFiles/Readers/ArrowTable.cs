using Apache.Arrow.Compression;
using Apache.Arrow.Ipc;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Makes Parquet of Arrow IPC files, also known as Feather. Their values are written as strings, and cast to the types of their schema:
/// DuckDB could take the columns as they lie in memory, but then a corrupt file would bring the process down.
/// </summary>
internal static class ArrowTable
{
    /// <summary>Converts a file, which is not compressed as a whole.</summary>
    /// <exception cref="FormatException">It is corrupt, or has a type that no column can have.</exception>
    public static async Task<string> ConvertAsync(string file, ReadReport report, TaskFolder folder, CancellationToken ct)
    {
        var cells = folder.File("cells.parquet");
        List<ColumnCast> casts;
        try
        {
            casts = await WriteCellsAsync(file, cells, report, ct);
        }
        catch (Exception e) when (IsCorruption(e))
        {
            throw new FormatException($"It is not a readable Arrow file: {e.Message}", e);
        }

        var target = folder.File("table.parquet");
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        await CellCast.WriteAsync(session, cells, casts, target, ct);
        PortableFile.Delete(cells);
        return target;
    }

    // Apache.Arrow has no exception type for corrupt input, and sometimes throws Exception itself.
    private static bool IsCorruption(Exception e) => e.GetType() == typeof(Exception)
        || e is InvalidDataException or InvalidOperationException or IndexOutOfRangeException or ArgumentException or OverflowException
            or NotSupportedException or NotImplementedException or EndOfStreamException or NullReferenceException
            or KeyNotFoundException or InvalidCastException;

    private static async Task<List<ColumnCast>> WriteCellsAsync(string file, string target, ReadReport report, CancellationToken ct)
    {
        await using var content = PortableFile.OpenRead(file);
        var isFile = content.ReadByte() == 'A';
        ArrowSchemaGuard.Check(content, isFile);
        var codecs = new CompressionCodecFactory();
        using var reader = isFile ? new ArrowFileReader(content, codecs) : new ArrowStreamReader(content, codecs);
        var batch = await reader.ReadNextRecordBatchAsync(ct);
        var fields = (batch?.Schema ?? reader.Schema).FieldsList;
        if (fields.Count == 0) throw new FormatException("It has no columns.");
        var columns = fields.Select(field => new ArrowCells(field.DataType, field.Name, report)).ToList();
        await using var cells = await CellFile.CreateAsync(target, columns.Count, ct);
        for (var number = 1L; batch is not null; batch = await reader.ReadNextRecordBatchAsync(ct))
        {
            using var rows = batch;
            for (var row = 0; row < rows.Length; row++)
            {
                for (var i = 0; i < columns.Count; i++) cells.Add(i, columns[i].Spell(rows.Column(i), row));
                await cells.EndRowAsync(number++, ct);
            }
        }

        await cells.FlushAsync(ct);
        return [.. fields.Zip(columns, (field, column) => new ColumnCast(field.Name, column.SqlType))];
    }
}
