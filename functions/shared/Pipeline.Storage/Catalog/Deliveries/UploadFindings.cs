using System.Text.Json;

namespace Pipeline.Storage;

/// <summary>Stores the <see cref="FileFindings"/> of a converted upload in its Parquet footer, as any instance may commit it.</summary>
internal static class UploadFindings
{
    private const string HashKey = "pipeline.contentHash";
    private const string FindingsKey = "pipeline.findings";

    // As version 1.5 wrote defects into a footer.
    private static readonly (string Key, ReadDefectKind Kind)[] s_releasedKeys =
        [("pipeline.truncatedRow", ReadDefectKind.TruncatedRow), ("pipeline.subtotals", ReadDefectKind.Subtotals)];

    /// <summary>The findings in the footer of a converted upload.</summary>
    public static FileFindings Of(ParquetFooter footer)
    {
        var metadata = footer.Metadata.ToLookup(entry => entry.Key, entry => entry.Value);
        var hash = metadata[HashKey].FirstOrDefault(ContentHash.IsValid);
        var released = s_releasedKeys.Where(defect => metadata.Contains(defect.Key)).Select(defect => new ReadDefect(defect.Kind));
        var found = Parse(metadata[FindingsKey].FirstOrDefault()) ?? FileFindings.None with { Defects = [.. released] };
        return found with { Hash = hash };
    }

    public static Delivery Read(DatasetFile file) => new(file.Object, Of(file.Footer));

    /// <summary>The deliveries of several files, by name. Uploaded Parquet files are hashed now, as copied blobs are.</summary>
    public static async Task<Dictionary<string, Delivery>> ReadAllAsync(
        DatasetCatalog catalog, IReadOnlyList<DatasetFile> files, CancellationToken ct, UploadTerms? terms = null)
    {
        var uploads = await Concurrent.SelectAsync([.. files.Select(Read).DistinctBy(upload => upload.Name)], WithHashAsync, ct);
        return uploads.ToDictionary(upload => upload.Name, upload => upload with { Terms = terms ?? UploadTerms.None });

        async Task<Delivery> WithHashAsync(Delivery upload)
        {
            var isOfAProgram = DatasetFolders.IsTableFile(upload.Name) || DatasetFolders.IsOfOldStream(upload.File.Path);
            var isConverted = RowOrigins.AsUploaded(upload.Name) != upload.Name || ContentHash.IsKeyed(upload.Hash);
            if (isOfAProgram || isConverted) return upload;
            var hash = await ContentHash.OfParquetAsync(catalog.Store, catalog.Footers, upload.File, ct);
            return upload with { Findings = upload.Findings with { Hash = hash }, IsKnownByFooter = !ContentHash.IsExact(upload.File) };
        }
    }

    /// <summary>Adds the findings to the footer of a local Parquet file, without its notes.</summary>
    public static Task WriteAsync(FileFindings found, string parquet, CancellationToken ct)
    {
        List<(string, string)> entries = found.Hash is null ? [] : [(HashKey, found.Hash)];
        if (found.Defects.Count + found.Changes.Count > 0
            || found is not { TextHash: null, LooseHash: null, Members: null, Layout: null, Options: null, Part: null, Chosen: null })
            entries.Add((FindingsKey, JsonSerializer.Serialize(found with { Hash = null, Warnings = [] }, StoredJson.Options)));
        return FooterMetadata.AddAsync(parquet, entries, ct);
    }

    // Any program can write a footer.
    private static FileFindings? Parse(string? json)
    {
        var found = ForeignJson.TryParse<FileFindings>(json, StoredJson.Options);
        var isWhole = found is { Warnings: [], Defects: { } defects, Changes: { } changes } && defects.All(defect => defect is not null)
            && changes.All(cells => cells?.Column is not null)
            && found.Layout?.All(choice => choice is { Option: not null, Value: not null }) != false
            && found.Members?.All(one => one is { Name: not null, Hash: not null }) != false;
        return isWhole ? found : null;
    }
}
