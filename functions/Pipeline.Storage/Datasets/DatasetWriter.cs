using System.Runtime.InteropServices;

namespace Pipeline.Storage;

/// <summary>
/// Takes uploads into datasets. Nothing that is not Parquet gets in as data, and nothing replaces a good file but a good file. Files of a plain folder
/// count at once; those of a dataset with a log when their upload is closed, all in one commit.
/// </summary>
/// <remarks>Files that programs read by name (<c>.fasta</c>, <c>.mtx</c>, <c>.wav</c>) may lie beside: they are no data of the dataset, but what
/// has a registered format is looked at likewise.</remarks>
public sealed class DatasetWriter(
    IObjectStore store, DatasetListing listing, DatasetCatalog catalog, TableCommitter tables,
    [Optional] IEnumerable<INamedFileFormat>? formats, DatasetPseudonyms pseudonyms)
{
    // Programs compiled against version 1.0 pass null.
    private readonly DatasetPseudonyms _pseudonyms = pseudonyms ?? DatasetPseudonyms.FromEnvironment(store);

    /// <summary>The constructor of version 1.0. It pseudonymises with the key settings of the environment.</summary>
    [Obsolete("Pass the app's DatasetPseudonyms.")]
    public DatasetWriter(
        IObjectStore store, DatasetListing listing, DatasetCatalog catalog, TableCommitter tables,
        IEnumerable<INamedFileFormat>? formats = null)
        : this(store, listing, catalog, tables, formats, DatasetPseudonyms.FromEnvironment(store))
    {
    }

    /// <summary>Writes a file of a dataset, whole or not at all.</summary>
    /// <param name="dataset">The dataset, which need not exist yet.</param>
    /// <param name="path">The file's path in the dataset, with its partition folders: <c>month=2001-01/part-0.parquet</c>.</param>
    /// <param name="content">The file, from the stream's current position to its end.</param>
    /// <param name="ct">Abandons the upload.</param>
    /// <param name="waits">Whether the file is to count only when the upload is closed, though the dataset has no log yet.</param>
    /// <param name="text">What a text file does not say by itself.</param>
    /// <param name="onHint">Hears what should be looked at, as it may not be meant so.</param>
    /// <exception cref="InvalidObjectNameException">The dataset or path cannot be named so, or the file would not be read as data.</exception>
    /// <exception cref="DamagedFileException">The content is not of the format that its name promises; nothing was written.</exception>
    /// <exception cref="CorruptParquetException">The content is no whole Parquet file; nothing was written.</exception>
    /// <exception cref="StorageFullException">There is no room; nothing was written.</exception>
    public async Task<ObjectInfo> WriteAsync(string dataset, string path, Stream content, CancellationToken ct, bool waits = false, TextOptions? text = null, Action<string>? onHint = null)
    {
        ArgumentNullException.ThrowIfNull(content);
        var target = TargetOf(dataset, path);
        var hidden = await HiddenAsync(dataset, target, ct);
        if (DeltaPath.IsOfLog(target)) return await WriteLogAsync(dataset, target, content, ct);
        var format = formats?.FirstOrDefault(known => path.EndsWith(known.Extension, StringComparison.OrdinalIgnoreCase));
        if (format is null && DatasetFolders.IsFileByName(path))
            return await store.WriteAsync(DatasetFolders.Container, target, content, WriteCondition.None, ct);

        // The whole file has to be here before it can be judged: a footer, for one, is at its end.
        using var folder = TaskFolder.Create();
        await using var received = await CopyAsync(content, folder, target, ct);
        if (format is not null)
        {
            await CheckAsync(format, received, target, ct);
            received.Position = 0;
            return await store.WriteAsync(DatasetFolders.Container, target, received, WriteCondition.None, ct);
        }

        var (parquet, facts) = TableFile.Is(path) ? await TableFile.ConvertAsync(received.Name, target, text ?? TextOptions.None, folder, ct) : (null, null);
        if (facts?.Hint is { } hint) onHint?.Invoke(hint);
        if (parquet is null) await CheckIsParquetAsync(dataset, path, received, ct);
        if (hidden.Count > 0)
        {
            if (DatasetPseudonyms.HiddenIn(await FooterReader.ReadAsync(parquet ?? received.Name, target, ct), hidden) is { Count: > 0 } before)
                onHint?.Invoke($"'{path}' already has pseudonyms in {string.Join(", ", before)}. They are left unchanged.");
            parquet = await _pseudonyms.ReplaceAsync(parquet ?? received.Name, target, hidden, folder, ct);
        }

        await using var file = parquet is null ? received : File.OpenRead(parquet);
        target = DatasetFolders.DataName(target);
        await FooterReader.ReadAsync(file.Name, name: target, ct);
        file.Position = 0;
        var table = await listing.Log.FindAsync(dataset, ct);
        if (hidden.Count > 0 && !waits)
            return await store.WriteAsync(DatasetFolders.Container, DatasetUploads.PseudonymisedName(target, $"{Guid.NewGuid()}"), file, WriteCondition.None, ct) with { Path = target };
        if (table is null && !waits)
            return await store.WriteAsync(DatasetFolders.Container, target, file, WriteCondition.None, ct);

        // A file that readers have stays as it is for them: the new one has a name of its own.
        var name = DeltaPath.FromObject(dataset, target);
        var isLive = table?.Files.ContainsKey((name, null)) == true;
        if (isLive && await store.FindAsync(DatasetFolders.Container, target, ct) is { } there && await IsSameAsync(there, file, ct)) return there;
        file.Position = 0;
        var place = !waits && !isLive && table?.Removed.ContainsKey((name, null)) != true ? target : DatasetUploads.NameFor(target);
        return await store.WriteAsync(DatasetFolders.Container, place, file, WriteCondition.None, ct) with { Path = target };
    }

    /// <summary>Writes a Parquet file that may be larger than the local disk: it is judged where it lies, and goes if it is damaged.</summary>
    /// <inheritdoc cref="WriteAsync"/>
    public async Task<ObjectInfo> WriteLargeAsync(string dataset, string path, Stream content, CancellationToken ct, bool waits = false, TextOptions? text = null, Action<string>? onHint = null)
    {
        ArgumentNullException.ThrowIfNull(content);
        var target = TargetOf(dataset, path);
        if (!path.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase) || DeltaPath.IsOfLog(target) || (await HiddenAsync(dataset, target, ct)).Count > 0)
            return await WriteAsync(dataset, path, content, ct, waits, text, onHint);
        var isFree = !waits && await store.FindAsync(DatasetFolders.Container, target, ct) is null;
        var written = await store.WriteAsync(DatasetFolders.Container, isFree ? target : DatasetUploads.NameFor(target), content, WriteCondition.None, ct);
        try
        {
            await catalog.LoadAsync([new SnapshotFile(written, [])], ct);
            return written with { Path = target };
        }
        catch (CorruptParquetException)
        {
            await store.DeleteAsync(DatasetFolders.Container, written.Path, ct);
            throw;
        }
    }

    /// <summary>Keeps a file as it came, for whoever makes rows of it later.</summary>
    /// <inheritdoc cref="WriteAsync"/>
    internal async Task<ObjectInfo> KeepAsync(string dataset, string path, Stream content, CancellationToken ct)
    {
        var target = TargetOf(dataset, path);
        await HiddenAsync(dataset, target, ct);
        return await store.WriteAsync(DatasetFolders.Container, target, content, WriteCondition.None, ct);
    }

    /// <summary>Closes an upload: its files join the dataset, if they fit together, and a marker says that it is whole.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="ct">Gives up.</param>
    /// <param name="replace">Whether the files take the place of all that the dataset had.</param>
    /// <inheritdoc cref="DatasetCatalog.FindAsync(string, CancellationToken)" path="/exception"/>
    /// <exception cref="IncompatibleColumnsException">The files' columns do not go with those of the dataset; it stays as it was.</exception>
    public async Task CompleteAsync(string dataset, CancellationToken ct, bool replace = false)
    {
        await JoinAsync(dataset, replace, ct);
        await catalog.FindAsync(dataset, ct);
        await store.WriteAsync(DatasetFolders.Container, $"{dataset}/{DatasetFolders.SuccessMarker}", Stream.Null, WriteCondition.None, ct);
    }

    /// <summary>Lets files that were uploaded, by whatever way, join a dataset that has a log.</summary>
    /// <returns>How many there were.</returns>
    internal async Task<int> JoinAsync(string dataset, bool replace, CancellationToken ct)
    {
        ObjectName.CheckSegment(dataset);
        var table = await listing.Log.FindAsync(dataset, ct);
        var waiting = await DatasetUploads.FindAsync(store, dataset, table, ct);
        if (waiting.Count == 0) return 0;
        if (await _pseudonyms.FindAsync(dataset, ct) is { Columns: { Count: > 0 } hidden }) waiting = await HideAsync(waiting, hidden, ct);
        var names = waiting.Select(file => DatasetUploads.ShownName(file.Path));
        await new UploadCommitter(catalog, tables).CommitAsync(dataset, waiting, names, replace, ct);
        return waiting.Count;
    }

    // Real values that were copied into the folder go before the others join the dataset.
    private async Task<IReadOnlyList<ObjectInfo>> HideAsync(IReadOnlyList<ObjectInfo> waiting, IReadOnlyList<string> columns, CancellationToken ct)
    {
        var hidden = new Dictionary<string, ObjectInfo>(StringComparer.Ordinal);
        foreach (var file in waiting)
        {
            if (DatasetUploads.ShownName(file.Path) != file.Path && (await catalog.LoadAsync([new SnapshotFile(file, [])], ct))[0].Footer is var footer && await _pseudonyms.IsDoneAsync(footer, columns, ct))
            {
                hidden[file.Path] = file;
                continue;
            }

            // The same name each time, should a host die before the original goes.
            var replaced = await _pseudonyms.ReplaceAsync(file, DatasetUploads.PseudonymisedName(file.Path, file.ETag), columns, isStrict: true, ct);
            hidden[replaced.Path] = replaced;
            await store.DeleteAsync(file.Container, file.Path, ct);
        }

        return [.. hidden.Values];
    }

    // The columns whose values must not be stored as they come.
    private async Task<IReadOnlyList<string>> HiddenAsync(string dataset, string target, CancellationToken ct)
    {
        if (await _pseudonyms.FindAsync(dataset, ct) is not { Columns: { Count: > 0 } columns }) return [];
        if (DeltaPath.IsOfLog(target) || DatasetFolders.IsFileByName(target))
            throw new InvalidObjectNameException($"'{target}' may hold real values of {string.Join(", ", columns)}, which dataset '{dataset}' pseudonymises. {(DeltaPath.IsOfLog(target) ? "Upload the table's Parquet files without its log" : "Upload the file to another dataset")}.");
        return target.Split('/')[1..^1].Where(HivePartition.IsPartition).Select(f => f[..f.IndexOf('=', StringComparison.Ordinal)]).FirstOrDefault(p => columns.Contains(p, StringComparer.OrdinalIgnoreCase)) is { } partition
            ? throw new InvalidObjectNameException($"Cannot partition dataset '{dataset}' by a pseudonymised column: "
                + $"the folder '{partition}=…' would expose its values. Store the column in the files.")
            : columns;
    }

    /// <summary>Where a file of a dataset lies.</summary>
    /// <exception cref="InvalidObjectNameException">It cannot be named so.</exception>
    internal static string TargetOf(string dataset, string path)
    {
        ObjectName.CheckSegment(dataset);
        ObjectName.CheckPath(path);
        var target = $"{dataset}/{path}";
        ObjectName.CheckPath(target);
        if (DatasetFolders.IsFileByName(path) || DeltaPath.IsOfLog(target)) return target;
        if (DatasetFolders.IsHiddenFile(target))
            throw new InvalidObjectNameException(
                $"'{path}' would not be read as a file of dataset '{dataset}': names that start with '_' or '.' are ignored. Rename it.");
        PartitionColumns.Check(target);
        return target;
    }

    // Hive, Athena and others leave the extension out, or write .parq: what is Parquet begins so.
    private static async Task CheckIsParquetAsync(string dataset, string path, FileStream file, CancellationToken ct)
    {
        if (path.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase)) return;
        var magic = new byte[4];
        file.Position = 0;
        var isParquet = await file.ReadAtLeastAsync(magic, magic.Length, throwOnEndOfStream: false, ct) == magic.Length && magic.AsSpan().SequenceEqual("PAR1"u8);
        if (!isParquet)
            throw new InvalidObjectNameException($"'{path}' cannot be added to dataset '{dataset}': "
                + "it is neither Parquet nor delimited text (.csv, .tsv). Convert it to one of these.");
    }

    // What is in a log stays: another version of it would be another table.
    private async Task<ObjectInfo> WriteLogAsync(string dataset, string target, Stream content, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        await using var file = await CopyAsync(content, folder, target, ct);
        file.Position = 0;
        var isHint = DeltaPath.Parse(target) is null && target.EndsWith("_last_checkpoint", StringComparison.Ordinal);
        try
        {
            var written = await store.WriteAsync(DatasetFolders.Container, target, file, isHint ? WriteCondition.None : WriteCondition.IfAbsent, ct);
            listing.Log.Forget(dataset);
            return written;
        }
        catch (ConditionFailedException)
        {
            if (await store.FindAsync(DatasetFolders.Container, target, ct) is { } there && await IsSameAsync(there, file, ct)) return there;
            throw new IncompatibleColumnsException($"Dataset '{dataset}' has a different history from the table being uploaded: '{target}' differs. Delete the dataset first, or give the table another name.");
        }
    }

    private static async Task<FileStream> CopyAsync(Stream content, TaskFolder folder, string target, CancellationToken ct)
    {
        var file = new FileStream(folder.File("upload"), new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Share = FileShare.Read,
            Options = FileOptions.Asynchronous,
            BufferSize = 0,
        });
        try
        {
            await content.CopyToAsync(file, ct);
            return file;
        }
        catch (IOException e) when (StorageFullException.IsDiskFull(e))
        {
            await file.DisposeAsync();
            throw new StorageFullException($"'{target}'", $"the disk of '{folder.Path}'", e);
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    private async Task<bool> IsSameAsync(ObjectInfo there, FileStream file, CancellationToken ct)
    {
        if (there.Length != file.Length) return false;
        var (ours, theirs) = (new byte[1 << 20], new byte[1 << 20]);
        file.Position = 0;
        for (var offset = 0L; offset < there.Length; offset += ours.Length)
        {
            var count = await file.ReadAtLeastAsync(ours, ours.Length, throwOnEndOfStream: false, ct);
            if (await store.ReadRangeAsync(there.Container, there.Path, offset, theirs.AsMemory(0, count), null, ct) != count || !ours.AsSpan(0, count).SequenceEqual(theirs.AsSpan(0, count)))
            {
                file.Position = 0;
                return false;
            }
        }

        return true;
    }

    private static async Task CheckAsync(INamedFileFormat format, Stream file, string target, CancellationToken ct)
    {
        file.Position = 0;
        try
        {
            await format.CheckAsync(file, ct);
        }
        catch (FormatException e)
        {
            throw new DamagedFileException(target, e.Message, e);
        }
    }
}
