using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Plans a file without its footer, as even slices of its rows. The task that gets a slice reads the footer, and takes the row groups
/// whose middle lies in it.
/// </summary>
/// <remarks>Slice n stands in <see cref="BatchFile.RowGroups"/> as ~n. An earlier version rejects that number.</remarks>
internal static class FileSlices
{
    /// <summary>All slices of a file that has so many.</summary>
    public static List<int> All(int count) => [.. Enumerable.Range(0, count).Select(slice => ~slice)];

    /// <summary>The estimated rows and bytes of each of a file's slices.</summary>
    public static (long Rows, long Bytes) SizeOf(BatchFile file) => (file.Rows / file.RowGroups.Count, file.Bytes / file.RowGroups.Count);

    /// <summary>The file with row groups and exact sizes in place of its slices.</summary>
    /// <param name="file">The file.</param>
    /// <param name="footer">Its footer.</param>
    /// <param name="table">Its table, with the columns that are read and the filter.</param>
    /// <param name="ct">Cancels the work.</param>
    public static async Task<BatchFile> ResolveAsync(BatchFile file, ParquetFooter footer, BatchTable table, CancellationToken ct)
    {
        var opened = new DatasetFile(new ObjectInfo(DatasetFolders.Container, file.Path, 0, file.ETag, default), file.Partition, footer)
        {
            Deletes = file.Deletes,
        };
        var matching = (await new RowGroupPruner(table.Columns, table.PartitionColumns, table.Filter).KeepRowGroupsAsync([opened], ct))[0];
        var groups = matching.FindAll(group => file.RowGroups.Contains(~SliceOf(footer.RowGroups[group])));
        var stored = table.Columns.IntersectBy(table.Read, column => column.Name, StringComparer.OrdinalIgnoreCase)
            .Select(column => column.StoredName).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var sizes = groups.ConvertAll(group => OpenTable.Measure(footer, group, stored));
        return file with { Slices = 0, RowGroups = groups, Rows = sizes.Sum(size => size.Rows), Bytes = sizes.Sum(size => size.Bytes) };

        int SliceOf(ParquetRowGroup group) =>
            (int)Math.Min(file.Slices - 1, (group.FirstRow + (group.Rows / 2)) * file.Slices / Math.Max(1, footer.Rows));
    }
}
