namespace Pipeline.Storage;

/// <summary>What reading a file has shown. The findings travel to the commit that makes the file's <see cref="FileRecord"/>.</summary>
/// <remarks>Those of an import are in its job's folder, and those of an upload in the footer of its Parquet file.</remarks>
/// <param name="Hash">The file's <see cref="ContentHash"/>; null if none is recorded.</param>
internal sealed record FileFindings(string? Hash)
{
    public static FileFindings None { get; } = new(Hash: null);

    /// <inheritdoc cref="ReadReport.Notes"/>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <inheritdoc cref="ReadReport.Defects"/>
    public IReadOnlyList<ReadDefect> Defects { get; init; } = [];

    /// <inheritdoc cref="ReadReport.ChangedCells"/>
    public IReadOnlyList<ChangedCells> Changes { get; init; } = [];

    /// <inheritdoc cref="FileRecord.Layout"/>
    public IReadOnlyList<ReadChoice>? Layout { get; init; }

    /// <inheritdoc cref="FileRecord.TextHash"/>
    public string? TextHash { get; init; }

    /// <inheritdoc cref="FileRecord.LooseHash"/>
    public string? LooseHash { get; init; }

    /// <inheritdoc cref="FileRecord.Members"/>
    public IReadOnlyList<ZipMember>? Members { get; init; }

    /// <summary>A hash of the options of an upload that its <see cref="Layout"/> does not show; null for none.</summary>
    public string? Options { get; init; }

    /// <summary>A hash of the sheet or the variable that an upload has chosen; null for none.</summary>
    public string? Part { get; init; }

    /// <summary>What the user has said about how an upload is written, by the names of the load options; null for nothing.</summary>
    public IReadOnlyDictionary<string, string>? Chosen { get; init; }

    /// <summary>These findings with those of the file's reader.</summary>
    public FileFindings With(ReadReport report) => this with
    {
        Warnings = report.Notes,
        Defects = report.Defects,
        Changes = report.ChangedCells,
        Layout = report.Layout.Count > 0 ? report.Layout : null,
        Members = Members is [_] ? Members : Members?.Zip(report.MemberRows, (member, rows) => member with { Rows = rows }).ToList(),
    };

    /// <summary>The findings for a pseudonymised table, which stores no plain hash and no name of a zip's member.</summary>
    public FileFindings WithKeyedHash(string keyedHash) =>
        this with { Hash = keyedHash, TextHash = null, LooseHash = null, Members = null };
}

/// <summary>One of the files of a zip.</summary>
/// <param name="Name">Its path in the zip.</param>
/// <param name="Hash">The <see cref="ContentHash"/> of its bytes.</param>
/// <param name="TextHash">See <see cref="FileRecord.TextHash"/>.</param>
/// <param name="LooseHash">See <see cref="FileRecord.LooseHash"/>.</param>
internal sealed record ZipMember(string Name, string Hash, string? TextHash = null, string? LooseHash = null)
{
    /// <summary>The rows that it had; 0 if it was only hashed, or is the zip's only file.</summary>
    public long Rows { get; init; }
}
