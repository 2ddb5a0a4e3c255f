using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What a compaction does with a clustered table.</summary>
internal enum SortScope
{
    None,
    Unsorted,
    All,
}

/// <summary>Names the files of a compaction, in the partition of a file that they are made of.</summary>
internal sealed class CompactionNames(IObjectStore store, DeltaSnapshot table, string id)
{
    private int _next;

    public string File(DeltaAdd beside) => Next(beside, "compacted");

    public string Run(DeltaAdd beside) => Next(beside, "sorting");

    /// <summary>The folder of a file's partition, with its slash.</summary>
    public string FolderOf(DeltaAdd file)
    {
        var values = table.Metadata.PartitionColumns
            .Select(column => KeyValuePair.Create(column, file.PartitionValues.GetValueOrDefault(column)));
        return $"{table.Dataset}/{PartitionFolders.Of(store, table.Dataset, values)}";
    }

    private string Next(DeltaAdd beside, string kind) =>
        $"{FolderOf(beside)}{kind}~{id}-{SqlText.Number(_next++)}{DatasetFolders.Extension}";
}

/// <summary>Chooses the files of a compaction: the small ones, or those of a clustered table that are not sorted yet.</summary>
internal static class CompactionPlanner
{
    /// <summary>The plan; empty if there is nothing to do, or another program created the table.</summary>
    public static async Task<CompactionPlan> PlanAsync(
        DatasetCatalog catalog, DeltaSnapshot? table, string id, CompactionOptions options, SortScope scope, CancellationToken ct)
    {
        if (table?.IsOfPipeline != true) return new CompactionPlan([]);
        if (TotalsTables.FileBytesOf(table) is { } small) options = options with { TargetBytes = Math.Min(small, options.TargetBytes) };
        var names = new CompactionNames(catalog.Store, table, id);
        var groups = table.Files.Values.Where(file => !DatasetFolders.IsOfOldStream(DeltaPath.ToObject(table.Dataset, file.Path)))
            .Where(file => !MustStayInFolder(table, file, names))
            .OrderBy(file => file.ModificationTime).ThenBy(file => file.Path, StringComparer.Ordinal)
            .GroupBy(file => (PartitionOf(file), UploadOrigin.StreamOf(file)));
        if (scope == SortScope.None || Clustering.Of(table).Count == 0)
        {
            return new CompactionPlan([.. groups.SelectMany(files => Pack(files, options)).Take(options.MaxTargets)
                .Select(files => new CompactionPlan.Target(names.File(files[0]), [.. files.Select(file => file.Path)]))]);
        }

        var (planner, sorts, targets) = (new SortPlanner(catalog, table, names, options), new List<SortPlan>(), 0L);
        foreach (var files in groups.TakeWhile(_ => targets < options.MaxTargets))
        {
            var planned = await planner.PlanAsync([.. files], scope == SortScope.All, ct);
            foreach (var sort in planned.TakeWhile(_ => targets < options.MaxTargets))
            {
                sorts.Add(sort);
                targets += sort.Targets.Count;
            }
        }

        return new CompactionPlan([]) { Sorts = sorts };

        string PartitionOf(DeltaAdd file) => string.Join(
            '\0', table.Metadata.PartitionColumns.Select(p => SqlText.LiteralOrNull(file.PartitionValues.GetValueOrDefault(p))));
    }

    // Spark overwrites a folder by deleting it. Rows that were moved to another one would stay, beside their replacements.
    private static bool MustStayInFolder(DeltaSnapshot table, DeltaAdd file, CompactionNames names)
    {
        var path = DeltaPath.ToObject(table.Dataset, file.Path);
        return CommitManifests.IsOfSpark(path) && !DatasetUploads.IsRenamed(path)
            && CommitManifests.FolderOf(path) != names.FolderOf(file);
    }

    private static IEnumerable<List<DeltaAdd>> Pack(IEnumerable<DeltaAdd> files, CompactionOptions options)
    {
        var small = files.Where(file => file.Size < options.TargetBytes / 2).ToList();
        if (small.Count < options.MinFiles) return [];
        return Batches.Of(small, file => file.Size, (bytes, _) => bytes >= options.TargetBytes, options.MaxFiles)
            .Where(pack => pack.Count > 1);
    }
}
