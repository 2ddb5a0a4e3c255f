using System.Collections.Concurrent;
using System.Security.Cryptography;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Uploads;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>Brings one dataset up to date with local files. Files are compared by content with the receipt of their last upload.</summary>
/// <param name="context">The command.</param>
/// <param name="client">The app.</param>
/// <param name="name">The dataset.</param>
/// <param name="local">The files.</param>
/// <param name="text">How text files are parsed.</param>
internal sealed class DatasetSync(CliContext context, PipelineClient client, string name, LocalDataset local, TextOptions text)
{
    // Changes when files are read differently, so that a query does not use the copy that an earlier version has made.
    private const string ReaderVersion = "readers=1.3";

    private static readonly UploadTerms s_ofCopy = new() { IsCopy = true, OverwritesRows = true };

    // The receipts have shown which rows came from the folder.
    private static readonly UploadTerms s_ofFolder = new() { OverwritesRows = true, HasExactPaths = true };

    private readonly UploadReceipts _receipts = new(context);
    private readonly string _options = Fingerprint.Of(text.ToQuery().Append(ReaderVersion));
    private readonly ConcurrentDictionary<string, string> _checksums = new();

    // Its log says which files count, so all of it is sent, and the app rejects a different history.
    private bool IsDeltaTable => local.Files.Any(file => file.IsLog);

    /// <summary>
    /// Gives the dataset that a query made of files exactly their rows. New files are added; after any other change, all are replaced,
    /// so that their types are inferred again.
    /// </summary>
    /// <param name="listed">The dataset; null if the app has none.</param>
    public async Task SyncCopyAsync(DatasetView? listed)
    {
        await HashAsync();
        if (listed is { Closed: true, Fault: null } && _receipts.Find(name, "") is { } receipt && receipt.Options == _options
            && IsIntact(receipt, await StoredAsync(), exactly: true))
        {
            var changed = ChangedSince(receipt);
            var onlyAdds = local.Files.Count - changed.Count == receipt.Files.Count;
            if (onlyAdds && changed.Count == 0) return;
            if (onlyAdds && !IsDeltaTable)
            {
                var earlier = local.IsGlob ? await ColumnsAsync() : null;
                var uploader = new DatasetUploader(client, text) { EarlierColumns = earlier, Terms = s_ofCopy };
                await uploader.UploadAsync(local with { Files = changed }, name, context);
                await SaveAsync("", version: null);
                return;
            }
        }

        if (listed is null) await client.ReserveCopyAsync(name, context.Interrupted);
        await UploadAllAsync("", replace: listed is not null || local.IsGlob);
    }

    /// <summary>Uploads a <c>data</c> folder, as far as that replaces no more than the command may.</summary>
    /// <param name="listed">The dataset; null if the app has none.</param>
    /// <param name="updates">What the command may replace.</param>
    public async Task SyncFolderAsync(DatasetView? listed, DataUpdates updates)
    {
        var source = Path.GetFullPath(local.Source, context.Environment.WorkingFolder);
        if (listed is null || updates == DataUpdates.All)
        {
            local.Account.Show(context, local.Source);
            await HashAsync();
            await UploadAllAsync(source, replace: listed is not null);
            return;
        }

        // A stream's dataset is not closed either, and has many files.
        var mayBeCutShort = !listed.Closed && listed.Files <= local.Files.Count && listed.Bytes < local.Bytes;
        if (listed.Fault is not null || !(listed.Closed || mayBeCutShort)) return;
        var stored = await StoredAsync();
        if (listed.Closed && _receipts.Find(name, source) is { } receipt && IsIntact(receipt, stored, exactly: false))
        {
            await UpdateAsync(source, receipt, stored, updates);
        }
        else if (mayBeCutShort && IsPartOfFolder(stored))
        {
            if (updates == DataUpdates.None)
            {
                throw new CliException(CliFault.InvalidInput(
                    $"The upload of dataset '{name}' from {local.Source} is incomplete.", $"Finish it: upload {local.Source} {name}"));
            }
            local.Account.Show(context, local.Source);
            await HashAsync();
            await UploadAllAsync(source, replace: false);
        }
        else if (text != TextOptions.None || LooksNewer(stored))
        {
            NoteUnchanged($"it is not known to come from {local.Source}");
        }
    }

    private async Task UpdateAsync(string source, UploadReceipt receipt, Dictionary<string, DatasetFileSource> stored, DataUpdates updates)
    {
        local.Account.Show(context, local.Source);
        await HashAsync();
        // Options are needed once, for the upload.
        var changed = text != TextOptions.None && receipt.Options != _options ? [.. local.Files] : ChangedSince(receipt);
        // Other engines clean up the log and the files of their tables.
        var hasRemovals = !IsDeltaTable && receipt.Files.Keys.Except(_checksums.Keys).Any();
        if (changed.Count == 0 && !hasRemovals) return;
        if (updates == DataUpdates.None)
        {
            context.Note($"{Shown.Text(local.Source)} has changed, but reading and planning leave dataset '{name}' as it is. "
                + "'run' uploads the changes.");
            return;
        }

        var hasOnlyOwnRows = receipt.Version is { } own && own == (await client.GetDatasetAsync(name, context.Interrupted)).Version;
        var overwritesOthers = changed.Select(KeyOf).Any(key => stored.ContainsKey(key) && !receipt.Files.ContainsKey(key));
        if (overwritesOthers || (hasRemovals && !hasOnlyOwnRows))
        {
            NoteUnchanged($"it has been written to since its upload from {local.Source}");
        }
        else if (hasRemovals)
        {
            await UploadAllAsync(source, replace: true);
        }
        else
        {
            var files = IsDeltaTable ? local : local with { Files = changed };
            var view = await new DatasetUploader(client, text) { Terms = s_ofFolder }.UploadAsync(files, name, context);
            await SaveAsync(source, hasOnlyOwnRows ? view.Version : null);
        }
    }

    private void NoteUnchanged(string reason) => context.Note(Shown.Text(
        $"The app's dataset '{name}' is used as it is: {reason}. To replace it with that folder, use 'run --replace-data'."));

    private async Task UploadAllAsync(string source, bool replace)
    {
        var uploader = new DatasetUploader(client, text) { Terms = source.Length == 0 ? s_ofCopy : s_ofFolder };
        var view = await uploader.UploadAsync(local, name, context, replace && !IsDeltaTable);
        await SaveAsync(source, view.Version);
    }

    private async Task SaveAsync(string source, long? version)
    {
        if (!_receipts.IsAvailable) return;
        var stored = await StoredAsync();
        var files = _checksums.ToDictionary(
            file => file.Key, file => new FileReceipt(file.Value, stored.GetValueOrDefault(file.Key)?.ModifiedAt));
        _receipts.Save(name, source, new UploadReceipt(files, _options, version));
    }

    // Whether the app still has the files as they were uploaded, and optionally no others.
    private bool IsIntact(UploadReceipt receipt, Dictionary<string, DatasetFileSource> stored, bool exactly)
    {
        var listed = receipt.Files.Where(file => file.Value.StoredAt is not null).ToList();
        return listed.Count > 0 && (!exactly || IsDeltaTable || listed.Count == stored.Count)
            && listed.TrueForAll(file => stored.GetValueOrDefault(file.Key)?.ModifiedAt == file.Value.StoredAt);
    }

    private List<LocalDataset.DataFile> ChangedSince(UploadReceipt receipt) =>
        [.. local.Files.Where(file => receipt.Files.GetValueOrDefault(KeyOf(file))?.Sha256 != _checksums[KeyOf(file)])];

    // Files of a Delta table, and those that version 1.0 sent, are visible one by one. A job must not run on a part of them.
    private bool IsPartOfFolder(Dictionary<string, DatasetFileSource> stored) => stored.Count > 0
        && local.Files.Count(file => stored.GetValueOrDefault(KeyOf(file))?.Bytes == file.Length) == stored.Count;

    // Without a receipt, names, sizes and times only decide whether a note is worth showing.
    private bool LooksNewer(Dictionary<string, DatasetFileSource> stored) =>
        local.Files.Any(file => stored.ContainsKey(KeyOf(file))) && local.Files.Where(file => !file.IsLog).Any(file =>
            !stored.TryGetValue(KeyOf(file), out var known)
            || (!TableFile.Is(file.Path) && known.Bytes != file.Length)
            || known.ModifiedAt.AddMilliseconds(1) <= File.GetLastWriteTimeUtc(file.FullPath));

    // Before the upload: a file that changes meanwhile then differs from its receipt.
    private Task HashAsync() => Parallel.ForEachAsync(local.Files, context.Interrupted, async (file, token) =>
    {
        try
        {
            await using var content = PortableFile.OpenRead(file.FullPath, 1 << 20);
            _checksums[KeyOf(file)] = Convert.ToHexStringLower(await SHA256.HashDataAsync(content, token));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot read {file.Path} in {local.Source}: {e.Message}"), e);
        }
    });

    private async Task<List<string>> ColumnsAsync()
    {
        var dataset = await client.GetDatasetAsync(name, context.Interrupted);
        return [.. dataset.Columns!.Select(column => column.Name).Except(dataset.PartitionColumns)];
    }

    // A large text file is stored in several parts.
    private async Task<Dictionary<string, DatasetFileSource>> StoredAsync() =>
        (await client.GetDatasetFilesAsync(name, context.Interrupted))
            .SelectMany(file => file.Sources ?? [new DatasetFileSource(file.Path, file.Bytes, file.ModifiedAt)])
            .GroupBy(file => Fingerprint.Of(file.Path))
            .ToDictionary(parts => parts.Key, parts => parts.MinBy(part => part.ModifiedAt)!);

    private static string KeyOf(LocalDataset.DataFile file) => Fingerprint.Of(file.StoredPath);
}
