using System.Text;
using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Batch;
using Pipeline.Uploads;

namespace Pipeline.Tests.Storage.Datasets;

/// <summary>The dataset <c>t</c> in a folder, with the writers that change it: uploads, jobs and compactions.</summary>
internal sealed class GrowingDataset : IDisposable
{
    private int _ids;

    /// <param name="isRemote">Whether tasks must fetch files, as from an account.</param>
    public GrowingDataset(bool isRemote = false) =>
        Bed = new BatchBed(over: store => Store = isRemote ? StorageClient.Remote(store) : new StorageClient(store));

    /// <summary>The size of files for compactions and OPTIMIZE.</summary>
    public long TargetBytes
    {
        get => Bed.Get<BatchPublisher>().CompactionOptions.TargetBytes;
        init => Bed.Get<BatchPublisher>().CompactionOptions = new CompactionOptions { TargetBytes = value };
    }

    public BatchBed Bed { get; }

    public StorageClient Store { get; private set; } = null!;

    public DatasetWriter Writer => Bed.Get<DatasetWriter>();

    /// <summary>The Parquet files in the dataset's folder that its log does not know.</summary>
    public async Task<List<string>> LeftoversAsync()
    {
        var table = await TableAsync();
        return await Store.Inner.ListAsync(DatasetFolders.Container, "t/", default)
            .Where(file => file.Path.EndsWith(".parquet", StringComparison.Ordinal) && !DeltaPath.IsOfLog(file.Path))
            .Where(file => !UnloggedFiles.IsKnown(table, DeltaFiles.Describe("t", file))).Select(file => file.Path).ToListAsync();
    }

    public string NextId() => $"{Interlocked.Increment(ref _ids):x12}";

    public async Task<DeltaSnapshot> TableAsync() => (await new DatasetListing(Store.Inner).Log.FindAsync("t", default))!;

    /// <summary>Uploads as the command line does. The content of a Parquet file is given as a query.</summary>
    public Task UploadAsync(string path, string content, bool replace = false) => UploadAsync([(path, content)], replace);

    public async Task UploadAsync((string Path, string Content)[] files, bool replace = false)
    {
        var id = NextId();
        foreach (var (path, content) in files)
            await PutAsync(path, content, id, replace);
        await Writer.CompleteAsync("t", id, replace, default);
    }

    /// <summary>Sends one file; without an id, as a client that never completes its uploads.</summary>
    public Task PutAsync(string path, string content, string? upload = null, bool replace = false) => Writer.WriteAsync(
        "t", path, new MemoryStream(Bytes(path, content)), new UploadOptions(TextOptions.None) { Id = upload, Replaces = replace },
        default);

    /// <summary>Commits the Parquet files that were copied into the folder, and returns the files that stay out.</summary>
    public async Task<List<UnloadedFile>> LoadCopiesAsync()
    {
        var folder = await new ArrivalLoader(Writer.Catalog, Writer.Tables, new ImportReceipts(Store)).CommitAsync("t", default);
        return [.. folder!.Unloaded.Values.Select(entry => entry.ToView())];
    }

    public Task DeleteFileAsync(string path) =>
        new DatasetRemover(Store, Bed.Get<DatasetListing>(), Bed.Get<TableCommitter>()).RemoveFileAsync("t", path, default);

    public async Task CompactAsync()
    {
        var (compactor, id) = (Bed.Get<DatasetCompactor>(), NextId());
        var options = new CompactionOptions { MinFiles = 2, TargetBytes = TargetBytes };
        var plan = await compactor.PlanAsync("t", id, options, SortScope.Unsorted, default);
        for (var i = 0; i < plan.Runs.Count; i++)
            await compactor.WriteRunAsync("t", id, i, default);
        for (var i = 0; i < plan.Files.Count; i++)
            await compactor.WriteAsync("t", id, i, default);
        await compactor.SwitchAsync("t", id, default);
        await compactor.FinishAsync("t", id, default);
    }

    /// <summary>Plans a job that reads and writes the dataset.</summary>
    public async Task<JobRun> BeginJobAsync(string query, string mode)
    {
        var id = NextId();
        var partitionBy = mode == "replace-partitions" ? """, "partitionBy": ["p"]""" : "";
        var spec = $$"""
            { "kind": "batch", "name": "job", "tables": { "t": "t" }, "query": "{{query}}",
              "output": { "dataset": "t", "mode": "{{mode}}"{{partitionBy}} } }
            """;
        return (await Bed.RunStagesAsync(spec, $"job-{id}", id)).Run;
    }

    /// <summary>Runs a job to its end.</summary>
    /// <returns>Its error; null if it has committed.</returns>
    public async Task<string?> EndJobAsync(JobRun run) =>
        (await Bed.Get<BatchActivities>().RunFinalTask(run, default)).Report.Error?.Message;

    /// <summary>The values of an expression, sorted and separated by spaces, as a new reader sees them.</summary>
    public async Task<string> ReadAsync(string sql) =>
        string.Join(
            ' ', (await DatasetFetcher.ReadAsync(Store.Inner, "t", $"coalesce(({sql})::VARCHAR, '-')")).Order(StringComparer.Ordinal));

    /// <summary>Asserts that every file has the types that the log declares.</summary>
    public async Task AssertConformsAsync()
    {
        var table = await TableAsync();
        var declared = FileSchema.Stored(table.Columns).ToDictionary(c => c.Name, c => Bed.Duck.Value($"SELECT typeof(NULL::{c.Type})"));
        Assert.All(table.Files.Values, file => Assert.All(
            Bed.Duck.Rows(
                $"DESCRIBE FROM read_parquet('{Bed.Folder["datasets", DeltaPath.ToObject("t", file.Path)]}', hive_partitioning = false)"),
            column => Assert.Equal(declared[(string)column[0]!], column[1])));
    }

    public void Dispose() => Bed.Dispose();

    private byte[] Bytes(string path, string content)
    {
        if (!path.EndsWith(".parquet", StringComparison.Ordinal))
            return Encoding.UTF8.GetBytes(content);
        var file = Bed.Folder[$"{NextId()}.parquet"];
        Bed.Duck.Write(content, file);
        return File.ReadAllBytes(file);
    }
}
