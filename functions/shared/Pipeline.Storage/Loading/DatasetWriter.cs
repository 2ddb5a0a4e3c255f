using Pipeline.NetCdf;

namespace Pipeline.Storage;

/// <summary>
/// Takes uploads into datasets. Nothing that is not Parquet gets in as data, and nothing replaces a good file but a good file. An upload
/// becomes one version of a Delta table when it is completed. Files that are not held for that are visible at once in a plain folder, and
/// in a table that only uploads have written.
/// </summary>
/// <remarks>Files that programs read by name (<c>.fasta</c>, <c>.mtx</c>, <c>.wav</c>) may lie beside: they are no data of the dataset, but what
/// has a registered format is looked at likewise.</remarks>
public sealed class DatasetWriter(
    IObjectStore store, DatasetListing listing, DatasetCatalog catalog, TableCommitter tables,
    IEnumerable<INamedFileFormat>? formats, DatasetPseudonyms pseudonyms)
{
    private readonly UploadTarget _target = new(store, listing, catalog);
    private readonly ClosedLogGuard _closedLogs = new(listing.Log);

    /// <summary>Commits uploaded files.</summary>
    internal UploadCompleter Completer => field ??= new(store, catalog, tables, pseudonyms);

    internal DatasetCatalog Catalog => catalog;

    internal TableCommitter Tables => tables;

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
    public Task<ObjectInfo> WriteAsync(string dataset, string path, Stream content, CancellationToken ct, bool waits = false,
        TextOptions? text = null, Action<string>? onHint = null) =>
        WriteAsync(dataset, path, content, new UploadOptions(text ?? TextOptions.None, waits, onHint), ct);

    /// <summary>Writes a file of an upload, whole or not at all.</summary>
    internal async Task<ObjectInfo> WriteAsync(string dataset, string path, Stream content, UploadOptions options, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(content);
        var target = TargetOf(dataset, path);
        var relations = catalog.Relations.ForStatement();
        await relations.PrefetchAsync([], [dataset], ct);
        target = TargetOf(dataset, await FreePathAsync(relations, dataset, path, options, ct));
        var hidden = await HiddenAsync(relations, dataset, target, ct);
        if (DeltaPath.IsOfLog(target)) return await WriteLogAsync(dataset, target, content, ct);
        var format = formats?.FirstOrDefault(known => path.EndsWith(known.Extension, StringComparison.OrdinalIgnoreCase));
        if (format is null && options.Overwrites is null && DatasetFolders.IsFileByName(path))
            return await StoreAsync(target, content, WriteCondition.None, ct);

        if (await FindLoggedAsync(dataset, target, options, ct) is { } logged) return logged;

        // The whole file has to be here before it can be judged: a footer, for one, is at its end.
        using var folder = TaskFolder.Create();
        await using var received = await ReceivedFile.CopyAsync(content, folder, target, ct);
        if (format is not null) await ReceivedFile.CheckAsync(format, received, target, ct);
        if (format is not null || DatasetFolders.IsFileByName(path)) return await WriteRawAsync(target, received, options.Overwrites, ct);

        var (parquet, findings) = await ConvertAsync(relations, dataset, target, received, options, hidden, folder, ct);
        await NewParquet.CheckAsync(parquet ?? received.Name, DatasetFolders.DataName(target), ct);
        if (hidden.Count > 0)
        {
            if (DatasetPseudonyms.HiddenIn(await FooterReader.ReadAsync(parquet ?? received.Name, target, ct), hidden) is { Count: > 0 } before)
                options.OnHint?.Invoke($"'{path}' already has pseudonyms in {string.Join(", ", before)}. They are left unchanged.");
            parquet = await pseudonyms.ReplaceAsync(parquet ?? received.Name, target, hidden, folder, ct);
            var hash = findings.Hash ?? (await ContentHash.OfFileAsync(received.Name, DatasetFolders.DataName(target), ct)).Hash!;
            findings = findings.WithKeyedHash(await pseudonyms.KeyAsync(hash, ct));
        }

        if (parquet is not null) await UploadFindings.WriteAsync(findings, parquet, ct);
        await using var file = parquet is null ? received : PortableFile.OpenRead(parquet);
        target = DatasetFolders.DataName(target);
        var footer = await FooterReader.ReadAsync(file.Name, name: target, ct);
        // Receiving and converting may have taken minutes.
        relations = catalog.Relations.ForStatement();
        options.OnColumns?.Invoke([.. footer.Columns.Select(column => column.Name)]);
        file.Position = 0;
        if (options.IsHeld || hidden.Count > 0)
        {
            var waiting = options.IsHeld ? DatasetUploads.HeldName(target, options.Id)
                : DatasetUploads.PseudonymisedName(target, $"{Guid.NewGuid()}");
            return await StoreAsync(waiting, file, WriteCondition.None, ct, relations) with { Path = target };
        }

        var table = await FindTableAsync(relations, dataset, target, options, isConverted: parquet is not null, ct);
        ClosedTable.EnsureIsOpen(table);
        if (table is null)
        {
            await _target.CheckAsync(
                relations, dataset, new ObjectInfo(DatasetFolders.Container, target, file.Length, "", default), footer, ct);
            options.OnAdded?.Invoke(new UploadSummary(footer.Rows, await RowsOfAsync(target, ct), []));
        }
        else if (IsInHistory(target, table)
            && await store.FindAsync(DatasetFolders.Container, target, ct) is { } there
            && await ReceivedFile.IsSameAsync(store, there, file, ct))
        {
            options.OnAdded?.Invoke(new UploadSummary(0, 0, []));
            return there;
        }

        file.Position = 0;
        var written = await StoreAsync(PlaceOf(target, table, options), file, WriteCondition.None, ct, relations);
        await AutoCommitAsync(dataset, written, options, ct);
        return written with { Path = target };
    }

    /// <summary>Writes a Parquet file that may be larger than the local disk: it is judged where it lies, and goes if it is damaged.</summary>
    /// <inheritdoc cref="WriteAsync(string, string, Stream, CancellationToken, bool, TextOptions, Action{string})"/>
    public Task<ObjectInfo> WriteLargeAsync(string dataset, string path, Stream content, CancellationToken ct, bool waits = false,
        TextOptions? text = null, Action<string>? onHint = null) =>
        WriteLargeAsync(dataset, path, content, new UploadOptions(text ?? TextOptions.None, waits, onHint), ct);

    /// <summary>Writes a large file of an upload.</summary>
    internal async Task<ObjectInfo> WriteLargeAsync(
        string dataset, string path, Stream content, UploadOptions options, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(content);
        var target = TargetOf(dataset, path);
        if (!path.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase) || DeltaPath.IsOfLog(target)
            || options.Text is not { Types.Count: 0, Aliases: null }
            || (await HiddenAsync(catalog.Relations, dataset, target, ct)).Count > 0)
            return await WriteAsync(dataset, path, content, options, ct);
        if (await FindLoggedAsync(dataset, target, options, ct) is { } logged) return logged;
        var table = await listing.Log.FindAsync(dataset, ct);
        ClosedTable.EnsureIsOpen(table);
        // It has not been checked yet, so it must not overwrite a file of a plain folder.
        var isHeld = options.IsHeld || (table is null && await store.FindAsync(DatasetFolders.Container, target, ct) is not null);
        var place = isHeld ? DatasetUploads.HeldName(target, options.Id) : PlaceOf(target, table, options);
        var written = await StoreAsync(place, content, WriteCondition.None, ct);
        try
        {
            var footer = await catalog.Footers.ReadAsync(written, ct);
            EncodingGuard.Check(footer, target);
            options.OnColumns?.Invoke([.. footer.Columns.Select(column => column.Name)]);
            if (table is null && !isHeld)
            {
                await _target.CheckAgainstOthersAsync(dataset, written, footer, ct);
                options.OnAdded?.Invoke(new UploadSummary(footer.Rows, 0, []));
            }
        }
        catch (Exception e) when (e is CorruptParquetException or SchemaMismatchException)
        {
            await store.DeleteAsync(DatasetFolders.Container, written.Path, ct);
            throw;
        }

        await AutoCommitAsync(dataset, written, options, ct);
        return written with { Path = target };
    }

    // The Parquet file with the rows of a file; null if that is one already, and needs no cast.
    private async Task<(string? Parquet, FileFindings Findings)> ConvertAsync(
        RelationCatalog relations, string dataset, string target, FileStream received, UploadOptions options,
        IReadOnlyList<string> hidden, TaskFolder folder, CancellationToken ct)
    {
        var known = KnownColumns.None;
        var (name, own) = (target, options.Text);
        if (TableFile.Is(target))
        {
            // A plain folder has no declared types, so a replacement need not open its files.
            var table = (await relations.FindAsync(dataset, ct)).Table;
            var hasTypes = options.UsesDatasetTypes || table is not null;
            options = options with { Text = LoadOptions.Of(table).Complete(options.Text, target) };
            var existing = hasTypes ? await _target.FindAsync(relations, dataset, options.Id, ct) : null;
            known = await DatasetTypes.ColumnsOfAsync(catalog, existing, replaces: !options.UsesDatasetTypes, hidden, ct);
        }
        else
        {
            if (DatasetFolders.DataName(target) != target && NetCdfFile.ConversionAdvice(target) is { } advice)
                throw new InvalidObjectNameException($"Cannot read '{target}': {advice}");
            await ReceivedFile.CheckIsParquetAsync(dataset, target[(dataset.Length + 1)..], received, ct);
            if (options.Text is { Types.Count: 0, Aliases: null }) return (null, FileFindings.None);
            name = DatasetFolders.DataName(target);
        }

        var report = new ReadReport();
        var (parquet, facts) = await TableFile.ConvertAsync(received.Name, name, options.Text, folder, ct, known, report);
        if (facts.Hint is { } hint) options.OnHint?.Invoke(hint);
        var content = await ContentHash.OfFileAsync(received.Name, name, ct);
        var findings = UploadChoices.Describe(content.With(report), own, options.Text, isCommaSeparated: facts.Separator == ",");
        return (parquet == received.Name ? null : parquet, findings);
    }

    // The rows of the file of a plain folder that is about to be overwritten.
    private async Task<long> RowsOfAsync(string path, CancellationToken ct)
    {
        try
        {
            var file = await store.FindAsync(DatasetFolders.Container, path, ct);
            return file is null ? 0 : (await catalog.Footers.ReadAsync(file, ct)).Rows;
        }
        catch (StorageException e) when (e is CorruptParquetException or ConditionFailedException or ObjectNotFoundException)
        {
            return 0;
        }
    }

    // Any file may be the first of its dataset.
    private async Task<ObjectInfo> StoreAsync(
        string path, Stream content, WriteCondition condition, CancellationToken ct, RelationCatalog? relations = null)
    {
        var dataset = path.Split('/')[0];
        relations ??= catalog.Relations.ForStatement();
        // A dropped table may have a file of that name, if a client uses an upload's id again.
        if (DatasetFolders.IsTableFile(path) && (await relations.ProbeAsync(dataset, ct)).MayFollowAnotherTable)
            await listing.Log.Copies.UnpinAsync(dataset, new HashSet<string> { path }, ct);
        return await relations.Names.CreateAsync(
            dataset, () => store.WriteAsync(DatasetFolders.Container, path, content, condition, ct), ct,
            isStaged: DatasetFolders.IsTableFile(path));
    }

    private async Task<ObjectInfo> WriteRawAsync(string target, FileStream file, string? overwrites, CancellationToken ct)
    {
        var existing = overwrites is null ? null : await store.FindAsync(DatasetFolders.Container, target, ct);
        if (existing is not null && await ReceivedFile.IsSameAsync(store, existing, file, ct)) return existing;
        if (existing is not null && existing.ETag != overwrites) throw ConditionFailedException.Changed(DatasetFolders.Container, target);
        file.Position = 0;
        return await StoreAsync(target, file, WriteCondition.None, ct);
    }

    // Only a table holds a file to the load rules. A plain folder of Parquet files stays one, as a Delta log may follow them.
    private async Task<DeltaSnapshot?> FindTableAsync(
        RelationCatalog relations, string dataset, string target, UploadOptions options, bool isConverted, CancellationToken ct)
    {
        if ((await relations.FindAsync(dataset, ct)).Table is { } table) return table;
        var folder = isConverted ? await _target.FindAsync(relations, dataset, options.Id, ct) : null;
        return folder?.Files.Any(file => file.Object.Path != target) == true ? await tables.FindAsync(dataset, ct) : null;
    }

    // When a Delta table is uploaded again, the files of its earlier versions come too. Adding them would bring deleted rows back.
    private async Task<ObjectInfo?> FindLoggedAsync(string dataset, string target, UploadOptions options, CancellationToken ct)
    {
        if (!options.AwaitsLog || await listing.Log.FindAsync(dataset, ct) is not { } table) return null;
        var key = (DeltaPath.FromObject(dataset, target), (string?)null);
        return table.Files.ContainsKey(key) || table.Removed.ContainsKey(key)
            ? await store.FindAsync(DatasetFolders.Container, target, ct) : null;
    }

    // Earlier clients do not say that a log follows, so a removed file of another engine's table counts as well.
    private static bool IsInHistory(string target, DeltaSnapshot table)
    {
        var key = (DeltaPath.FromObject(table.Dataset, target), (string?)null);
        return table.Files.ContainsKey(key)
            || (table.Removed.ContainsKey(key) && !table.IsOfPipeline);
    }

    // A file that a version of the table has is never overwritten. Files that an uploaded log will name keep their names.
    private static string PlaceOf(string target, DeltaSnapshot? table, UploadOptions options)
    {
        if (table is null || options.AwaitsLog) return target;
        var key = (DeltaPath.FromObject(table.Dataset, target), (string?)null);
        var isNamedByLog = !table.IsOfPipeline || DatasetFolders.IsTableFile(target);
        return isNamedByLog && !table.Files.ContainsKey(key) && !table.Removed.ContainsKey(key) ? target
            : DatasetUploads.PendingName(target);
    }

    // The log is read after the write: a plain folder may have become a table meanwhile, without this file.
    private async Task AutoCommitAsync(string dataset, ObjectInfo file, UploadOptions options, CancellationToken ct)
    {
        if (options.AwaitsLog || !DatasetFolders.IsDataFile(file.Path)) return;
        var relations = catalog.Relations.ForStatement();
        if ((await relations.FindAsync(dataset, ct)).Table?.Metadata.Configuration.ContainsKey(TableRules.AutoCommit) != true) return;
        var summary = await Completer.CommitAsync(relations, dataset, file, options.Terms, ct);
        options.OnAdded?.Invoke(summary);
    }

    /// <summary>Keeps a file as it came, for whoever makes rows of it later.</summary>
    internal async Task<ObjectInfo> KeepAsync(string dataset, string path, Stream content, CancellationToken ct)
    {
        var target = TargetOf(dataset, path);
        await HiddenAsync(catalog.Relations, dataset, target, ct);
        return await StoreAsync(target, content, WriteCondition.None, ct);
    }

    /// <summary>Closes an upload: its files join the dataset, if they fit together, and a marker says that it is whole.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="ct">Gives up.</param>
    /// <param name="replace">Whether the files take the place of all that the dataset had.</param>
    /// <inheritdoc cref="DatasetCatalog.FindAsync(string, CancellationToken)" path="/exception"/>
    /// <exception cref="IncompatibleColumnsException">The files' columns do not go with those of the dataset; it stays as it was.</exception>
    public Task CompleteAsync(string dataset, CancellationToken ct, bool replace = false) => CompleteAsync(dataset, null, replace, ct);

    /// <summary>Completes the upload with an id.</summary>
    /// <returns>What it has done; null if no file was waiting.</returns>
    internal async Task<UploadCommit?> CompleteAsync(
        string dataset, string? upload, bool replace, CancellationToken ct, bool ifEmpty = false, UploadTerms? terms = null)
    {
        var commit = await Completer.CompleteAsync(dataset, upload, replace, ct, ifEmpty, terms);
        try
        {
            if (commit is null) await catalog.FindAsync(dataset, ct);
            await SuccessMarkers.WriteAsync(store, dataset, ct);
            return commit;
        }
        catch (Exception e) when (commit is not null && AfterCommit.IsOutage(e))
        {
            var warned = commit.Summary with { Warnings = [AfterCommit.Warning("upload", e), .. commit.Summary.Warnings] };
            return commit with { Summary = warned };
        }
    }

    // The columns whose values must not be stored as they come.
    private static async Task<IReadOnlyList<string>> HiddenAsync(
        RelationCatalog relations, string dataset, string target, CancellationToken ct)
    {
        if (await relations.FindPseudonymsAsync(dataset, ct) is not { Columns: { Count: > 0 } columns }) return [];
        if (DeltaPath.IsOfLog(target) || DatasetFolders.IsFileByName(target))
            throw new InvalidObjectNameException($"'{target}' may hold real values of {string.Join(", ", columns)}, which dataset '{dataset}' pseudonymises. {(DeltaPath.IsOfLog(target) ? "Upload the table's Parquet files without its log" : "Upload the file to another dataset")}.");
        return target.Split('/')[1..^1].Where(HivePartition.IsPartition).Select(f => f[..f.IndexOf('=', StringComparison.Ordinal)]).FirstOrDefault(p => columns.Contains(p, StringComparer.OrdinalIgnoreCase)) is { } partition
            ? throw new InvalidObjectNameException($"Cannot partition dataset '{dataset}' by a pseudonymised column: "
                + $"the folder '{partition}=…' would expose its values. Store the column in the files.")
            : columns;
    }

    /// <summary>The path of an uploaded file, with the upload's id if the file may correct one of another name than its own.</summary>
    internal static async Task<string> FreePathAsync(
        RelationCatalog relations, string dataset, string path, UploadOptions options, CancellationToken ct)
    {
        if (options is not { Id: { } id, Replaces: false, Terms: { Folder: not null, Appends: false } }) return path;
        var table = (await relations.FindAsync(dataset, ct)).Table;
        var name = Delivery.NameOf($"{dataset}/{path}");
        var source = Delivery.SourceOf(options.Terms, name, UploadChoices.PartOf(options.Text));
        return FileRecords.Of(table).ContainsKey(name) && FileRecords.BySource(table!)[source].Any(other => other.Name != name)
            ? DatasetUploads.WithId(path, id) : path;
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

    // What is in a log stays: another version of it would be another table.
    private async Task<ObjectInfo> WriteLogAsync(string dataset, string target, Stream content, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        await using var file = await ReceivedFile.CopyAsync(content, folder, target, ct);
        file.Position = 0;
        if (await IsProtectedAsync(dataset, ct)) throw await RejectLogAsync(dataset, ct);
        // An uploaded log has its own numbers. One that has a start marker itself sends that after its entries.
        if (DeltaPath.IsInLogFolder(target)) await tables.Deletion.RemoveVacantLogAsync(dataset, minAge: null, ct);
        try
        {
            var written = await _closedLogs.WriteAsync(dataset, target, file, UploadAsync, ct);
            listing.Log.Forget(dataset);
            if (!await IsProtectedAsync(dataset, ct)) return written;
            await listing.Log.Writer.DeleteAsync(target, CancellationToken.None);
            listing.Log.Forget(dataset);
            throw await RejectLogAsync(dataset, ct);
        }
        catch (ConditionFailedException)
        {
            if (await store.FindAsync(DatasetFolders.Container, target, ct) is { } there
                && await ReceivedFile.IsSameAsync(store, there, file, ct)) return there;
            var deleted = await Completer.AbortTableAsync(dataset, ct) > 0 ? " The data files that waited for it were deleted." : "";
            throw new IncompatibleColumnsException($"Dataset '{dataset}' has a different history from the table being uploaded: "
                + $"'{target}' differs.{deleted} Delete the dataset first, or give the table another name.");
        }

        Task<ObjectInfo> UploadAsync() =>
            catalog.Names.CreateAsync(dataset, () => listing.Log.Writer.UploadAsync(dataset, target, file, ct), ct);
    }

    // Grants rely on the owner and the lineage in a log.
    private async Task<bool> IsProtectedAsync(string dataset, CancellationToken ct)
    {
        try
        {
            return await catalog.Access.GrantsApplyAsync(ct) && await listing.Log.FindAsync(dataset, ct) is { } table
                && table.Metadata.Configuration.Keys.Any(
                    key => key is DeltaMetadata.OfPipeline or TableRules.Creator or TableLineage.Setting);
        }
        catch (DeltaException)
        {
            return false; // The file that completes the log is checked too.
        }
    }

    private async Task<DataPolicyException> RejectLogAsync(string dataset, CancellationToken ct)
    {
        await Completer.AbortTableAsync(dataset, ct);
        return new DataPolicyException(DataAccess.Rule, $"Only an operator may upload the log of '{dataset}': in a table that Pipeline "
            + "has written, it names the owner and the sources. Upload the rows as Parquet files instead.");
    }
}
