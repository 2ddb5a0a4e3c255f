using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Keeps out the new files that their writers have not committed, and finds what those writers have overwritten.</summary>
/// <remarks>
/// Manifests name their files. A <c>_SUCCESS</c> marker names none, so it commits the Spark jobs that began before it. Two cases differ.
/// A job that was seen without a marker before the next delivery began has failed, and that delivery's marker does not commit it. And a
/// tool that copies a folder may copy the marker first, so a marker that has committed nothing yet commits what follows it soon.
/// </remarks>
internal sealed class WriterCommits(DatasetCatalog catalog, ArrivalFolder folder)
{
    private static readonly TimeSpan s_maxCopyTime = TimeSpan.FromHours(1);

    public async Task InspectAsync(CancellationToken ct)
    {
        var manifests = await CommitManifests.ReadAsync(catalog.Store, folder.Objects.Values, ct);
        var unlisted = new List<ObjectInfo>();
        var earlier = folder.Delivered.Where(file => ArrivalFolder.IsCandidate(file.Path) && !folder.Ready.Contains(file)).ToList();
        foreach (var file in folder.Ready.Where(file => !DatasetUploads.IsRenamed(file.Path)).ToList())
        {
            var state = manifests.StateOf(file);
            if (state == CommitState.Removed) folder.Ready.Remove(file);
            else if (state == CommitState.Uncommitted) folder.Exclude(file, UnloadedCause.NotInManifest);
            else if (folder.Stored.Find(file) is { Cause: UnloadedCause.Abandoned }) folder.Exclude(file, UnloadedCause.Abandoned);
            else if (state == CommitState.Unknown) unlisted.Add(file);
        }

        var markers = await SuccessMarkers.ReadAsync(catalog.Store, folder.Dataset, folder.Objects, ct);
        var ofDeltaWriters = await Concurrent.SelectAsync(unlisted, file => IsOfDeltaWriterAsync(file, markers, ct), ct);
        foreach (var (file, _) in unlisted.Zip(ofDeltaWriters).Where(pair => pair.Second)) folder.Exclude(file, UnloadedCause.NotInLog);

        var knownJobs = earlier.Concat(ReplacingPartitions(unlisted)).Select(file => CommitManifests.JobOf(file.Path)).ToHashSet();
        foreach (var files in unlisted.Where(folder.Ready.Contains).ToLookup(file => markers.Above(file.Path)))
        {
            if (files.Key is { } marker && marker.Time >= folder.Cutoff) InspectMarked(marker, [.. files], earlier, knownJobs);
            else InspectUnmarked(files);
        }

        var delivering = folder.Ready.Where(file => CommitManifests.IsOfSpark(file.Path) && !DatasetUploads.IsRenamed(file.Path))
            .Select(file => markers.Above(file.Path)).OfType<SuccessMarker>().ToHashSet();
        if (folder.Table?.IsOfPipeline == true)
            folder.Overwrite = await new OverwriteFinder(catalog.Store, folder, folder.Table).FindAsync(manifests, delivering, ct);
    }

    // A dynamic overwrite writes no marker. It commits by replacing folders whole, and ".c000" shows that Spark chose the folder.
    private IEnumerable<ObjectInfo> ReplacingPartitions(List<ObjectInfo> files)
    {
        if (files.Count == 0 || folder.Table is not { } table) return [];
        var replaced = table.Files.Keys.Select(key => DeltaPath.ToObject(table.Dataset, key.Path)).GroupBy(CommitManifests.FolderOf)
            .Where(paths => !paths.Any(folder.Objects.ContainsKey)).Select(paths => paths.Key).ToHashSet();
        return files.Where(
            file => file.Path.Contains(".c000", StringComparison.Ordinal) && replaced.Contains(CommitManifests.FolderOf(file.Path)));
    }

    // delta-rs names its files as Spark does, but signs them with its own name or its Parquet library's.
    private async Task<bool> IsOfDeltaWriterAsync(ObjectInfo file, SuccessMarkers markers, CancellationToken ct)
    {
        if (folder.Table is null || !DatasetFolders.IsDataFile(file.Path) || !DatasetUploads.IsOfOtherWriter(file.Path)) return false;
        var isExport = IsMarkedExport(file, markers);
        if (!isExport && folder.Stored.Find(file) is { } known) return known.Cause == UnloadedCause.NotInLog;
        try
        {
            return !(isExport || CommitManifests.IsOfSpark(file.Path))
                || (await catalog.Footers.ReadAsync(file, ct)).CreatedBy?.Split(' ')[0] is "delta-rs" or "parquet-rs";
        }
        catch (StorageException e) when (e is CorruptParquetException or ObjectNotFoundException or ConditionFailedException)
        {
            return false;
        }
    }

    // Exporters name files UUID.parquet or UUID_11_0-1.parquet. So do some Delta writers, but those write no marker afterwards.
    private static bool IsMarkedExport(ObjectInfo file, SuccessMarkers markers) => markers.Above(file.Path)?.Time >= file.LastModified
        && Guid.TryParseExact(Path.GetFileName(file.Path).Split('.', '_')[0], "D", out _);

    // No Delta writer writes text, or into a folder without a log. There, files count unless their writer is seen to use markers.
    private void InspectUnmarked(IEnumerable<ObjectInfo> files)
    {
        if (folder.Table is null) return;
        foreach (var file in files.Where(file => DatasetFolders.IsDataFile(file.Path) && CommitManifests.IsOfSpark(file.Path)))
            AwaitMarker(file);
    }

    private void InspectMarked(SuccessMarker marker, List<ObjectInfo> files, List<ObjectInfo> earlier, HashSet<string?> knownJobs)
    {
        var before = files.FindAll(file => file.LastModified <= marker.Time);
        var isUsed = before.Count > 0 || earlier.Exists(file => marker.Covers(file.Path) && WasLoadedWith(marker, file));
        var deadline = isUsed ? marker.Time : marker.Time + s_maxCopyTime;
        var jobs = files.GroupBy(file => CommitManifests.JobOf(file.Path) ?? file.Path)
            .ToLookup(job => job.Min(file => file.LastModified) <= deadline || knownJobs.Contains(job.Key));
        foreach (var file in jobs[false].SelectMany(job => job).Where(file => CommitManifests.IsOfSpark(file.Path)))
            AwaitMarker(file);

        var lastStart = jobs[true].Select(job => job.Min(StalledSince)).DefaultIfEmpty().Max();
        foreach (var job in jobs[true].Where(job => job.Max(StalledSince) < lastStart && !knownJobs.Contains(job.Key)))
        {
            foreach (var file in job) folder.Exclude(file, UnloadedCause.Abandoned);
        }
    }

    private void AwaitMarker(ObjectInfo file)
    {
        folder.Exclude(file, UnloadedCause.NoSuccessMarker);
        if (folder.Now - file.LastModified >= UploadWatch.QuietPeriod) folder.Keep(folder.Unloaded[file.Path] with { IsStalled = true });
    }

    private bool WasLoadedWith(SuccessMarker marker, ObjectInfo file) =>
        folder.Table is null || folder.Table.CommittedAt >= marker.Time || folder.Importing.Exists(one => one.File == file);

    private DateTimeOffset StalledSince(ObjectInfo file) =>
        folder.Stored.Find(file) is { IsStalled: true } entry ? entry.Since : DateTimeOffset.MaxValue;
}
