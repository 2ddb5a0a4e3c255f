using Parquet;
using Parquet.Schema;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Training;
using DataFile = Pipeline.Embedded.Cli.Uploads.LocalDataset.DataFile;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>Writes a <see cref="PhotoTable"/> as Parquet, and checks each photo on the way.</summary>
internal static class PhotoPacker
{
    // A row group is written and read as a whole, with several copies in memory.
    private const long GroupBytes = 8 << 20;

    // A task of a network scores at least one row group.
    private const int GroupRows = 200;

    // The garbage collector lets hundreds of megabytes of such large arrays pile up.
    private const long BytesPerCollection = 32 << 20;

    private delegate Task ColumnWriter(ParquetRowGroupWriter group, IEnumerable<object?> values);

    /// <summary>The type as which a column of labels is read, so that it can be written here.</summary>
    public static string TypeFor(string type) => DuckDbType.Parse(type) switch
    {
        { Name: "BOOLEAN" or "DATE" or "TIMESTAMP" } kept => kept.Name,
        { Name: "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT" or "UTINYINT" or "USMALLINT" or "UINTEGER" } => "BIGINT",
        { Name: "FLOAT" or "DOUBLE" or "DECIMAL" } => "DOUBLE",
        _ => "VARCHAR",
    };

    /// <summary>Writes the file, in a folder that lasts as long as the process.</summary>
    /// <param name="table">The rows.</param>
    /// <param name="sources">The photos and the tables that the rows come from.</param>
    /// <returns>The file, and the photos in it that cannot be decoded.</returns>
    public static async Task<(DataFile File, List<FileIssue> Unreadable)> PackAsync(PhotoTable table, IEnumerable<DataFile> sources)
    {
        var path = TaskFolder.Create().File("images.parquet");
        var unreadable = await WriteAsync(table, path);
        // Without a receipt, an upload looks outdated when a source is newer.
        File.SetLastWriteTimeUtc(path, sources.Max(source => File.GetLastWriteTimeUtc(source.FullPath)));
        return (new DataFile(path, Path.GetFileName(path), new FileInfo(path).Length), unreadable);
    }

    private static async Task<List<FileIssue>> WriteAsync(PhotoTable table, string path)
    {
        var unreadable = new List<FileIssue>();
        var image = new DataField(PhotoTable.Image, typeof(byte[]), isNullable: table.Rows.Any(row => row.Photo is null));
        var columns = table.Columns.Select((column, i) => ColumnOf(column, table.Rows.Any(row => row.Values[i] is null))).ToList();
        await using var content = File.Create(path);
        // Photos are compressed already.
        await using var writer = await ParquetWriter.CreateAsync(
            new global::Parquet.Schema.ParquetSchema(columns.Select(column => column.Field).Prepend(image)), content,
            new ParquetOptions { CompressionMethod = CompressionMethod.None });
        var (rows, images, collectedAt) = (new List<PhotoRow>(), new List<byte[]?>(), 0L);
        foreach (var row in table.Rows)
        {
            var bytes = row.Photo is null ? null : await PortableFile.ReadAllBytesAsync(row.Photo.FullPath);
            if (bytes is not null && ImageCodec.FaultOf(bytes) is { } fault)
                unreadable.Add(FileAccount.Unreadable(row.Photo!.Path, $"The file {fault}"));
            if (rows.Count == GroupRows || images.Sum(one => one?.LongLength) + bytes?.Length > GroupBytes) await FlushAsync();
            rows.Add(row);
            images.Add(bytes);
        }

        await FlushAsync();
        return unreadable;

        async Task FlushAsync()
        {
            if (rows.Count == 0) return;
            using var group = writer.CreateRowGroup();
            await group.WriteAsync(image, images!);
            foreach (var (i, column) in columns.Index()) await column.Write(group, rows.Select(row => row.Values[i]));
            group.CompleteValidate();
            rows.Clear();
            images.Clear();
            if (content.Position - collectedAt < BytesPerCollection) return;
            collectedAt = content.Position;
            GC.Collect();
        }
    }

    private static (DataField Field, ColumnWriter Write) ColumnOf(ColumnSchema column, bool hasNulls)
    {
        var name = column.Name;
        var strings = new DataField(name, typeof(string), isNullable: hasNulls || name is not (PhotoTable.File or PhotoTable.Split));
        return column.Type switch
        {
            "BOOLEAN" => Typed<bool>(new DataField<bool?>(name)),
            "BIGINT" => Typed<long>(new DataField<long?>(name)),
            "DOUBLE" => Typed<double>(new DataField<double?>(name)),
            "DATE" => Typed<DateOnly>(new DataField<DateOnly?>(name)),
            "TIMESTAMP" => Typed<DateTime>(
                new DateTimeDataField(name, DateTimeFormat.Timestamp, isAdjustedToUTC: false, DateTimeTimeUnit.Micros, isNullable: true)),
            _ => (strings, (group, values) => group.WriteAsync(strings, values.Select(value => (string)value!).ToList())),
        };

        static (DataField, ColumnWriter) Typed<T>(DataField field) where T : struct =>
            (field, (group, values) => group.WriteAsync<T>(field, values.Select(value => (T?)value).ToArray().AsMemory()));
    }
}
