namespace Pipeline.Jobs;

/// <summary>What HTTP says of the formats.</summary>
internal static class ResultFormats
{
    /// <summary>The media type.</summary>
    public static string MediaType(this ResultFormat format) => format switch
    {
        ResultFormat.Csv => "text/csv; charset=utf-8",
        ResultFormat.Tsv => "text/tab-separated-values; charset=utf-8",
        ResultFormat.Jsonl => "application/jsonl",
        ResultFormat.Parquet => "application/vnd.apache.parquet",
        ResultFormat.Arrow => Downloads.Arrow,
        _ => "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
    };
}
