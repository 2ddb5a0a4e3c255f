using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Finds the row groups of a <see cref="ColocatedTable"/> that a task needs for its split.</summary>
internal sealed class ColocatedReader(BatchInputs inputs, BatchPlan plan, ScanStage scan)
{
    /// <param name="index">The number of the table in its stage.</param>
    /// <param name="split">The task's split.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <returns>The table under its name in the stage, with those files.</returns>
    /// <exception cref="ConditionFailedException">A file was replaced; the message names it.</exception>
    public async Task<BatchTable> FindAsync(int index, BatchTask split, CancellationToken ct)
    {
        var colocated = scan.Block.Colocated![index];
        var own = await ZonesAsync(plan.TableOf(scan.Block.Large), colocated.SplitKey, split.Files, ct);
        var keys = new RangeUnion(own.SelectMany(file => file.Groups).Select(group => group.Range));

        var table = plan.TableOf(colocated.Read);
        var near = scan.Colocated![index].Where(file => keys.Overlaps(new ValueRange(file.Min, file.Max))).Select(file => file.File);
        var stored = plan.StoredColumnsOf(colocated.Read);
        var files = new List<BatchFile>();
        foreach (var (file, footer, groups) in await ZonesAsync(table, colocated.Key, [.. near], ct))
        {
            List<int> kept = [.. groups.Where(group => keys.Overlaps(group.Range)).Select(group => group.Number)];
            var sizes = kept.ConvertAll(group => OpenTable.Measure(footer, group, stored));
            if (kept.Count > 0) files.Add(file with { RowGroups = kept, Rows = sizes.Sum(s => s.Rows), Bytes = sizes.Sum(s => s.Bytes) });
        }

        return table with { Name = colocated.Name, Files = files };
    }

    private async Task<FileZones[]> ZonesAsync(BatchTable table, string key, IReadOnlyList<BatchFile> files, CancellationToken ct)
    {
        var column = new KeyColumn(table.Columns, table.PartitionColumns, key);
        return await Concurrent.SelectAsync(await inputs.ResolveAsync(table, files, ct), async file =>
        {
            var footer = await inputs.ReadFooterAsync(file, ct);
            var groups = file.RowGroups.Select(group => (Number: group, Range: column.RangeOf(file, footer, group)));
            return new FileZones(file, footer, [.. groups.Where(group => group.Range is not null).Select(g => (g.Number, g.Range!.Value))]);
        }, ct);
    }

    private sealed record FileZones(BatchFile File, ParquetFooter Footer, List<(int Number, ValueRange Range)> Groups);
}
