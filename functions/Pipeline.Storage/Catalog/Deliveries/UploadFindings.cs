namespace Pipeline.Storage;

/// <summary>What the conversion of an upload has found. Any instance may commit it later, so this travels in its Parquet footer.</summary>
/// <param name="Hash">The <see cref="ContentHash"/> of the original; null if it is not recorded.</param>
/// <param name="Warnings">What its reader has reported. Only defects are stored.</param>
internal sealed record UploadFindings(string? Hash, IReadOnlyList<string> Warnings)
{
    private const string HashKey = "pipeline.contentHash";

    private static readonly (string Key, string Warning)[] s_defects =
        [("pipeline.truncatedRow", FileDefect.TruncatedRow), ("pipeline.subtotals", FileDefect.Subtotals)];

    public static UploadFindings None { get; } = new(null, []);

    public static UploadFindings Of(ParquetFooter footer)
    {
        var metadata = footer.Metadata.ToLookup(entry => entry.Key, entry => entry.Value);
        var warnings = s_defects.Where(defect => metadata.Contains(defect.Key)).Select(defect => defect.Warning);
        return new UploadFindings(metadata[HashKey].FirstOrDefault(ContentHash.IsValid), [.. warnings]);
    }

    public static Delivery Read(DatasetFile file)
    {
        var (hash, warnings) = Of(file.Footer);
        return new Delivery(file.Object, hash, warnings);
    }

    /// <summary>The same for several files, by name. Those that were uploaded as Parquet are hashed now, as copied blobs are.</summary>
    public static async Task<Dictionary<string, Delivery>> ReadAllAsync(
        DatasetCatalog catalog, IReadOnlyList<DatasetFile> files, CancellationToken ct)
    {
        var uploads = await Concurrent.SelectAsync([.. files.Select(Read).DistinctBy(upload => upload.Name)], WithHashAsync, ct);
        return uploads.ToDictionary(upload => upload.Name);

        async Task<Delivery> WithHashAsync(Delivery upload)
        {
            var isOfAProgram = DatasetFolders.IsTableFile(upload.Name) || DatasetFolders.IsOfOldStream(upload.File.Path);
            var isConverted = RowOrigins.AsUploaded(upload.Name) != upload.Name || ContentHash.IsKeyed(upload.Hash);
            return isOfAProgram || isConverted ? upload
                : upload with { Hash = await ContentHash.OfParquetAsync(catalog.Store, catalog.Footers, upload.File, ct) };
        }
    }

    public Task WriteAsync(string parquet, CancellationToken ct)
    {
        var found = Warnings.Select(FileDefect.Of).ToList();
        var entries =
            s_defects.Where(defect => found.Contains(FileDefect.Of(defect.Warning))).Select(defect => (defect.Key, "true")).ToList();
        if (Hash is not null) entries.Add((HashKey, Hash));
        return FooterMetadata.AddAsync(parquet, entries, ct);
    }
}
