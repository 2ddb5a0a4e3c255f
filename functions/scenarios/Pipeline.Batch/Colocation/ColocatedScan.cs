using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Plans a scan with <see cref="ColocatedTable"/>s: lists their files, and cuts its splits to leave room for them.</summary>
internal sealed class ColocatedScan(IReadOnlyList<OpenTable> tables, BatchOptions options, ScanStage scan)
{
    private const double MaxGrowth = 1.25;

    // The most that a task reads rather than repeat the reads of another.
    private const int MaxTaskSizes = 3;

    private readonly List<(ColocatedTable Table, KeyZones Zones, long Bytes)> _others = [];

    private OpenTable Split => Table(scan.Block.Large);

    public async Task<ScanStage> PlanAsync(CancellationToken ct)
    {
        foreach (var other in scan.Block.Colocated!)
        {
            var files = await Table(other.Read).PruneAsync(other.Read, ct);
            _others.Add((other, KeyZones.Of(Table(other.Read), other.Key, files), files.Sum(file => file.Bytes)));
        }

        return scan with { Tasks = [.. scan.Tasks.SelectMany(Fit)], Colocated = [.. _others.Select(other => other.Zones.Files)] };
    }

    private IEnumerable<BatchTask> Fit(BatchTask split)
    {
        Nesting.EnsureStack();
        var bytes = BytesWithOthers(split);
        var parts = (long)Math.Ceiling(bytes / (options.TaskSize ?? TaskPacking.LargestShare));
        var smaller = parts < 2 ? [] : TaskPacking.PackEvenly(split.Files, Split.SizeOf(scan.Block.Large.Columns), parts);
        if (smaller.Count < 2) return [split];

        // Where rows are in no order within their files, each part would read the same files of the other tables again.
        var isWasteful = smaller.Sum(BytesWithOthers) > MaxGrowth * bytes;
        return isWasteful && parts <= MaxTaskSizes ? [split] : smaller.SelectMany(Fit);
    }

    private double BytesWithOthers(BatchTask split) => split.Bytes
        + _others.Sum(other => other.Bytes * other.Zones.ShareIn(KeyZones.Of(Split, other.Table.SplitKey, split.Files).Ranges));

    private OpenTable Table(TableRead read) => tables.First(table => SqlNames.Same(table.Schema.Name, read.Table));
}
