namespace Pipeline.Storage;

/// <summary>
/// A transaction has committed, except for some tables whose files another engine has replaced meanwhile. This is no write conflict,
/// because a client would then repeat the changes that stand.
/// </summary>
internal sealed class PartialCommitException : StorageException
{
    public PartialCommitException(List<string> lost)
        : base($"Another engine has rewritten files of {FileNames.Some(lost)} during the COMMIT, so the transaction has not changed "
            + "that. Its other changes have committed. Repeat only the missing ones.") => Code = ErrorCodes.NotSupported;
}
