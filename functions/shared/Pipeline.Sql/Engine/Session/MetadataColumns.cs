using System.Text.Json;

namespace Pipeline.Sql;

/// <summary>Consecutive rows of a local file that have the same origin.</summary>
/// <param name="First">The number of the first one in that file.</param>
/// <param name="RowId">Its <see cref="MetadataColumns.RowId"/>. The others count on from there.</param>
/// <param name="Source">Their <see cref="MetadataColumns.SourceFile"/>.</param>
internal sealed record RowSpan(long First, long RowId, string? Source = null);

/// <summary>Columns that say where a row is stored. A scan computes them from <see cref="ParquetFile.Spans"/>.</summary>
internal static class MetadataColumns
{
    /// <summary>A BIGINT: the number of the row's data file in a snapshot, and below it the row's number in that file.</summary>
    public const string RowId = "$row_id";

    /// <summary>A VARCHAR: the file that the row was uploaded in, or else its data file.</summary>
    public const string SourceFile = "$source_file";

    /// <summary>The bits of a row id that count the rows of one file.</summary>
    public const int RowBits = 40;

    /// <summary>DuckDB's virtual columns that these are computed from. A stored column with such a name hides them.</summary>
    public static readonly IReadOnlyList<string> Reserved = ["file_index", "file_row_number", RowId, SourceFile];

    /// <summary>The SQL for the number of a row's file in its scan, from 1.</summary>
    public const string FileNumber = "CAST(file_index AS BIGINT) + 1";

    public static bool Is(string column) => column is RowId or SourceFile;

    /// <summary>The id of a data file's first row.</summary>
    public static long FirstRowId(int file) => (long)file << RowBits;

    /// <summary>The SQL for a column in a scan of several files with one span each, or of one file.</summary>
    public static string Value(string column, IReadOnlyList<ParquetFile> files)
    {
        var spans = files.SelectMany(file => file.Spans!).ToList();
        var index = files.Count > 1 ? FileNumber : Search(spans, 0, spans.Count);
        return column == RowId ? $"{Pick(spans.ConvertAll(span => span.RowId - span.First), "BIGINT", index)} + file_row_number"
            : Pick(spans.ConvertAll(span => span.Source), "VARCHAR", index);
    }

    /// <summary>The SQL for the value at an index, from 1. The values are one string: DuckDB is slow to bind many literals.</summary>
    public static string Pick<T>(List<T> values, string type, string index) =>
        $"from_json({SqlText.Literal(JsonSerializer.Serialize(values))}, '[\"{type}\"]')[{index}]";

    // A binary search for the span of a row, counted from 1.
    private static string Search(List<RowSpan> spans, int from, int to) => to - from == 1 ? SqlText.Number(to)
        : $"CASE WHEN file_row_number < {SqlText.Number(spans[(from + to) / 2].First)} THEN {Search(spans, from, (from + to) / 2)} "
            + $"ELSE {Search(spans, (from + to) / 2, to)} END";
}
