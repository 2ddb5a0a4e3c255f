namespace Pipeline.Grid.Journaling;

/// <summary>A journal as another instance has read it.</summary>
internal sealed record PeerFile(string Id, JournalFile File)
{
    /// <summary>Pairs names with what was read of them, which is null for a file that is gone.</summary>
    public static List<PeerFile> Existing(IEnumerable<string> ids, IEnumerable<JournalFile?> files) =>
        [.. ids.Zip(files).Where(read => read.Second is not null).Select(read => new PeerFile(read.First, read.Second!))];
}
