using System.Text.Json.Serialization;
using Pipeline.Jobs;

namespace Pipeline.DataLineage;

/// <summary>What feeds what.</summary>
/// <param name="Nodes">Each after its inputs, unless they form a cycle.</param>
internal sealed record LineageView(IReadOnlyList<LineageNode> Nodes)
{
    /// <summary>The schedules that the user may see, also those that write no node.</summary>
    public IReadOnlyList<ScheduleView> Schedules { get; init; } = [];
}

/// <summary>A dataset, view, stream or model, or where their rows come from or go to.</summary>
/// <param name="Id">Its container and name: <c>datasets/sales</c>, <c>models/churn</c>, <c>streams/vwap</c>, <c>hubs/trades</c>.</param>
/// <param name="Kind">One of dataset, view, materialized view, stream, model, hub and external.</param>
/// <param name="Name">Its name.</param>
internal sealed record LineageNode(string Id, string Kind, string Name)
{
    /// <summary>The ids of what it is made from.</summary>
    public IReadOnlyList<string> Inputs { get; init; } = [];

    /// <summary>How it stands.</summary>
    public LineageState State { get; init; }

    /// <summary>When it last changed; absent if that is unknown.</summary>
    public DateTimeOffset? UpdatedAt { get; init; }

    /// <summary>Why it has failed or is stale.</summary>
    public string? Detail { get; init; }

    /// <summary>What its queries warn of; absent if nothing.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>The latest job that writes it, if that is known.</summary>
    public string? JobId { get; init; }

    /// <summary>The file of a COPY TO; absent for other nodes.</summary>
    public LineageFile? File { get; init; }

    /// <summary>Where an exported file can be downloaded; absent if the file has changed, or the user's role allows no download.</summary>
    public LineageDownload? Download { get; init; }

    /// <summary>The names of the schedules that write it; absent for none.</summary>
    public IReadOnlyList<string>? Schedules { get; init; }

    /// <summary>How it stands against its freshness target; absent if it has none.</summary>
    public FreshnessView? Freshness { get; init; }

    /// <summary>Whether it records the periods that it has read, so that a newer input need not make it stale.</summary>
    internal bool HasPeriods { get; init; }

    /// <summary>For a file, the last job that has completed writing it.</summary>
    internal string? ExportedBy { get; init; }
}

/// <summary>The file of a COPY TO.</summary>
/// <param name="Path">The file's connection and path: <c>lake:reports/sales.xlsx</c>.</param>
internal sealed record LineageFile(string Path)
{
    /// <summary>How the file compares with what its job wrote.</summary>
    public ExportedFileStatus Status { get; init; }

    /// <summary>Why the file is exported.</summary>
    public ExportKind Kind { get; init; }
}

/// <summary>Why a file is exported.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ExportKind>))]
internal enum ExportKind
{
    /// <summary>Somebody has submitted the file's job.</summary>
    Manual,

    /// <summary>Each run of a subscription or a schedule replaces the file.</summary>
    Recurring,

    /// <summary>One such run has written the file, and no other will, as with a date in the file's name.</summary>
    Snapshot,
}

/// <summary>An exported file as an artifact of its job.</summary>
/// <param name="JobId">The job that wrote the file. A later job may have failed, or still run.</param>
/// <param name="Artifact">The file's name without its folders.</param>
internal sealed record LineageDownload(string JobId, string Artifact);

/// <summary>How a node of the lineage stands.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<LineageState>))]
internal enum LineageState
{
    /// <summary>Nothing tells whether it is up to date.</summary>
    Unknown,

    /// <summary>No input is known to be newer, and its last job has not failed.</summary>
    Fresh,

    /// <summary>An input has changed since, or is stale or has failed itself; or it misses its freshness target.</summary>
    Stale,

    /// <summary>A job is writing it, or it is a stream that runs.</summary>
    Running,

    /// <summary>A stream that is paused.</summary>
    Paused,

    /// <summary>Its last job has failed, it cannot be read, or it is a stream with an alarm.</summary>
    Failed,

    /// <summary>Something reads or writes it, but it does not exist.</summary>
    Missing,

    /// <summary>It or a source has files that are not loaded, incomplete or duplicates, or does not pass a check.</summary>
    Degraded,
}
