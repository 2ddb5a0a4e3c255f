using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Converts Avro container files to Parquet. Values are written as strings, and cast to the types of the file's schema.</summary>
internal static class AvroTable
{
    private const int MaxRowCharacters = 128 << 20;

    /// <summary>Whether a file is one, by its name.</summary>
    public static bool Is(string path) => path.EndsWith(".avro", StringComparison.OrdinalIgnoreCase);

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
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            var cause = e is OverflowException ? "a date or time is out of range" : e.Message;
            throw new FormatException($"It is not a readable Avro file: {cause}. Write it again, or save it as Parquet.", e);
        }

        var target = folder.File("table.parquet");
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        await CellCast.WriteAsync(session, cells, casts, target, ct);
        PortableFile.Delete(cells);
        return target;
    }

    private static async Task<List<ColumnCast>> WriteCellsAsync(string file, string target, ReadReport report, CancellationToken ct)
    {
        await using var content = PortableFile.OpenRead(file);
        var container = new AvroContainer(content);
        var fields = FieldsOf(ParseSchema(container.Schema));
        var types = new AvroCells(report);
        var columns = Array.ConvertAll(fields, field => types.Of(field.Type, field.Name));
        await using var cells = await CellFile.CreateAsync(target, columns.Length, ct);
        for (var row = 1L; container.ReadBlock() is var (records, data);)
        {
            for (; records > 0; records--)
            {
                data = data[AddRow(data.Span, columns, cells)..];
                await cells.EndRowAsync(row++, ct);
            }

            if (!data.IsEmpty) throw new FormatException("a block has bytes after its last record");
        }

        await cells.FlushAsync(ct);
        return [.. fields.Zip(columns, (field, column) => new ColumnCast(field.Name, column.SqlType))];
    }

    // Returns the record's length.
    private static int AddRow(ReadOnlySpan<byte> data, AvroColumn[] columns, CellFile cells)
    {
        var from = new WireReader(data);
        for (int i = 0, characters = 0; i < columns.Length; i++)
        {
            var cell = columns[i].Spell(ref from);
            characters += cell?.Length ?? 0;
            if (characters > MaxRowCharacters) throw new FormatException("a record is too large");
            cells.Add(i, cell);
        }

        return from.Position;
    }

    private static AvroType ParseSchema(string schema)
    {
        try
        {
            return AvroType.Parse(schema, []);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Apache Avro has no single exception type for an invalid schema.
            throw new FormatException($"its schema is not valid ({e.Message[..Math.Min(e.Message.Length, 200)].TrimEnd('.')})", e);
        }
    }

    private static AvroField[] FieldsOf(AvroType root)
    {
        if (root.Fields.Length == 0) return [new AvroField("value", [], root, null)];
        if (root.Fields.Length > TypeChooser.MaxColumns) throw new FormatException($"it has more than {TypeChooser.MaxColumns} fields");
        var repeated = root.Fields.CountBy(field => field.Name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(name => name.Value > 1);
        return repeated.Key is null ? root.Fields
            : throw new FormatException($"it has two fields named '{repeated.Key}' (ignoring case), which SQL cannot distinguish");
    }
}
