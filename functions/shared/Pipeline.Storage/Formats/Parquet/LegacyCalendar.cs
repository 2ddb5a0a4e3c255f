namespace Pipeline.Storage;

/// <summary>Spark's LEGACY mode writes old dates in the Julian calendar, and old times with other offsets than readers assume.</summary>
internal static class LegacyCalendar
{
    // The keys legacyDateTime and legacyINT96.
    private static ReadOnlySpan<byte> Mark => "org.apache.spark.legacy"u8;

    /// <summary>The problem and its remedy, if a file's statistics show such a value; otherwise null.</summary>
    public static string? Find(ParquetFooter footer)
    {
        if (footer.Bytes.Span.IndexOf(Mark) < 0) return null;
        foreach (var (index, column) in footer.Columns.Index())
        {
            if (!footer.RowGroups.Any(group => MayBeOld(column.Type, group.Chunks[index].Statistics, group.Rows))) continue;
            return $"Spark has written old values of its column '{column.Name}' in the Julian calendar, so they would be read as other "
                + "days. Set spark.sql.parquet.datetimeRebaseModeInWrite to CORRECTED";
        }

        return null;
    }

    // A value before the year 1 leaves a chunk without a minimum. INT96 has no statistics at all.
    private static bool MayBeOld(string type, ChunkStatistics values, long rows)
    {
        if (type != "DATE" && !type.StartsWith("TIMESTAMP", StringComparison.Ordinal)) return false;
        if (values.Min is not { } min) return values.Max is not null || (type == "DATE" && values.NullCount != rows);
        return string.CompareOrdinal(min, type == "DATE" ? "1582-10-15" : "1900-01-01") < 0;
    }
}
