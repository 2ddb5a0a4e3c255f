using System.Security.Cryptography;
using System.Text;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Splits uploaded files that have a table's partition columns among their own into one file for each partition.</summary>
internal sealed class UploadPartitioner(IObjectStore store, DatasetCatalog catalog, DeltaSnapshot table)
{
    private const string Table = "file";

    private readonly IReadOnlyList<string> _partitionBy = table.Metadata.PartitionColumns;

    /// <summary>Whether files with these columns and without partition folders can be split for the table.</summary>
    public bool CanSplit(IReadOnlyList<ColumnSchema> columns) => _partitionBy.Count > 0 && columns.Count > _partitionBy.Count
        && !_partitionBy.Except(columns.Select(column => column.Name), StringComparer.OrdinalIgnoreCase).Any();

    /// <summary>The columns, with the table's names and types for its partition columns.</summary>
    public List<ColumnSchema> WithPartitionTypes(IReadOnlyList<ColumnSchema> columns) => [.. columns.Select(column =>
        table.Columns.FirstOrDefault(known => _partitionBy.Contains(known.Name) && SqlNames.Same(known.Name, column.Name)) is { } known
            ? new ColumnSchema(known.Name, known.SqlType) : column)];

    /// <summary>Writes the parts of a file. They record its name, so that uploading it again replaces their rows.</summary>
    /// <exception cref="IncompatibleColumnsException">A value cannot be that of a partition.</exception>
    public async Task<List<DeltaAdd>> SplitAsync(DeltaAdd file, IReadOnlyList<ColumnSchema> columns, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var target = folder.File("partitions");
        var typed = WithPartitionTypes(columns);
        IReadOnlyList<WrittenFile> written;
        using (var session = await TableValidator.OpenAsync(
            store, catalog, table.Dataset, file, new TableSchema(Table, columns), [], folder, ct, target + Path.DirectorySeparatorChar))
        {
            foreach (var (column, wanted) in columns.Zip(typed))
                await DeclaredTypes.CheckAsync(session, Table, table.Dataset, column, wanted.Type, ct);
            var values = columns.Zip(typed, (column, wanted) => $"CAST({SqlText.Name(column.Name)} AS {wanted.Type})");
            written = await WriteAsync(session, $"SELECT {string.Join(", ", values)} FROM {Table}", typed, target, ct);
        }

        var parts = new List<DeltaAdd>();
        foreach (var part in written.OrderBy(part => part.Path, StringComparer.Ordinal)) parts.Add(await StoreAsync(file, part, ct));
        return parts;
    }

    private async Task<IReadOnlyList<WrittenFile>> WriteAsync(
        DuckDbSession session, string sql, List<ColumnSchema> columns, string target, CancellationToken ct)
    {
        try
        {
            return await session.WriteAsync(sql, DeltaTypes.StoredColumns(columns), target, "zstd", _partitionBy, ct);
        }
        catch (SqlExecutionException e) when (e.DuckDbType == PartitionKeys.ValueTooLong)
        {
            throw Unfit("is too long for a folder name");
        }
    }

    private async Task<DeltaAdd> StoreAsync(DeltaAdd source, WrittenFile part, CancellationToken ct)
    {
        var values = DeltaPartition.ValuesOf(part.Partition, _partitionBy);
        if (values.ContainsValue("")) throw Unfit("is an empty string, which Delta tables read as null");
        // Each attempt writes files of its own: the order of rows may differ, and a committed file is never overwritten.
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(part.Path)))[..12];
        var name = DatasetUploads.RewrittenName(Path.GetFileName(DeltaPath.ToObject(table.Dataset, source.Path)), hash);
        await using var content = PortableFile.OpenRead(part.Path);
        var path = $"{table.Dataset}/{PartitionFolders.Of(store, table.Dataset, values)}{name}";
        var stored = await store.WriteAsync(DatasetFolders.Container, path, content, WriteCondition.None, ct);
        var footer = await FooterReader.ReadAsync(part.Path, path, ct);
        var added = DeltaFiles.Describe(table.Dataset, stored, footer, values.Select(value => (value.Key, value.Value)));
        var origin = new UploadPart(UploadOrigin.NameOf(source), footer.Rows, source.Size, source.ModificationTime);
        return await UploadOrigin.TagAsync(store, table.Dataset, added, [origin], ct);
    }

    private IncompatibleColumnsException Unfit(string cause) => new($"Nothing was written to dataset '{table.Dataset}': "
        + $"a value of its partition column {string.Join(" or ", _partitionBy)} {cause}. Correct the value.");
}
