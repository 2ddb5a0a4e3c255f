namespace Pipeline.Storage;

/// <summary>What a <see cref="TableDeletion"/> removes.</summary>
internal enum DeletionScope
{
    /// <summary>All that is in the folder.</summary>
    Folder,

    /// <summary>All but the files that were copied into the folder while its table was being renamed.</summary>
    Renamed,

    /// <summary>All but the plain view that has taken the table's name.</summary>
    Table,

    /// <summary>Only the log and the data files that it names.</summary>
    Log,

    /// <summary>Those, and the settings that a rename has copied.</summary>
    Copy,

    /// <summary>Only the content of the log: the rest is gone already.</summary>
    Entries,
}
