namespace Pipeline.Storage;

/// <summary>A file that has been read for its table.</summary>
/// <param name="File">The version that was read.</param>
/// <param name="Findings">What reading it has shown.</param>
internal sealed record Delivery(ObjectInfo File, FileFindings Findings)
{
    private const int DigestLength = 12;

    /// <summary>Its name in a <see cref="FileRecord"/>.</summary>
    public string Name { get; init; } = NameOf(File.Path);

    /// <summary>What its sender says; null if no client has uploaded it.</summary>
    public UploadTerms? Terms { get; init; }

    /// <summary>Whether its hash is that of a large Parquet file's footer, which a correction may leave as it is.</summary>
    public bool IsKnownByFooter { get; init; }

    public string? Hash => Findings.Hash;

    public bool IsParquet => DatasetFolders.IsDataFile(File.Path);

    /// <inheritdoc cref="FileRecord.Source"/>
    public string? Source => SourceOf(Terms, Name, Findings.Part);

    /// <inheritdoc cref="FileRecord.Reading"/>
    public string? Reading => Terms is null || IsKnownByFooter ? null : HexDigest.Of(
        string.Join('\n', (Findings.Layout ?? []).Select(choice => $"{choice}").Distinct().Order().Append(Findings.Options)), DigestLength);

    public static string NameOf(string path) => DatasetUploads.ShownName(DatasetFolders.DataName(path))[(path.IndexOf('/') + 1)..];

    /// <summary>The <see cref="Source"/> of a file with a name, of which a <see cref="FileFindings.Part"/> is read.</summary>
    public static string? SourceOf(UploadTerms? terms, string name, string? part) => terms is { Folder: { } folder, Upload: { } upload }
        ? UploadTerms.IdBelow(folder, $"{DatasetUploads.WithoutId(name, upload)}/{part}") : null;
}
