using Pipeline.NetCdf;

namespace Pipeline.Storage;

/// <summary>A format of the files that are read in place.</summary>
/// <param name="Name">What messages call it.</param>
/// <param name="HasOptionalColumns">Whether it is usual that the files of one table have different columns.</param>
internal sealed record FileFormat(string Name, bool HasOptionalColumns)
{
    /// <summary>The formats, in words.</summary>
    public const string Names = "Parquet, CSV, JSON, Avro or NetCDF";

    public static FileFormat Parquet { get; } = new("Parquet", HasOptionalColumns: true);

    public static FileFormat Csv { get; } = new("CSV", HasOptionalColumns: false);

    public static FileFormat Avro { get; } = new("Avro", HasOptionalColumns: true);

    public static FileFormat NetCdf { get; } = new("NetCDF", HasOptionalColumns: true);

    public static FileFormat Json { get; } = new("JSON", HasOptionalColumns: true);

    /// <summary>Read like CSV. It is a format of its own, so that a README.txt beside CSV files never becomes rows.</summary>
    public static FileFormat Text { get; } = new("text", HasOptionalColumns: false);

    /// <summary>All of them. In a mixed folder, the earlier one is more likely to be the data.</summary>
    public static IReadOnlyList<FileFormat> All { get; } = [Parquet, Csv, Avro, NetCdf, Json, Text];

    /// <summary>The format that a file's name shows; null for none. All but Parquet may be compressed.</summary>
    public static FileFormat? Of(string path)
    {
        if (path.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase)) return Parquet;
        var name = Packed.Is(path, out var inner) ? inner : path;
        if (TableFile.IsPlainText(name)) return Csv;
        if (TableFile.IsJson(name)) return Json;
        if (AvroTable.Is(name)) return Avro;
        if (NetCdfFile.Is(path)) return NetCdf;
        return TxtFiles.Is(name) ? Text : null;
    }
}
