using System.Text.Json.Serialization;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The file that one run of a COPY TO has written.</summary>
/// <param name="Name">The file, behind a connection.</param>
/// <param name="Run">The job's run.</param>
/// <param name="ETags">The file's ETag after each write. A task may run twice, and either write may be the last.</param>
internal sealed record WrittenExport(ConnectedName Name, string Run, IReadOnlyList<string> ETags)
{
    private const string Noun = "the file ";

    /// <summary>A file's entry in <see cref="DataUse.LeavesBy"/>.</summary>
    public static string DestinationOf(ConnectedName file) => $"{Noun}{file.Connection}:{file.Table}";

    /// <summary>The connection and path in an entry of <see cref="DataUse.LeavesBy"/>; null if the entry is no file.</summary>
    public static string? PathIn(string destination) =>
        destination.StartsWith(Noun, StringComparison.Ordinal) ? destination[Noun.Length..] : null;

    /// <summary>What has happened to a missing or modified file, as in "the file was …".</summary>
    public static string DescribeChange(ExportedFileStatus status) =>
        status == ExportedFileStatus.Missing ? "deleted or moved" : "modified or replaced";

    /// <summary>The file's name without its folders.</summary>
    public string Artifact() => Name.Table[(Name.Table.LastIndexOf('/') + 1)..];

    /// <summary>Compares what the connection has now, if anything, with what the run has written.</summary>
    public ExportedFileStatus StatusOf(ObjectInfo? current)
    {
        if (current is null) return ExportedFileStatus.Missing;
        return ETags.Contains(current.ETag) ? ExportedFileStatus.Unchanged : ExportedFileStatus.Modified;
    }
}

/// <summary>How an exported file compares with what its job wrote.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ExportedFileStatus>))]
internal enum ExportedFileStatus
{
    /// <summary>No completed export of the file is on record.</summary>
    Unrecorded,

    /// <summary>The file is as its job wrote it.</summary>
    Unchanged,

    /// <summary>The file was modified or replaced.</summary>
    Modified,

    /// <summary>The file was deleted or moved.</summary>
    Missing,

    /// <summary>The file's storage has failed, or has not responded.</summary>
    Unreachable,
}
