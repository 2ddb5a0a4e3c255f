namespace Pipeline.Embedded.Cluster;

/// <summary>Says that a restore into the account has not finished.</summary>
/// <param name="BackupCreatedAt">Identifies the backup, with which the restore can be repeated.</param>
internal sealed record RestoreMarker(DateTimeOffset BackupCreatedAt)
{
    /// <summary>The document's name in the cluster's container.</summary>
    public const string Path = "restore.json";

    /// <summary>Why no app starts on the account.</summary>
    public const string Message = "A restore into the storage account has not finished. Wait for it, or run it again.";
}
