using System.Text.Json.Serialization;

namespace Pipeline.Storage;

/// <summary>Why the rows of a loaded file may be wrong. The names are stored.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<FileDefectKind>))]
internal enum FileDefectKind
{
    MissingColumns,
    Duplicate,

    /// <summary>The table also has the rows of what seems to be an earlier or a later version of the file.</summary>
    OtherVersion,
    TruncatedRow,
    ShortRows,
    ErrorCells,
    UnsavedFormulas,
    Subtotals,
    TotalRow,

    /// <summary>COPY INTO has left it out. The reason may quote values, so the log does not have it.</summary>
    Skipped,

    /// <summary>COPY INTO has found other content under its name, and cannot tell its earlier rows from others.</summary>
    Changed,
}

/// <summary>A reason to doubt the rows of a loaded file.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Subject">The missing columns, or the file that has its rows too; otherwise empty.</param>
internal sealed record FileDefect(FileDefectKind Kind, string Subject = "")
{
    /// <summary>The number of values that are null although the file should have had them; 0 if none are, or before version 1.6.</summary>
    public long LostValues { get; init; }

    /// <summary>The stored form of a reader's defect. Both kinds have one name.</summary>
    public static FileDefect Of(ReadDefect defect) => new(Enum.Parse<FileDefectKind>($"{defect.Kind}")) { LostValues = defect.LostValues };

    public static FileDefect OfMissingColumns(FileRecord file, IReadOnlyList<string> columns) =>
        new(FileDefectKind.MissingColumns, FileNames.Some(columns)) { LostValues = file.Rows * columns.Count };

    public bool IsAllowedBy(LoadOptions options) => Kind switch
    {
        FileDefectKind.MissingColumns or FileDefectKind.TruncatedRow or FileDefectKind.ShortRows or FileDefectKind.ErrorCells
            or FileDefectKind.UnsavedFormulas or FileDefectKind.TotalRow => options.MissingColumns == LoadPolicy.Allow,
        FileDefectKind.Duplicate or FileDefectKind.OtherVersion => options.Duplicates == LoadPolicy.Allow,
        _ => false,
    };

    /// <summary>What is wrong, and what to do.</summary>
    public string Explain(string dataset, FileRecord file) => Kind switch
    {
        FileDefectKind.MissingColumns => $"It lacks the values of {Subject}. "
            + $"Deliver a corrected file, or run {LoadOptions.Statement(dataset, "missing_columns", "allow")}.",
        FileDefectKind.Duplicate when file is { Members.Count: > 1, Bytes: 0 } => $"It contains the same content as '{Subject}'. "
            + $"Its other files may be new, so deliver it again under its name without that one, or remove '{Subject}' with its rows.",
        FileDefectKind.Duplicate when file.Bytes > 0 => $"It has the same content as '{Subject}'. Remove it, undo its load with "
            + $"'pipeline datasets restore' and load again, or run {LoadOptions.Statement(dataset, "duplicates", "allow")}.",
        FileDefectKind.Duplicate => $"It has the same content as '{Subject}'. Remove it with 'pipeline datasets delete {dataset} --file', "
            + $"or run {LoadOptions.Statement(dataset, "duplicates", "allow")}.",
        FileDefectKind.OtherVersion => $"It and '{Subject}' seem to be two versions of one file, and both are counted. Remove the outdated "
            + $"one with 'pipeline datasets delete {dataset} --file'. If both count, move the earlier one to a new name with its own date.",
        FileDefectKind.TruncatedRow => $"{DescribeAsRead()} Deliver the whole file. "
            + "If that line is a trailer, set the load option 'trailer', delete the file with its rows, and deliver it again.",
        FileDefectKind.Subtotals => $"{DescribeAsRead()} Deliver it without them.",
        FileDefectKind.TotalRow => $"{DescribeAsRead()} Deliver it without that row. "
            + $"If the row is no total, run {LoadOptions.Statement(dataset, file.ShownName(), "missing_columns", "allow")}.",
        FileDefectKind.Skipped when Subject.Length > 0 => $"It has the same content as '{Subject}'. "
            + $"Remove it, or to count its rows again, run {LoadOptions.Statement(dataset, "duplicates", "allow")}.",
        FileDefectKind.Skipped => "COPY INTO has skipped it, and its job says why. Correct or remove it, and load again.",
        FileDefectKind.Changed => "It has changed since. To load the new content, delete its earlier rows and run COPY INTO with "
            + "ON CHANGE APPEND. To keep them, run it with ON CHANGE SKIP.",
        _ => $"{DescribeAsRead()} Deliver a corrected file, or run {LoadOptions.Statement(dataset, "missing_columns", "allow")}.",
    };

    private string DescribeAsRead() => new ReadDefect(Enum.Parse<ReadDefectKind>($"{Kind}"), LostValues).Describe();
}

/// <summary>One version of a delivered file, as its table's log has it.</summary>
/// <param name="Name">Its path in the table's folder, as <see cref="UploadOrigin"/> has it, or behind its connection.</param>
/// <param name="Rows">The rows that it had.</param>
/// <param name="At">When it was loaded.</param>
internal sealed record FileRecord(string Name, long Rows, DateTimeOffset At)
{
    /// <summary>The <see cref="Version"/> of a record that is made long after its file was loaded.</summary>
    public const long EarlierVersion = -1;

    private const int MaxNotesLength = 200;
    private const int MaxChanges = 20;
    private const int MaxFormerNames = 8;

    /// <summary>Its <see cref="ContentHash"/>; null if it is known by name only.</summary>
    public string? Hash { get; init; }

    /// <summary>Its <see cref="Storage.TextHash"/>; null if that equals <see cref="Hash"/>, or is unknown.</summary>
    public string? TextHash { get; init; }

    /// <summary>Its <see cref="Storage.TextHash"/> in UTF-8 and without blank lines; null if that equals another of its hashes.</summary>
    public string? LooseHash { get; init; }

    /// <summary>The files of a zip; otherwise null.</summary>
    public IReadOnlyList<ZipMember>? Members { get; init; }

    /// <summary>The names that the file had before it was moved, the first one first; null if it has not moved.</summary>
    public IReadOnlyList<string>? FormerNames { get; init; }

    /// <summary>The zip in the table's folder that has the file now; null if the file was not packed after its load.</summary>
    public string? ZippedIn { get; init; }

    /// <summary>The table's version that added the file; null before version 1.6, and if a transaction had yet to number it.</summary>
    public long? Version { get; init; }

    /// <summary>The hash of other content under its name, which COPY INTO has not loaded; otherwise null.</summary>
    public string? ChangedHash { get; init; }

    /// <summary>The size of a file behind a connection, by which COPY INTO picks the files to compare with it; otherwise 0.</summary>
    public long Bytes { get; init; }

    /// <summary>A hash of the path that it was uploaded from, and of its sheet; null if those are not known.</summary>
    public string? Source { get; init; }

    /// <summary>Whether it was appended, so that the next file from its <see cref="Source"/> may be a further one too.</summary>
    public bool IsAppended { get; init; }

    /// <summary>A hash of how an upload was read; null if equal <see cref="Hash"/>es and options do not prove equal rows.</summary>
    public string? Reading { get; init; }

    /// <summary>Whether its sender has said that it counts although another file has its content.</summary>
    public bool MayRepeat { get; init; }

    /// <summary>How it was read; null if in the usual way, or before version 1.6.</summary>
    public IReadOnlyList<ReadChoice>? Layout { get; init; }

    /// <summary>What was skipped or may be unintended; null if nothing was. Before version 1.6, also what was guessed.</summary>
    public string? Notes { get; init; }

    /// <summary>The cells that were not stored as written, for the first columns; null if there are none.</summary>
    public IReadOnlyList<ChangedCells>? Changes { get; init; }

    /// <summary>Null if it has none.</summary>
    public IReadOnlyList<FileDefect>? Defects { get; init; }

    /// <summary>Whether a query has rewritten the table since, so that its rows can no longer be told from others.</summary>
    public bool IsUntracked { get; init; }

    /// <summary>Whether the table lacks its rows.</summary>
    public bool IsSkipped() => Defects is [{ Kind: FileDefectKind.Skipped }];

    /// <summary>Its defect of a kind; null if it has none.</summary>
    public FileDefect? Find(FileDefectKind kind) => Defects?.FirstOrDefault(defect => defect.Kind == kind);

    /// <summary>The same record with or without a defect that has no subject.</summary>
    public FileRecord With(FileDefectKind kind, bool isPresent)
    {
        var defects = (Defects ?? []).Where(defect => defect.Kind != kind).ToList();
        if (isPresent) defects.Add(new FileDefect(kind));
        return this with { Defects = defects.Count > 0 ? defects : null };
    }

    /// <summary>The record with the file's findings, and with a defect of its columns if it has one.</summary>
    public FileRecord With(FileFindings findings, FileDefect? ofColumns = null)
    {
        var defects = findings.Defects.Select(FileDefect.Of).Append(ofColumns).OfType<FileDefect>().ToList();
        var described = this with
        {
            Hash = findings.Hash,
            TextHash = findings.TextHash,
            LooseHash = findings.LooseHash,
            Layout = findings.Layout,
            Members = findings.Members,
            Defects = defects.Count > 0 ? defects : null,
        };
        if (ContentHash.IsKeyed(findings.Hash)) return described;
        var notes = string.Concat(FirstSentences(findings.Warnings).EnumerateRunes().Take(MaxNotesLength));
        return described with
        {
            Notes = notes.Length > 0 ? notes : null,
            Changes = findings.Changes.Count > 0 ? [.. findings.Changes.Take(MaxChanges)] : null,
        };
    }

    /// <summary>All that was guessed or changed, in words; empty if nothing was.</summary>
    public string DescribeGuesses()
    {
        var guessed = string.Join(", ", (Layout ?? []).Where(choice => choice.Basis == LayoutBasis.Guess));
        string?[] sentences =
        [
            guessed.Length > 0 ? $"Guessed {guessed}." : null,
            Notes,
            FirstSentences(ReadReport.Describe(Changes ?? [])),
            FormerNames is [.., var former] ? $"Moved from '{RowOrigins.AsUploaded(former)}'." : null,
            ZippedIn is null ? null : $"Packed into '{ZippedIn}'.",
        ];
        return string.Join(' ', sentences.Where(sentence => sentence is { Length: > 0 }));
    }

    /// <summary>The file's former names, and its name.</summary>
    public IEnumerable<string> AllNames() => (FormerNames ?? []).Append(Name);

    /// <summary>The record after the file has moved. Its line ends may have changed on the way.</summary>
    public FileRecord MovedTo(Delivery file)
    {
        var names = AllNames().Except([file.Name]).ToList();
        if (names.Count > MaxFormerNames) names.RemoveAt(1);
        var moved = this with { Name = file.Name, FormerNames = names, ZippedIn = null };
        return file.Hash == ChangedHash ? moved
            : moved with { Hash = file.Hash, TextHash = file.Findings.TextHash, LooseHash = file.Findings.LooseHash };
    }

    /// <summary>The number of values that are null although the file should have had them.</summary>
    public long LostValues() => Defects?.Sum(defect => defect.LostValues) ?? 0;

    /// <summary>Its path as it was delivered.</summary>
    public string ShownName() => RowOrigins.AsUploaded(Name);

    /// <summary>Equal for files with equal rows, of which partition folders are a part; null if that is unknown.</summary>
    public string? ContentKey() => Hash is null || Rows == 0 ? null : ContentKeyOf(Name, Hash);

    /// <summary>The record for a pseudonymised table. It has no notes, as they may quote values.</summary>
    public FileRecord WithKeyedHash(PseudonymRing ring) =>
        this with
        {
            Hash = Hash is null ? null : ContentHash.Keyed(ring, Hash),
            TextHash = null,
            LooseHash = null,
            Members = null,
            ChangedHash = null,
            Notes = null,
            Changes = null,
        };

    /// <summary>The same for a file behind a connection, whose path may name a person, and is nowhere else in the log.</summary>
    public FileRecord WithoutPath(PseudonymRing ring) =>
        (this with { Name = $"{Name.Split(':')[0]}:{ContentHash.Keyed(ring, Name)}", Hash = ContentKey() }).WithKeyedHash(ring);

    public static string ContentKeyOf(string name, string hash) =>
        string.Join('/', name.Split('/')[..^1].Where(HivePartition.IsPartition).Append(hash));

    // The further sentences of a note give advice.
    private static string FirstSentences(IEnumerable<string> notes) =>
        string.Join(' ', notes.Select(note => note.Split(". ")[0].TrimEnd('.') + '.'));
}
