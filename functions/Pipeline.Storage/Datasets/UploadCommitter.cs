using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Adds uploaded Parquet files to a dataset in one commit, whether a client sent them or an import job converted them.</summary>
internal sealed class UploadCommitter(DatasetCatalog catalog, TableCommitter tables)
{
    /// <summary>Commits the files. Calling it again with the same files changes nothing.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="uploaded">The Parquet files, already in the dataset's folder.</param>
    /// <param name="names">The names under which they were uploaded. Earlier uploads of these names are removed.</param>
    /// <param name="replace">Whether all earlier files are removed.</param>
    /// <param name="ct">Cancels the commit.</param>
    /// <returns>The columns and the number of rows of the files.</returns>
    /// <exception cref="IncompatibleColumnsException">The files do not match the dataset, which is unchanged.</exception>
    public async Task<(IReadOnlyList<ColumnSchema> Columns, long Rows)> CommitAsync(
        string dataset, IReadOnlyList<ObjectInfo> uploaded, IEnumerable<string> names, bool replace, CancellationToken ct)
    {
        var (partitionBy, values) = PartitionColumns.Read(dataset, uploaded);
        var files = await catalog.LoadAsync([.. uploaded.Select((file, i) => new SnapshotFile(file, values[i]))], ct);
        var columns = DatasetSchema.Join(dataset, files, partitionBy).ToTable("t", partitionBy).Columns;
        var added = files.Select(file => TableCommitter.Describe(dataset, file.Object, file.Footer, partitionBy.Zip(file.Partition))).ToList();
        var (paths, replaced) = (added.Select(file => file.Path).ToHashSet(), names.ToHashSet());
        await tables.CommitAsync(dataset, table =>
        {
            var live = table?.Files.Values.ToList() ?? [];
            var retained = replace ? [] : live.Where(file => !replaced.Contains(NameOf(file))).ToList();
            if (added.Count > 0 && added.TrueForAll(file => IsCommitted(table, file)))
                return null;
            if (retained.Count > 0 && !table!.Metadata.PartitionColumns.SequenceEqual(partitionBy, StringComparer.OrdinalIgnoreCase))
                throw OtherPartitioning(dataset, table.Metadata.PartitionColumns, replaced.First(), partitionBy);
            return new TableChange("WRITE")
            {
                Added = added,
                // A file that was overwritten in place has the same path in the log.
                Removed = [.. live.Except(retained).Where(file => !paths.Contains(file.Path))],
                Columns = columns,
                PartitionBy = partitionBy,
                IsWhole = retained.Count == 0,
            };
        }, ct, replacesAll: replace);
        return (columns, files.Sum(file => file.Footer.Rows));

        string NameOf(DeltaAdd file) => DatasetUploads.ShownName(DeltaPath.ToObject(dataset, file.Path));
    }

    private static bool IsCommitted(DeltaSnapshot? table, DeltaAdd file) =>
        table?.Files.GetValueOrDefault((file.Path, null)) is { } live && (live.Size, live.ModificationTime) == (file.Size, file.ModificationTime);

    private static IncompatibleColumnsException OtherPartitioning(
        string dataset, IReadOnlyList<string> expected, string file, IReadOnlyList<string> actual) => new(
        $"The files do not match dataset '{dataset}', which is "
        + $"{(expected.Count == 0 ? "not partitioned" : $"partitioned by {string.Join(", ", expected)}")}: '{file}' has "
        + $"{(actual.Count == 0 ? "no partition folders" : $"folders for {string.Join(", ", actual)}")}. "
        + "Upload them with the same folders, or replace the dataset.");
}
