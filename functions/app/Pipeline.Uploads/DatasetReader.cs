using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Shows what is in a dataset: its files, and its first rows without fetching more than these need.</summary>
public sealed class DatasetReader(DatasetCatalog catalog, ParquetFetcher fetcher)
{
    // A request on Azure ends after 230 seconds.
    private const long MaxExportBytes = 1L << 30;

    /// <summary>The first files of a dataset, in the order of their paths.</summary>
    /// <inheritdoc cref="DatasetCatalog.OpenAsync" path="/exception"/>
    public async Task<IReadOnlyList<DatasetFileView>> FilesAsync(string name, int top, CancellationToken cancellationToken)
    {
        var snapshot = await catalog.FindAsync(name, cancellationToken);
        var first = snapshot.Files.Take(top).ToList();
        var dataset = new Dataset(name, snapshot.Columns, snapshot.PartitionColumns, await catalog.LoadAsync(first, cancellationToken));
        var views = new List<DatasetFileView>();
        foreach (var (file, entry) in dataset.Files.Zip(first.Select(file => file.Entry)))
        {
            var path = DatasetUploads.ShownName(file.Object.Path)[(name.Length + 1)..];
            views.Add(new DatasetFileView(
                path, Partition(dataset, file), file.Rows, file.Object.Length, file.Footer.RowGroups.Count, file.Object.LastModified)
            {
                Sources = entry?.Tags is null || UploadOrigin.StreamOf(entry) is not null ? null
                    : await SourcesAsync(name, entry, cancellationToken),
            });
        }
        return views;
    }

    private async Task<IReadOnlyList<DatasetFileSource>?> SourcesAsync(string dataset, DeltaAdd file, CancellationToken cancellationToken)
    {
        var sources = (await UploadOrigin.PartsAsync(catalog.Store, dataset, file, cancellationToken)).Where(part => part.Name is not null)
            .Select(part => new DatasetFileSource(part.Name!, part.Bytes, DateTimeOffset.FromUnixTimeMilliseconds(part.ModificationTime)))
            .ToList();
        return sources.Count == 0 ? null : sources;
    }

    /// <summary>The first rows of a dataset.</summary>
    /// <inheritdoc cref="DatasetCatalog.OpenAsync" path="/exception"/>
    public async Task<JobResult> RowsAsync(string name, int top, CancellationToken cancellationToken)
    {
        var dataset = await catalog.OpenAsync(name, cancellationToken);
        var table = dataset.Table("dataset");
        var columns = table.Columns;
        using var folder = TaskFolder.Create();
        using var session = DuckDbSession.Rent();
        session.AddTable(table, await FetchAsync(dataset, top, folder, cancellationToken));
        session.Confine();
        var rows = await session.ReadRowsAsync($"SELECT {ResultValues.ForJson(columns)} FROM dataset", columns, top, cancellationToken);
        return new JobResult(
            [.. columns.Select(c => new ResultColumn(c.Name, c.Type))], [.. rows.Rows.Select(Parse)], dataset.Files.Sum(f => f.Rows),
            [.. dataset.Files.Take(100).Select(f => $"{DatasetFolders.Container}/{f.Object.Path}")]);
    }

    /// <summary>The rows of a dataset's latest version as a file.</summary>
    /// <exception cref="ConflictException">It is too large for one request, or for the format.</exception>
    internal async Task<Stream> ExportAsync(string name, ResultFormat format, bool forExcel, long? top, CancellationToken ct)
    {
        var dataset = await catalog.OpenAsync(name, ct);
        var share = Math.Min(1, (double)(top ?? long.MaxValue) / Math.Max(1, dataset.Files.Sum(file => file.Rows)));
        if (dataset.Files.Sum(file => file.Object.Length) * share > MaxExportBytes)
        {
            throw new ConflictException($"Dataset '{name}' has more than {ByteSize.Format(MaxExportBytes)} of Parquet, which is too much "
                + "for one request. Add &top=ROWS, query a part of it, or export it with COPY TO.");
        }

        var columns = dataset.Table("dataset").Columns;
        var files = dataset.Files.Select(file =>
            new ExportedFile(file.Slice(columns), file.Footer, local => local.ToFile(dataset.PartitionColumns, file.Partition)));
        return await new ResultExport(fetcher, files, (folder, fetched) => OpenResult.Open(folder, dataset, fetched))
            .OpenAsync(format, forExcel, top, ct);
    }

    // As many files and row groups as hold the rows, and one file at least, by which the columns are known.
    private async Task<List<ParquetFile>> FetchAsync(Dataset dataset, long top, TaskFolder folder, CancellationToken cancellationToken)
    {
        var files = new List<ParquetFile>();
        var columns = dataset.Table("dataset").Columns;
        long rows = 0;
        foreach (var file in dataset.Files.TakeWhile((_, i) => i == 0 || rows < top))
        {
            // Where rows are deleted, nobody knows in which row groups.
            var groups = file.Deletes is null ? file.Footer.RowGroups.TakeWhile(group => group.FirstRow < top - rows).Count() : file.Footer.RowGroups.Count;
            var slice = file.Slice(columns, groups);
            var local = await fetcher.FetchAsync(slice, folder, cancellationToken);
            files.Add(local.ToFile(dataset.PartitionColumns, file.Partition));
            rows += file.Footer.RowGroups.Take(groups).Sum(group => group.Rows) - (file.Deletes?.Cardinality ?? 0);
        }
        return files;
    }

    private static Dictionary<string, string?> Partition(Dataset dataset, DatasetFile file) =>
        dataset.PartitionColumns.Zip(file.Partition).ToDictionary(p => p.First, p => p.Second, StringComparer.OrdinalIgnoreCase);

    private static JsonElement Parse(string json)
    {
        using var document = JsonDocument.Parse(json);
        return document.RootElement.Clone();
    }
}
