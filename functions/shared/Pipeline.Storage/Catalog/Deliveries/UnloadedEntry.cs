using System.Text.Json.Serialization;

namespace Pipeline.Storage;

/// <summary>Why a file in a dataset's folder has not become rows. The names are stored.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<UnloadedCause>))]
internal enum UnloadedCause
{
    Rejected,
    ImportFailed,
    UploadIncomplete,
    UnknownFormat,
    NameTooLong,
    ForeignTable,
    BeforeUpgrade,
    Abandoned,
    NoSuccessMarker,
    NotInManifest,
    NotInLog,
    Missing,

    /// <summary>Nothing is wrong with the file, whose load has yet to end.</summary>
    Waiting,
}

/// <summary>One version of a file that has not become rows.</summary>
/// <param name="Path">Its path in the container.</param>
/// <param name="ETag">The version.</param>
/// <param name="Cause">Why.</param>
/// <param name="Since">When that was first seen.</param>
internal sealed record UnloadedEntry(string Path, string ETag, UnloadedCause Cause, DateTimeOffset Since)
{
    private const int MaxErrorLength = 1_000;

    /// <summary>The error, which may quote the file's values; null if the cause says all.</summary>
    public string? Error { get; init => field = value?.Length > MaxErrorLength ? $"{value[..(MaxErrorLength - 1)]}…" : value; }

    /// <summary>For a rejected file, the <see cref="LoadOptions.RevisionOf">rules</see> that it did not fit.</summary>
    public string? Revision { get; init; }

    /// <summary>For a rejected file, the <see cref="DeltaStatistics"/> of its calendar columns; null if its period is unknown.</summary>
    public string? Statistics { get; init; }

    /// <summary>Whether the file was deleted, as it has real values of a pseudonymised dataset.</summary>
    public bool IsDeleted { get; init; }

    /// <summary>Whether it was still without a marker well after it was written, and not just in the moment before that.</summary>
    public bool IsStalled { get; init; }

    /// <summary>Whether it was reported to the webhook.</summary>
    public bool IsNotified { get; init; }

    /// <summary>Whether its writer may still commit it.</summary>
    [JsonIgnore]
    public bool AwaitsCommit => Cause is UnloadedCause.NoSuccessMarker or UnloadedCause.NotInManifest or UnloadedCause.NotInLog;

    /// <summary>Whether the file is about to be loaded.</summary>
    [JsonIgnore]
    public bool IsWaiting => Cause == UnloadedCause.Waiting;

    /// <summary>The file's path in the dataset's folder.</summary>
    [JsonIgnore]
    public string Name => Path[(Path.IndexOf('/') + 1)..];

    /// <summary>The reason and the remedy, without any of the file's values.</summary>
    public (string Reason, string Remedy) Explain() => Cause switch
    {
        UnloadedCause.Rejected when IsDeleted => (
            "It is corrupt or does not fit the table, and was deleted because the dataset is pseudonymised.",
            "Run 'preview' on your copy, correct it and copy it again."),
        UnloadedCause.Rejected =>
            ("It is corrupt, repeats another file or does not fit the table.", "Copy a corrected file over it, or delete it."),
        UnloadedCause.Waiting => ("It has arrived, and is about to be loaded.", "Wait, or end the delivery with a _SUCCESS marker."),
        UnloadedCause.Missing =>
            ("It is a data file of the table, and was deleted from its folder.", ObjectNotFoundException.MissingFileRemedy),
        UnloadedCause.ImportFailed => ("Its import job failed or was cancelled.", "Restart that job, or copy the file again."),
        UnloadedCause.UploadIncomplete => ("Its upload was never completed.", "Upload it again, or delete it."),
        UnloadedCause.UnknownFormat => (
            $"It is not recognised as a table ({TableFile.Formats}).",
            "Give it the extension of its format. If it is no table, delete it or start its name with '_'."),
        UnloadedCause.NameTooLong => ("Its name is too long to store its rows beside it.", "Give it a shorter name."),
        UnloadedCause.ForeignTable => (
            "Another engine has created this Delta table, so only a commit adds Parquet files to it.",
            "Add it with 'upload' or with that engine, and delete the copy."),
        UnloadedCause.BeforeUpgrade => (
            "An earlier version of Pipeline left it out, and its rows may have been added in another way since.",
            "Copy it again to load it, or delete it."),
        UnloadedCause.Abandoned => (
            "Its job wrote no _SUCCESS before the next delivery began, so it counts as a failed attempt.",
            "Delete it. If its rows are wanted, copy it again and then write _SUCCESS."),
        UnloadedCause.NoSuccessMarker => (
            "It is named as Spark names its output, and neither a _SUCCESS marker nor a Delta commit has followed it.",
            "If its job has succeeded, write _SUCCESS into its folder or one above. If it has failed, delete the file."),
        UnloadedCause.NotInManifest => (
            "Its writer's _committed_ file or _spark_metadata does not list it.",
            "If the writer has ended, this is the output of a failed attempt: delete it."),
        _ => (
            "It looks like the file of a Delta writer, and the table's log does not have it.",
            "If that write has failed, delete it. If you copied it here, upload it instead, or rename it."),
    };

    /// <summary>The entry as the API returns it.</summary>
    public UnloadedFile ToView() => new(Name, Error ?? Explain().Reason, Explain().Remedy, Since);
}
