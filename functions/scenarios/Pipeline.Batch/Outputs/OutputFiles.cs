using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Puts files into the folder of a job's output dataset. They count once a commit names them.</summary>
public sealed class OutputFiles(IObjectStore store, FooterReader footers)
{
    private const int ParallelWrites = 8;

    /// <summary>Writes files, and says of each what the commit needs to know.</summary>
    /// <param name="output">The dataset.</param>
    /// <param name="files">Their paths in the container of datasets, where their bytes come from (null: they are there already), and the values of the partition columns.</param>
    /// <param name="cancellationToken">Gives up.</param>
    internal async Task<IReadOnlyList<DeltaAdd>> AddAsync(
        BatchOutputSpec output, IReadOnlyList<(string Path, Func<Stream>? Open, Dictionary<string, string?> Partition)> files, CancellationToken cancellationToken)
    {
        var added = new DeltaAdd[files.Count];
        await Parallel.ForAsync(0, files.Count, new ParallelOptions { MaxDegreeOfParallelism = ParallelWrites, CancellationToken = cancellationToken }, async (i, token) =>
        {
            var (path, open, partition) = files[i];
            ObjectInfo? file;
            if (open is null)
            {
                file = await store.FindAsync(DatasetFolders.Container, path, token);
            }
            else
            {
                await using var content = open();
                file = await store.CommitAsync(DatasetFolders.Container, path, content, token);
            }

            if (file is null) throw new StorageException($"{DatasetFolders.Container}/{path} no longer exists, though a task wrote it. Submit the job again.");
            added[i] =
                DeltaFiles.Describe(output.Dataset, file, await footers.ReadAsync(file, token), partition.Select(p => (p.Key, p.Value)));
        });
        return added;
    }

    /// <summary>Writes rows into local files, one or more for each value of the columns that the dataset is partitioned by.</summary>
    /// <exception cref="SpecException">A value is too long for the name of a folder.</exception>
    internal static async Task<IReadOnlyList<WrittenFile>> WritePartitionsAsync(
        DuckDbSession session, string sql, IReadOnlyList<ColumnSchema> stored, string folder, string compression, IReadOnlyList<string> partitionBy, CancellationToken cancellationToken)
    {
        try
        {
            return await session.WriteAsync(sql, stored, folder, compression, partitionBy, cancellationToken);
        }
        catch (SqlExecutionException e) when (e.DuckDbType == PartitionKeys.ValueTooLong)
        {
            throw new SpecException("/output/partitionBy", e.Message);
        }
    }
}
