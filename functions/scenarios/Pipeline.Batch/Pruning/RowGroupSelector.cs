using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A file that a read needs, with the numbers of its row groups or its <see cref="FileSlices"/>.</summary>
internal sealed record SelectedFile(SnapshotFile File, IReadOnlyList<int> RowGroups, bool IsSliced = false);

/// <summary>Finds the row groups of a table that a read needs, and opens as few footers as it can for that.</summary>
internal sealed class RowGroupSelector(DatasetCatalog datasets, DatasetSnapshot dataset, TableSchema schema)
{
    // Beyond these, the planner reads a sample of the footers, and tasks read their own.
    private const int MaxFooters = 1_000;
    private const int MaxFootersOfLargeTable = 128;
    private const long LargeTableBytes = 1L << 30;
    private const int SampledFooters = 32;

    private readonly Dictionary<string, ParquetFooter> _footers = new(StringComparer.Ordinal);

    /// <summary>The footers that have been read, by path.</summary>
    public IReadOnlyDictionary<string, ParquetFooter> Footers => _footers;

    /// <summary>Whether its files are Parquet. The rows of other files and of databases are only estimated.</summary>
    public bool HasExactRows => dataset.Files is [var file, ..] && IsParquet(file.Object.ETag);

    public static bool IsParquet(string version) => !RowFileVersion.Is(version) && !IDatabases.IsRange(version);

    public async Task<List<SelectedFile>> SelectAsync(TableRead read, CancellationToken ct)
    {
        var pruner = new RowGroupPruner(schema.Columns, schema.PartitionColumns, read.Filter);
        var files = await pruner.KeepFilesAsync(dataset.Files, ct);
        if (HasExactRows && (read.MaxRows is not null || read.MaxRowGroups is not null))
            return await SelectFirstAsync(pruner, files, read, ct);
        return HasExactRows && AreTooManyToOpen(files) ? await SampleAsync(pruner, files, ct) : await OpenAsync(pruner, files, ct);
    }

    public async Task<IReadOnlyList<DatasetFile>> LoadAsync(IReadOnlyList<SnapshotFile> files, CancellationToken ct)
    {
        var opened = await datasets.LoadAsync(files, ct);
        foreach (var file in opened) _footers[file.Object.Path] = file.Footer;
        return opened;
    }

    private static bool AreTooManyToOpen(List<SnapshotFile> files) =>
        files.Count > (files.Sum(file => file.Object.Length) > LargeTableBytes ? MaxFootersOfLargeTable : MaxFooters)
        && files.TrueForAll(file => file is { Footer: null, Rows: not null });

    private async Task<List<SelectedFile>> OpenAsync(RowGroupPruner pruner, IReadOnlyList<SnapshotFile> files, CancellationToken ct)
    {
        var kept = await pruner.KeepRowGroupsAsync(await LoadAsync(files, ct), ct);
        return [.. files.Zip(kept, (file, groups) => new SelectedFile(file, groups)).Where(file => file.RowGroups.Count > 0)];
    }

    // The others are assumed to have row groups of the same size as the sample's.
    private async Task<List<SelectedFile>> SampleAsync(RowGroupPruner pruner, List<SnapshotFile> files, CancellationToken ct)
    {
        List<SnapshotFile> sample =
            [.. Enumerable.Range(0, SampledFooters).Select(i => files[(int)((long)i * files.Count / SampledFooters)])];
        var opened = (await OpenAsync(pruner, sample, ct)).ToDictionary(selected => selected.File.Object.Path);
        var paths = sample.Select(file => file.Object.Path).ToHashSet();
        var groupBytes = (double)sample.Sum(file => file.Object.Length) / Math.Max(1, paths.Sum(path => _footers[path].RowGroups.Count));
        var selected = new List<SelectedFile>();
        foreach (var file in files)
        {
            if (opened.TryGetValue(file.Object.Path, out var known)) selected.Add(known);
            if (paths.Contains(file.Object.Path)) continue;
            var slices = (int)Math.Clamp(Math.Round(file.Object.Length / groupBytes), 1, Math.Max(1, file.Rows!.Value));
            selected.Add(new SelectedFile(file, FileSlices.All(slices), IsSliced: true));
        }

        return selected;
    }

    // Opens one file, then two more, then four, until they have enough.
    private async Task<List<SelectedFile>> SelectFirstAsync(
        RowGroupPruner pruner, List<SnapshotFile> files, TableRead read, CancellationToken ct)
    {
        var (missingRows, missingGroups) = (read.MaxRows ?? long.MaxValue, read.MaxRowGroups ?? int.MaxValue);
        var selected = new List<SelectedFile>();
        for (var opened = 0; opened < files.Count && missingRows > 0 && missingGroups > 0; opened += opened + 1)
        {
            foreach (var (file, groups, _) in await OpenAsync(pruner, [.. files.Skip(opened).Take(opened + 1)], ct))
            {
                if (missingRows <= 0 || missingGroups == 0) break;
                if (read.MaxRows is not null) missingRows += file.Deletes?.Cardinality ?? 0;
                var taken = new List<int>();
                foreach (var group in groups.TakeWhile(_ => missingRows > 0 && missingGroups > 0))
                {
                    taken.Add(group);
                    (missingRows, missingGroups) = (missingRows - _footers[file.Object.Path].RowGroups[group].Rows, missingGroups - 1);
                }

                selected.Add(new SelectedFile(file, taken));
            }
        }

        return selected;
    }
}
