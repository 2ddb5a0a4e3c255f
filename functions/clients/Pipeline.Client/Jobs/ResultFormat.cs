namespace Pipeline.Jobs;

/// <summary>The file formats in which a full result can be downloaded.</summary>
public enum ResultFormat
{
    /// <summary>Comma-separated values with a header row (RFC 4180).</summary>
    Csv,

    /// <summary>JSON Lines: one object per row.</summary>
    Jsonl,

    /// <summary>Apache Parquet.</summary>
    Parquet,

    /// <summary>An Arrow IPC file, also known as Feather.</summary>
    Arrow,

    /// <summary>An Excel workbook.</summary>
    Xlsx,

    /// <summary>Tab-separated values with a header row, and without quotes.</summary>
    Tsv,
}
