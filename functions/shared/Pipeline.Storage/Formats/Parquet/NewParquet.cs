namespace Pipeline.Storage;

/// <summary>The checks of a local Parquet file from outside, before DuckDB reads it.</summary>
internal static class NewParquet
{
    /// <summary>Checks a file, and returns its footer.</summary>
    /// <exception cref="CorruptParquetException">It is corrupt, or no query could read it.</exception>
    public static async Task<ParquetFooter> CheckAsync(string file, string name, CancellationToken ct)
    {
        var footer = await FooterReader.ReadAsync(file, name, ct);
        EncodingGuard.Check(footer, name);
        await VariantGuard.CheckAsync(file, name, footer, ct);
        return footer;
    }
}
