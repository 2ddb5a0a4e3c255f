using System.Security.Cryptography;
using System.Text;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Renames a table. A table is a folder, so its files are copied, one commit creates the new table, and the old one is deleted. The rows
/// keep their origins, and writers their positions. It may run twice.
/// </summary>
internal sealed class TableRename(IObjectStore store, DatasetCatalog datasets, TableCommitter tables)
{
    private const int ParallelCopies = 8;

    // Marks the new table as this run's. Unlike a commit's id, it outlives the log's cleanup.
    private const string AppId = "pipeline.rename/";

    /// <summary>Checks that nothing would be lost.</summary>
    /// <exception cref="StorageException">The table cannot be renamed, or the name is taken.</exception>
    public async Task CheckAsync(DeltaSnapshot table, string name, CancellationToken ct)
    {
        TableRules.EnsureWritable(table, new TableChange("CLONE") { Columns = [], View = ViewState.Of(table) });
        await ViewFiles.EnsureIsNoViewAsync(datasets.Relations, name, ct);
        if (await datasets.ExistsAsync(name, ct)) throw Taken(name);
        await datasets.Names.EnsureIsAvailableAsync(name, ct);
        var logged = table.Files.Keys.Concat(table.Removed.Keys).Select(key => DeltaPath.ToObject(table.Dataset, key.Path)).ToHashSet();
        var others = store.ListAsync(DatasetFolders.Container, $"{table.Dataset}/", ct).Select(file => file.Path).Where(path =>
            !logged.Contains(path) && !DatasetFolders.IsHiddenFile(path)
                && (!DatasetFolders.IsTableFile(path) || DatasetUploads.IsRenamed(path)));
        var obstacle = !TableRules.IsMaintained(table) || table.Files.Values.Any(file => file.DeletionVector is not null)
            ? "another program has written it"
            : await others.FirstOrDefaultAsync(ct) is { } other ? $"'{other}' is not part of the table, and would be lost" : null;
        if (obstacle is not null)
        {
            throw new StorageException($"Cannot rename dataset '{table.Dataset}': {obstacle}. "
                + "Copy its rows with CREATE TABLE … AS instead.");
        }
    }

    /// <summary>Renames a table, and returns the new one.</summary>
    /// <param name="dataset">The table.</param>
    /// <param name="tableId">Its id when the statement was planned.</param>
    /// <param name="name">Its new name.</param>
    /// <param name="run">Identifies the statement.</param>
    /// <param name="onCopied">Gets the new table before the old one is deleted.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="StorageException">Somebody wrote to it meanwhile; it then keeps its name.</exception>
    public async Task<DeltaSnapshot> RenameAsync(
        string dataset, string tableId, string name, string run, Func<DeltaSnapshot, Task> onCopied, CancellationToken ct)
    {
        var copy = await datasets.Log.FindAsync(name, ct);
        if (copy?.Transactions.ContainsKey(AppId + run) != true)
        {
            var table = await datasets.Log.FindAsync(dataset, ct);
            copy = await CopyAsync(table?.Metadata.Id == tableId ? table : throw Changed(dataset), name, run, ct);
        }

        await onCopied(copy);
        var copied = copy.Transactions[AppId + run].Version;
        await tables.DeleteAsync(
            dataset, old => old?.IsDeleted == true || (old?.Metadata.Id == tableId && old.Version == copied), ct,
            CommitTracker.MarkCommitted);
        if ((await datasets.Log.FindAsync(dataset, ct))?.Metadata.Id != tableId) return copy;
        await tables.DeleteAsync(name, mine => mine?.Metadata.Id == copy.Metadata.Id && mine.Version == 0, ct);
        throw Changed(dataset);
    }

    private async Task<DeltaSnapshot> CopyAsync(DeltaSnapshot table, string name, string run, CancellationToken ct)
    {
        await CheckAsync(table, name, ct);
        await datasets.Access.BeforeRenameAsync(table.Dataset, name, ct);
        var files = table.Files.Values.ToArray();
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelCopies, CancellationToken = ct };
        await Parallel.ForAsync(
            0, files.Length, options, async (i, token) => files[i] = await CopyAsync(table, files[i], name, run, token));
        foreach (var setting in (string[])[DatasetPseudonyms.FileName, DatasetRetention.FileName])
        {
            if (await store.FindAsync(DatasetFolders.Container, $"{table.Dataset}/{setting}", ct) is { } file)
                await CopyAsync(file.Path, $"{name}/{setting}", ct);
        }

        var change = new TableChange("CLONE")
        {
            Added = files,
            RenamedFrom = table,
            Columns = [.. table.Columns.Select(column => new ColumnSchema(column.Name, column.SqlType))],
            PartitionBy = table.Metadata.PartitionColumns,
            ClusterBy = Clustering.Of(table),
            IsWhole = true,
            Definition = TableDefinition.Of(table),
            // The new log does not tell what has happened to a view since its last refresh, so the next one is full.
            View = ViewState.Of(table) is { } view ? view with { Version = -1 } : null,
            DeclaresTypes = DeclaredTypes.AreOf(table),
            Transactions = [.. table.Transactions.Values, new DeltaTransaction { AppId = AppId + run, Version = table.Version }],
        };
        return (await tables.CommitAsync(
            name, other => other is null ? change : other.Transactions.ContainsKey(AppId + run) ? null : throw Taken(name), ct))!;
    }

    private async Task<DeltaAdd> CopyAsync(DeltaSnapshot table, DeltaAdd file, string name, string run, CancellationToken ct)
    {
        var source = DeltaPath.ToObject(table.Dataset, file.Path);
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(run + source)));
        var target = DatasetUploads.RewrittenName(name + source[table.Dataset.Length..], hash[..12]);
        if (await store.FindAsync(DatasetFolders.Container, target, ct) is null) await CopyAsync(source, target, ct);
        if (FileOrigin.WriterOf(file) is not null)
            await CopyAsync(FileOrigin.ListOf(table.Dataset, source), FileOrigin.ListOf(name, target), ct);
        return file with { Path = DeltaPath.FromObject(name, target) };
    }

    private async Task CopyAsync(string source, string target, CancellationToken ct)
    {
        await using var content = await store.OpenReadAsync(DatasetFolders.Container, source, ct);
        await store.WriteAsync(DatasetFolders.Container, target, content, WriteCondition.None, ct);
    }

    /// <summary>The error for a new name that is in use.</summary>
    public static StorageException Taken(string name) =>
        new($"The dataset '{name}' already exists. Choose another name, or drop it first.") { Code = ErrorCodes.DuplicateTable };

    private static StorageException Changed(string dataset) =>
        new($"Write conflict: dataset '{dataset}' changed during the rename, so it keeps its name. Stop its writers, and try again.")
        {
            Code = ErrorCodes.WriteConflict,
        };
}
