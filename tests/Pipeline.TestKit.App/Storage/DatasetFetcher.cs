using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

/// <summary>Reads rows of a dataset as the tasks of jobs do.</summary>
internal sealed class DatasetFetcher(IObjectStore store, FooterReader footers) : IDisposable
{
    private readonly ParquetFetcher _fetcher = new(store, footers);
    private readonly TaskFolder _folder = TaskFolder.Create();

    public DatasetFetcher(string root, FooterReader footers) : this(new DirectoryObjectStore(root), footers)
    {
    }

    /// <summary>The values of an expression over a dataset as somebody sees it who has just come, as texts; none where there is no such dataset.</summary>
    public static async Task<List<string>> ReadAsync(IObjectStore store, string dataset, string sql)
    {
        using var footers = new FooterReader(store);
        using var fetcher = new DatasetFetcher(store, footers);
        try
        {
            var opened = await new DatasetCatalog(store, new DatasetListing(store), footers).OpenAsync(dataset, default);
            return [.. (await fetcher.RowsAsync(opened, $"CAST({sql} AS VARCHAR)")).Select(r => (string)r[0]!)];
        }
        catch (DatasetNotFoundException)
        {
            return [];
        }
    }

    /// <summary>The values of an expression over the dataset's columns, one a row, in the order of files and rows.</summary>
    public async Task<List<object?[]>> RowsAsync(Dataset dataset, string sql)
    {
        using var session = DuckDbSession.Rent();
        session.AddTable(dataset.Table("t"), await FetchAsync(dataset));
        return session.Read($"SELECT {sql} FROM t", reader =>
        {
            var rows = new List<object?[]>();
            while (reader.Read())
                rows.Add([.. Enumerable.Range(0, reader.FieldCount).Select(i => reader.IsDBNull(i) ? null : reader.GetValue(i))]);
            return rows;
        });
    }

    /// <summary>A session with the dataset as a table.</summary>
    public async Task<DuckDbSession> OpenAsync(Dataset dataset, string name)
    {
        var files = await FetchAsync(dataset);
        var session = DuckDbSession.Open();
        session.AddTable(dataset.Table(name), files);
        return session;
    }

    public void Dispose() => _folder.Dispose();

    private async Task<List<ParquetFile>> FetchAsync(Dataset dataset)
    {
        var (columns, files) = (dataset.Table("t").Columns, new List<ParquetFile>());
        foreach (var file in dataset.Files)
            files.Add((await _fetcher.FetchAsync(file.Slice(columns), _folder, default)).ToFile(dataset.PartitionColumns, file.Partition));
        return files;
    }
}
