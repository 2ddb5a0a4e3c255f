namespace Pipeline.Storage;

/// <summary>
/// The <c>remove</c> actions for the files that a dropped table has left in its folder, under a <see cref="CopyPin"/>. They exist only for
/// other engines, whose readers drop these files, and whose VACUUM spares them. Pipeline's snapshots do not have them, because the files
/// are not the history of the folder's next table.
/// </summary>
internal static class PinTombstones
{
    private const long Minute = 60_000;

    /// <summary>The tombstones of a folder's pinned files.</summary>
    public static async Task<List<DeltaRemove>> ListAsync(IObjectStore store, string dataset, CancellationToken ct) =>
        Of(dataset, (await CopyPins.Of(store).InAsync(dataset, ct)).Select(one => (one.Pin, one.At)));

    /// <summary>The tombstones of some pins' files, each dated at the last millisecond before the minute of its latest pin.</summary>
    public static List<DeltaRemove> Of(string dataset, IEnumerable<(CopyPin Pin, DateTimeOffset At)> pins) =>
    [
        .. from pin in pins
           from original in pin.Pin.Originals()
           group pin.At.ToUnixTimeMilliseconds() by original into times
           select new DeltaRemove
           {
               Path = DeltaPath.FromObject(dataset, times.Key),
               DeletionTimestamp = (times.Max() / Minute * Minute) - 1,
               ExtendedFileMetadata = true,
               PartitionValues = new Dictionary<string, string?>(),
               Size = 0,
           },
    ];

    /// <summary>Whether a tombstone in a checkpoint is that of a pin.</summary>
    /// <remarks>The checkpoints of other engines drop tags, and some drop sizes, so the time is part of the test.</remarks>
    public static bool Contains(DeltaRemove tombstone) => tombstone.Size is null or 0 && tombstone.DeletionTimestamp % Minute == Minute - 1
        && DatasetFolders.IsTableFile(Uri.UnescapeDataString(tombstone.Path));

    /// <summary>Whether a path below a table's folder has a partition value, or the name of a user's file.</summary>
    public static bool HasUserValues(string path) =>
        path.Contains('/', StringComparison.Ordinal) || !DatasetFolders.IsTableFile(DatasetUploads.ShownName(path));
}
