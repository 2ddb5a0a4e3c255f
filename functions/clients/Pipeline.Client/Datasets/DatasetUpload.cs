using System.Collections.Concurrent;
using Pipeline.Storage;

namespace Pipeline.Client;

/// <summary>Files that are added to a dataset in one commit.</summary>
/// <param name="Dataset">The dataset's name.</param>
/// <param name="Text">How text files are parsed.</param>
/// <param name="Replaces">Whether they replace all existing files.</param>
internal sealed record DatasetUpload(string Dataset, TextOptions Text, bool Replaces = false)
{
    /// <summary>The value of <see cref="Overwrites"/> that matches no ETag.</summary>
    public const string Nothing = "none";

    /// <summary>Whether the files are added beside earlier ones of the same names, instead of replacing those.</summary>
    public bool Appends { get; init; }

    /// <summary>How the files relate to those that the table has.</summary>
    public UploadTerms Terms { get; init; } = UploadTerms.None;

    /// <summary>Whether the files are a Delta table's, so that only its log adds them.</summary>
    public bool HasLog { get; init; }

    /// <summary>The ETag of the only version of a raw file that may be overwritten; null for any.</summary>
    public string? Overwrites { get; init; }

    /// <summary>
    /// Separates these files from those of concurrent uploads; null for files that must keep their names, such as a Delta table's.
    /// </summary>
    public string? Id { get; init; } = Guid.NewGuid().ToString("n")[..12];

    /// <summary>
    /// A lock for each checksum. The app names parts by it, and removes them once a file is assembled, so identical files take turns.
    /// </summary>
    public ConcurrentDictionary<string, SemaphoreSlim> PartGates { get; } = new();

    /// <summary>The query parameters that name the upload.</summary>
    public IEnumerable<string> ToQuery() =>
        new[] { Id is null ? null : $"upload={Id}", Replaces ? "replace=1" : null, Appends ? "append=1" : null }.OfType<string>()
            .Concat(Terms.ToQuery());
}
