namespace Pipeline.Storage;

/// <summary>How one file is uploaded.</summary>
/// <param name="Text">How a text file is parsed.</param>
/// <param name="Waits">Whether the file is added only when the upload is completed.</param>
/// <param name="OnHint">Receives what the user should check.</param>
internal sealed record UploadOptions(TextOptions Text, bool Waits = false, Action<string>? OnHint = null)
{
    /// <summary>The upload that the file belongs to, 12 hexadecimal digits; null if the client gave none.</summary>
    public string? Id { get; init; }

    /// <summary>What the sender says of the file, for a commit that does not wait for the upload's completion.</summary>
    public UploadTerms Terms { get; init; } = UploadTerms.None;

    /// <summary>Receives the names of the file's columns.</summary>
    public Action<IReadOnlyList<string>>? OnColumns { get; init; }

    /// <summary>Receives what the file has done to the dataset, unless it waits.</summary>
    public Action<UploadSummary>? OnAdded { get; init; }

    /// <summary>Whether the upload will replace all of the dataset.</summary>
    public bool Replaces { get; init; }

    /// <summary>Whether the file is of a Delta table whose log is uploaded next: it keeps its name, and only that log adds it.</summary>
    public bool AwaitsLog { get; init; }

    /// <summary>The ETag of the only version of a raw file that may be overwritten with other content; null for any.</summary>
    public string? Overwrites { get; init; }

    /// <summary>Whether the file waits until the upload is completed.</summary>
    public bool IsHeld => Waits || Replaces || Id is not null;

    /// <summary>Whether a text file is read with the types that the dataset has inferred. Clients without an id ask to wait when
    /// they replace.</summary>
    public bool UsesDatasetTypes => !Replaces && (Id is not null || !Waits);
}
