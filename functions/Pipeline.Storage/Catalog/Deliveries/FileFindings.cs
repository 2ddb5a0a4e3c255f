using System.Text.Json;

namespace Pipeline.Storage;

/// <summary>What reading a file has shown. The findings travel to the commit that makes the file's <see cref="FileRecord"/>.</summary>
/// <remarks>Those of an import are in its job's folder, and those of an upload in the footer of its Parquet file.</remarks>
/// <param name="Hash">The file's <see cref="ContentHash"/>; null if none is recorded.</param>
internal sealed record FileFindings(string? Hash)
{
    private const string HashKey = "pipeline.contentHash";
    private const string FindingsKey = "pipeline.findings";

    // As version 1.5 wrote defects into a footer.
    private static readonly (string Key, ReadDefectKind Kind)[] s_releasedKeys =
        [("pipeline.truncatedRow", ReadDefectKind.TruncatedRow), ("pipeline.subtotals", ReadDefectKind.Subtotals)];

    public static FileFindings None { get; } = new(Hash: null);

    /// <inheritdoc cref="ReadReport.Notes"/>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <inheritdoc cref="ReadReport.Defects"/>
    public IReadOnlyList<ReadDefect> Defects { get; init; } = [];

    /// <inheritdoc cref="ReadReport.ChangedCells"/>
    public IReadOnlyList<ChangedCells> Changes { get; init; } = [];

    /// <inheritdoc cref="FileRecord.TextHash"/>
    public string? TextHash { get; init; }

    /// <inheritdoc cref="FileRecord.Members"/>
    public IReadOnlyList<ZipMember>? Members { get; init; }

    /// <summary>The findings in the footer of a converted upload.</summary>
    public static FileFindings Of(ParquetFooter footer)
    {
        var metadata = footer.Metadata.ToLookup(entry => entry.Key, entry => entry.Value);
        var hash = metadata[HashKey].FirstOrDefault(ContentHash.IsValid);
        var released = s_releasedKeys.Where(defect => metadata.Contains(defect.Key)).Select(defect => new ReadDefect(defect.Kind));
        return (Parse(metadata[FindingsKey].FirstOrDefault()) ?? None with { Defects = [.. released] }) with { Hash = hash };
    }

    public static Delivery Read(DatasetFile file) => new(file.Object, Of(file.Footer));

    /// <summary>The deliveries of several files, by name. Uploaded Parquet files are hashed now, as copied blobs are.</summary>
    public static async Task<Dictionary<string, Delivery>> ReadAllAsync(
        DatasetCatalog catalog, IReadOnlyList<DatasetFile> files, CancellationToken ct)
    {
        var uploads = await Concurrent.SelectAsync([.. files.Select(Read).DistinctBy(upload => upload.Name)], WithHashAsync, ct);
        return uploads.ToDictionary(upload => upload.Name);

        async Task<Delivery> WithHashAsync(Delivery upload)
        {
            var isOfAProgram = DatasetFolders.IsTableFile(upload.Name) || DatasetFolders.IsOfOldStream(upload.File.Path);
            var isConverted = RowOrigins.AsUploaded(upload.Name) != upload.Name || ContentHash.IsKeyed(upload.Hash);
            if (isOfAProgram || isConverted) return upload;
            var hash = await ContentHash.OfParquetAsync(catalog.Store, catalog.Footers, upload.File, ct);
            return upload with { Findings = upload.Findings with { Hash = hash } };
        }
    }

    /// <summary>These findings with those of the file's reader.</summary>
    public FileFindings With(ReadReport report) => this with
    {
        Warnings = report.Notes,
        Defects = report.Defects,
        Changes = report.ChangedCells,
        Members = Members?.Zip(report.MemberRows, (member, rows) => member with { Rows = rows }).ToList(),
    };

    /// <summary>The findings for a pseudonymised table, which stores no plain hash and no name of a zip's member.</summary>
    public FileFindings WithKeyedHash(string keyedHash) => this with { Hash = keyedHash, TextHash = null, Members = null };

    /// <summary>Adds the findings to the footer of a local Parquet file, without the notes on its layout.</summary>
    public Task WriteAsync(string parquet, CancellationToken ct)
    {
        List<(string, string)> entries = Hash is null ? [] : [(HashKey, Hash)];
        if (Defects.Count + Changes.Count > 0 || TextHash is not null || Members is not null)
            entries.Add((FindingsKey, JsonSerializer.Serialize(this with { Hash = null, Warnings = [] }, StoredJson.Options)));
        return FooterMetadata.AddAsync(parquet, entries, ct);
    }

    // Any program can write a footer.
    private static FileFindings? Parse(string? json)
    {
        try
        {
            var found = json is null ? null : JsonSerializer.Deserialize<FileFindings>(json, StoredJson.Options);
            var isWhole = found is { Warnings: [], Defects: { } defects, Changes: { } changes } && defects.All(defect => defect is not null)
                && changes.All(cells => cells?.Column is not null)
                && found.Members?.All(one => one is { Name: not null, Hash: not null }) != false;
            return isWhole ? found : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

/// <summary>One of the files of a zip that has several.</summary>
/// <param name="Name">Its path in the zip.</param>
/// <param name="Hash">The <see cref="ContentHash"/> of its bytes.</param>
/// <param name="TextHash">See <see cref="FileRecord.TextHash"/>.</param>
internal sealed record ZipMember(string Name, string Hash, string? TextHash = null)
{
    /// <summary>The rows that it had; 0 if it was only hashed.</summary>
    public long Rows { get; init; }
}
