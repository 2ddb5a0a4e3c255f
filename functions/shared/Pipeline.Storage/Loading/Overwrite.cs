namespace Pipeline.Storage;

/// <summary>What another writer has overwritten in a table's folder. It leaves the table in the commit that adds the new files.</summary>
/// <param name="Files">Whole files of the table, by their paths in the log. They may no longer exist.</param>
/// <param name="Names">Uploads, by their paths in the dataset, whose rows may have been compacted with others.</param>
internal sealed record Overwrite(IReadOnlySet<string> Files, IReadOnlySet<string> Names)
{
    public static Overwrite None { get; } = new(new HashSet<string>(), new HashSet<string>());

    public bool IsEmpty => Files.Count + Names.Count == 0;
}
