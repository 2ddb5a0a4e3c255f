using System.Text.Json.Serialization;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>The files of an import, and the parts in which they are read.</summary>
/// <param name="Dataset">The dataset that they join.</param>
/// <param name="Replaces">Whether they take the place of all that it has.</param>
/// <param name="Files">The files.</param>
internal sealed record ImportPlan(string Dataset, bool Replaces, IReadOnlyList<ImportFile> Files)
{
    /// <summary>Whether they are a <see cref="CopiedBatch"/>, and not an upload, which is added whole or not at all.</summary>
    public bool IsOfCopies { get; init; }

    /// <summary>Whether the dataset is known to have had a log when the import was planned.</summary>
    public bool HasTable { get; init; }

    /// <summary>The table's <see cref="LoadOptions.RevisionOf">rules</see> that the files are read by; null before version 1.5.</summary>
    public string? Revision { get; init; }
}

/// <summary>A file of an import.</summary>
/// <param name="Path">Its path in the container.</param>
/// <param name="ETag">Its version.</param>
/// <param name="Length">Its bytes.</param>
/// <param name="Options">What it does not say.</param>
/// <param name="Layout">How it is written, where it is read in parts; null for lines of text.</param>
/// <param name="FirstRow">Where its first row begins.</param>
/// <param name="Parts">How many parts it has.</param>
internal sealed record ImportFile(string Path, string ETag, long Length, TextOptions Options, TextLayout? Layout, long FirstRow, int Parts)
{
    /// <summary>What was guessed when its layout was found; null if nothing was.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>The choices in its layout, for the file's record; null if it has none.</summary>
    public IReadOnlyList<ReadChoice>? Choices { get; init; }

    /// <summary>What its sender says; null for a copied file.</summary>
    public UploadTerms? Terms { get; init; }

    /// <summary>Those of the <see cref="Options"/> that came with the upload; null for a copied file.</summary>
    public TextOptions? OwnOptions { get; init; }

    /// <summary>Where a part begins and ends, but for the rows that its ends cut. It has the byte before, which tells whether a row begins right there.</summary>
    public (long From, long To) Range(int part) => (part == 0 ? FirstRow : Length * part / Parts - 1, part + 1 == Parts ? Length : Length * (part + 1) / Parts);
}

/// <summary>What the orchestration knows of a plan.</summary>
/// <param name="Parts">How many parts each file has.</param>
/// <param name="Error">Why there is no plan.</param>
public sealed record ImportShape(IReadOnlyList<int> Parts, JobError? Error = null);

/// <summary>Names a part of an import.</summary>
/// <param name="JobId">The job.</param>
/// <param name="Run">The run of it.</param>
/// <param name="File">The file's number in the plan.</param>
/// <param name="Part">The part's number; -1 stands for the whole file.</param>
public sealed record ImportPart(string JobId, string Run, int File, int Part)
{
    /// <summary>The file of the dataset that the part becomes. It counts once the dataset's log has it.</summary>
    internal string Target(string source) => DatasetUploads.ImportName(source, Run, Part + 1);

    /// <summary>The file of the job that has the part's <see cref="FileFindings"/>.</summary>
    internal string FindingsPath() => FormattableString.Invariant($"{JobFiles.Work(JobId, Run)}findings-{File}-{Part + 1}.json");
}

/// <summary>What became of a part.</summary>
/// <param name="Rows">Its rows.</param>
/// <param name="Bytes">The bytes that were read.</param>
/// <param name="Start">Where its first row begins in the file.</param>
/// <param name="End">Where the first row of the next part begins.</param>
/// <param name="IsOdd">Whether it has values without a plain spelling, so that the file has to be read as a whole.</param>
/// <param name="Error">Why it cannot be read.</param>
public sealed record ImportReport(long Rows = 0, long Bytes = 0, long Start = 0, long End = 0, bool IsOdd = false, JobError? Error = null)
{
    /// <summary>Whether a preview of the file has a hint. The hint itself quotes values, which must not be in the task hub.</summary>
    public bool HasHint { get; init; }

    /// <summary>That hint without its values; null if there is none.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }
}

/// <summary>What an import has done.</summary>
/// <param name="Columns">The dataset's columns.</param>
/// <param name="Files">The files that joined it.</param>
/// <param name="Rows">Their rows.</param>
/// <param name="Bytes">Their bytes.</param>
/// <param name="Error">Why they did not join.</param>
public sealed record ImportOutcome(
    IReadOnlyList<ResultColumn> Columns, IReadOnlyList<string> Files, long Rows = 0, long Bytes = 0, JobError? Error = null)
{
    /// <summary>The number of files; null in histories where <see cref="Files"/> lists all of them.</summary>
    public int? FileCount { get; init; }

    /// <summary>What the files have done to the dataset; null in histories of earlier versions.</summary>
    public UploadSummary? Summary { get; init; }

    /// <summary>The warning if storage has failed after the commit; otherwise null.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Outage { get; init; }
}

/// <summary>Which parts of which files are to join the dataset.</summary>
/// <param name="JobId">The job.</param>
/// <param name="Run">The run of it.</param>
/// <param name="Whole">The numbers of the files that were read as a whole, though they had parts.</param>
public sealed record ImportCommit(string JobId, string Run, IReadOnlyList<int> Whole);
