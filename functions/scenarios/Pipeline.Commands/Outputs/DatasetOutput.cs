using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Makes rows of a dataset of the files that programs write, by the rules of an upload.</summary>
internal sealed class DatasetOutput(IObjectStore store, DatasetCatalog catalog, TableCommitter tables)
{
    private readonly JobDatasets _datasets = new(store, catalog, tables);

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

    /// <inheritdoc cref="JobDatasets.CheckAsync"/>
    public Task CheckAsync(OutputSpec output, CancellationToken ct) => _datasets.CheckAsync(TargetOf(output), ct);

    /// <inheritdoc cref="JobDatasets.CommitAsync"/>
    public Task<long> CommitAsync(
        JobRun run, OutputSpec output, IReadOnlyList<StagedFile> files, IReadOnlyList<DataSource> sources, CancellationToken ct)
    {
        var staged = files.Select(file => new StagedRows(
            run.Staged() + file.Name,
            string.Concat(file.Path.Split('/')[..^1].Where(HivePartition.IsPartition).Select(name => $"{name}/"))));
        return _datasets.CommitAsync(run, TargetOf(output), [.. staged], sources, ct);
    }

    /// <summary>Marks a dataset as complete, which starts the jobs that subscribe to it.</summary>
    public Task WriteSuccessMarkerAsync(string dataset, CancellationToken ct) => SuccessMarkers.WriteAsync(store, dataset, ct);

    private static DatasetTarget TargetOf(OutputSpec output) => new(output.Dataset!, output.Mode, "output");
}
