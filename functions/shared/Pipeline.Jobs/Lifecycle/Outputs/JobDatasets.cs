using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>A dataset that a job writes.</summary>
/// <param name="Name">The dataset.</param>
/// <param name="Mode">What happens if it has rows.</param>
/// <param name="Section">The object of the spec that has the fields <c>dataset</c> and <c>mode</c>.</param>
internal sealed record DatasetTarget(string Name, string Mode, string Section)
{
    public const string Fail = "fail";
    public const string Append = "append";
    public const string Replace = "replace";
}

/// <summary>A Parquet file in the container of jobs, and the partition folders that it gets in a dataset.</summary>
internal sealed record StagedRows(string Path, string Partition = "");

/// <summary>Makes rows of a dataset of the Parquet files that a job has staged, by the rules of an upload.</summary>
internal sealed class JobDatasets(IObjectStore store, DatasetCatalog catalog, TableCommitter tables)
{
    /// <exception cref="SpecException">The dataset has data that the job may not touch.</exception>
    public async Task CheckAsync(DatasetTarget target, CancellationToken ct)
    {
        DatasetCatalog.ExpectedMissing.Value = [target.Name];
        if (target.Mode == DatasetTarget.Fail && await catalog.ExistsAsync(target.Name, ct)
            && (await catalog.FindAsync(target.Name, ct)).Files.Count > 0)
            throw Occupied(target);
    }

    /// <summary>Adds all files in one commit. Done twice, it changes nothing.</summary>
    /// <returns>The number of rows.</returns>
    public async Task<long> CommitAsync(
        JobRun run, DatasetTarget target, IReadOnlyList<StagedRows> files, IReadOnlyList<DataSource> sources, CancellationToken ct)
    {
        var (dataset, prefix) = (target.Name, $"{run.JobId}~{run.Run}-");
        var copies = await Concurrent.SelectAsync([.. files.Index()], file => CopyAsync(file.Item, file.Index), ct);
        var committer = new UploadCommitter(store, catalog, tables) { Sources = sources, IsNeeded = IsNeeded };
        try
        {
            var (_, summary, _) = await committer.CommitAsync(dataset, copies, replace: target.Mode != DatasetTarget.Append, ct);
            return summary.RowsAdded;
        }
        catch (Exception e) when (e is SpecException or StorageException { IsTransient: false })
        {
            if (!Knows(await tables.FindLogAsync(dataset, ct)))
                await store.DeleteAllAsync(
                    store.ListAsync(DatasetFolders.Container, $"{dataset}/", ct).Where(file => IsOwn(file.Path)), ct);
            throw;
        }

        async Task<ObjectInfo> CopyAsync(StagedRows file, int number)
        {
            var path =
                string.Create(CultureInfo.InvariantCulture, $"{dataset}/{file.Partition}{prefix}{number:D6}{DatasetFolders.Extension}");
            await using var content = await store.OpenReadAsync(JobFiles.Container, file.Path, ct);
            return await store.CommitAsync(DatasetFolders.Container, path, content, ct);
        }

        bool IsNeeded(DeltaSnapshot? table)
        {
            if (Knows(table)) return false;
            if (target.Mode == DatasetTarget.Fail && table is { Files.Count: > 0 }) throw Occupied(target);
            return true;
        }

        bool IsOwn(string path) => path.AsSpan(path.LastIndexOf('/') + 1).StartsWith(prefix, StringComparison.Ordinal);

        bool Knows(DeltaSnapshot? table) => table is not null && table.Files.Keys.Concat(table.Removed.Keys).Any(key => IsOwn(key.Path));
    }

    /// <summary>The error for a dataset that has rows although the mode is <c>fail</c>.</summary>
    public static SpecException Occupied(DatasetTarget target) => new($"/{target.Section}/dataset",
        $"The dataset '{target.Name}' already has data. Choose another name, or set {target.Section}.mode to 'append' or 'replace'.");
}
