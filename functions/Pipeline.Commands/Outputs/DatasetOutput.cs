using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Makes rows of a dataset of the files that programs write, by the rules of an upload.</summary>
internal sealed class DatasetOutput(IObjectStore store, DatasetCatalog catalog, TableCommitter tables)
{
    /// <summary>Converts a table file, or checks a Parquet file.</summary>
    /// <returns>A Parquet file; null if it has no columns, like that of an empty data frame.</returns>
    public static async Task<(string File, ParquetFooter Footer)?> ToParquetAsync(
        string file, string path, KnownColumns known, TaskFolder scratch, CancellationToken ct)
    {
        if (TableFile.Is(path))
            file = (await TableFile.ConvertAsync(file, path, TextOptions.None, scratch, ct, known)).Parquet;
        else if (!path.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase))
            throw new InvalidDataException($"The output '{path}' is no table file ({TableFile.Formats}). Narrow output.files.");
        try
        {
            return (file, await NewParquet.CheckAsync(file, path, ct));
        }
        catch (CorruptParquetException e) when (e.InnerException?.Message == ParquetSchema.NoColumns)
        {
            return null;
        }
    }

    /// <summary>The types with which text files are read.</summary>
    public Task<KnownColumns> ColumnsAsync(OutputSpec output, CancellationToken ct) =>
        DatasetTypes.ColumnsOfAsync(catalog, tables, output.Dataset!, replaces: output.Mode != OutputSpec.Append, ct);

    /// <exception cref="SpecException">The dataset has data that the job may not touch.</exception>
    public async Task CheckAsync(OutputSpec output, CancellationToken ct)
    {
        DatasetCatalog.ExpectedMissing.Value = [output.Dataset!];
        if (output.Mode == OutputSpec.Fail && await catalog.ExistsAsync(output.Dataset!, ct)
            && (await catalog.FindAsync(output.Dataset!, ct)).Files.Count > 0)
            throw Occupied(output);
    }

    /// <summary>Adds all files in one commit. Done twice, it changes nothing.</summary>
    /// <returns>The number of rows.</returns>
    public async Task<long> CommitAsync(
        JobRun run, OutputSpec output, IReadOnlyList<StagedFile> files, IReadOnlyList<DataSource> sources, CancellationToken ct)
    {
        var (dataset, prefix, copies) = (output.Dataset!, $"{run.JobId}~{run.Run}-", new ObjectInfo[files.Count]);
        await Parallel.ForAsync(0, files.Count, CommandFiles.Concurrently(ct), async (i, token) =>
        {
            var partition = string.Concat(files[i].Path.Split('/')[..^1].Where(HivePartition.IsPartition).Select(folder => $"{folder}/"));
            var target = $"{dataset}/{partition}{prefix}{CommandFiles.Number(i)}{DatasetFolders.Extension}";
            copies[i] =
                await store.CopyAsync((JobFiles.Container, run.Staged() + files[i].Name), (DatasetFolders.Container, target), token);
        });
        var committer = new UploadCommitter(store, catalog, tables)
        {
            Sources = sources,
            IsNeeded = table => !Knows(table)
                && (output.Mode != OutputSpec.Fail || table is not { Files.Count: > 0 } ? true : throw Occupied(output)),
        };
        try
        {
            var (_, summary, _) = await committer.CommitAsync(dataset, copies, replace: output.Mode != OutputSpec.Append, ct);
            return summary.RowsAdded;
        }
        catch (Exception e) when (e is SpecException or StorageException { MayHeal: false })
        {
            if (!Knows(await tables.FindLogAsync(dataset, ct)))
                await store.DeleteAllAsync(DatasetFolders.Container, $"{dataset}/", IsOwn, ct);
            throw;
        }

        bool IsOwn(string path) => path.AsSpan(path.LastIndexOf('/') + 1).StartsWith(prefix, StringComparison.Ordinal);

        bool Knows(DeltaSnapshot? table) => table is not null && table.Files.Keys.Concat(table.Removed.Keys).Any(key => IsOwn(key.Path));
    }

    /// <summary>Marks a dataset as complete, which starts the jobs that subscribe to it.</summary>
    public Task WriteSuccessMarkerAsync(string dataset, CancellationToken ct) => SuccessMarkers.WriteAsync(store, dataset, ct);

    private static SpecException Occupied(OutputSpec output) => new("/output/dataset",
        $"The dataset '{output.Dataset}' already has data. Choose another name, or set output.mode to 'append' or 'replace'.");
}
