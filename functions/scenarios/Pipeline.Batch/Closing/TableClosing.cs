using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Makes the <see cref="ClosedList"/>s of a table that is being closed, by following its reads through all its sources.</summary>
/// <param name="datasets">The app's catalog. The user who closes the table may lack the rights to its sources.</param>
/// <param name="closed">The table.</param>
internal sealed class TableClosing(DatasetCatalog datasets, DeltaSnapshot closed)
{
    private readonly List<ClosedList> _lists = [];
    private readonly HashSet<(string Root, string Read)> _visited = [];
    private readonly Queue<(DeltaSnapshot Table, SourceRead Read, string? Root)> _open = [];

    /// <summary>Adds the lists to a change, if that closes the table.</summary>
    /// <exception cref="StorageException">The table cannot be closed.</exception>
    public static async Task<TableChange?> CompleteAsync(
        DatasetCatalog datasets, DeltaSnapshot table, TableChange? change, CancellationToken ct)
    {
        if (ClosedTable.Is(table) || change?.Definition?.ChangedOptions?.GetValueOrDefault(SetOption.Closed) is null) return change;
        EnsureCanClose(table);
        var lists = await new TableClosing(datasets.OfApp().ForStatement(), table).ListAsync(ct);
        var issues = await new TableHealth(datasets.OfApp(), usesCache: false).FindAsync(table.Dataset, ct);
        return change with
        {
            Transactions = [.. change.Transactions, .. ClosedList.Replace(table, lists, datasets.Time.GetUtcNow())],
            Notices = [.. change.Notices, .. Warn(table.Dataset, lists, issues)],
        };
    }

    // Nothing else may write or remove a table once it is closed.
    private static void EnsureCanClose(DeltaSnapshot table)
    {
        var obstacle = table switch
        {
            _ when SchemaNames.IsTemporary(table.Dataset) => "it is temporary",
            _ when !TableConstraints.MayBeExclusive(table) => "another program writes it",
            _ when table.Files.Values.Any(IsDeliveredBlob) => "it reads Parquet files as they were delivered, which a copy can overwrite",
            _ => null,
        };
        if (obstacle is null) return;
        throw new StorageException(
            $"Cannot close dataset '{table.Dataset}', because {obstacle}. Copy its rows with CREATE TABLE … AS, and close the copy.")
        {
            Code = ErrorCodes.NotSupported,
        };
    }

    private static bool IsDeliveredBlob(DeltaAdd file) =>
        UploadOrigin.NameOf(file) is { } name && name == Uri.UnescapeDataString(file.Path) && RowOrigins.AsUploaded(name) == name;

    // Others may see the job, so a warning names no source and no file.
    private static IEnumerable<string> Warn(string dataset, List<ClosedList> lists, List<HealthIssue> issues)
    {
        const string Where = "information_schema.closed_files has the details.";
        if (issues.Exists(issue => issue.Cause == HealthCause.Behind))
            yield return $"'{dataset}' is closed although it or one of its sources is stale, and its health no longer shows that. {Where}";

        var doubtful = lists.SelectMany(list => list.Files ?? [], (list, file) => (list.Read.Dataset, file.Name, file.State))
            .Where(file => file.State != ClosedFileState.Loaded).Distinct().Count();
        if (doubtful > 0)
        {
            yield return $"'{dataset}' is closed with {ReadReport.Plural(doubtful, "delivered file")} flagged or not loaded, "
                + $"and its health no longer shows that. {Where}";
        }

        if (lists.Exists(list => list.Files is null))
        {
            yield return $"The list of deliveries of '{dataset}' is incomplete: the version that it read of a source was not recorded, "
                + $"or has expired. For a full list, reopen the table, write it with CREATE OR REPLACE, and close it again. {Where}";
        }
    }

    private async Task<List<ClosedList>> ListAsync(CancellationToken ct)
    {
        _open.Enqueue((closed, new SourceRead(closed.Dataset, closed.Metadata.Id, closed.Version), null));
        while (_open.TryDequeue(out var next)) await VisitAsync(next.Table, next.Read, next.Root, ct);
        return _lists;
    }

    // Lists the deliveries of one version of a table, and queues its sources. The root is null for the closed table itself.
    private async Task VisitAsync(DeltaSnapshot table, SourceRead read, string? root, CancellationToken ct)
    {
        await AddDeliveriesAsync(table, read, root ?? "", ct);
        var (reads, isComplete) = await FindReadsAsync(table, read, ct);
        var earlier = ClosedList.Of(table).ToLookup(list => list.Root);
        foreach (var upstream in reads.Where(one => TableHealth.IsStored(one.Dataset)))
        {
            var key = ClosedList.KeyOf(upstream);
            if (!_visited.Add((root ?? key, key))) continue;
            // An earlier closing has found the files while their versions were still retained.
            if (earlier.Contains(key)) _lists.AddRange(earlier[key].Select(list => list with { Root = root ?? key }));
            else if (await OpenAsync(upstream, table, ct) is { } source) _open.Enqueue((source, upstream, root ?? key));
            else _lists.Add(new ClosedList(upstream, root ?? key));
        }

        var unrecorded = isComplete ? TableHealth.SourcesOf(table, onlyDirect: true).Except(reads.Select(one => one.Dataset))
            : TableHealth.SourcesOf(table, onlyDirect: true);
        foreach (var name in unrecorded)
        {
            if (await MayHaveDeliveriesAsync(name, ct)) _lists.Add(new ClosedList(new SourceRead(name, "", -1), root ?? ""));
        }
    }

    private async Task AddDeliveriesAsync(DeltaSnapshot table, SourceRead read, string root, CancellationToken ct)
    {
        var flagged = FileRecords.DefectsOf(table).Select(one => one.File.Name).ToHashSet();
        var files = (await new PeriodDeliveries(datasets, table, read).FindAsync(file => !file.IsSkipped(), ct))
            .ConvertAll(file => ClosedFile.Of(file, flagged.Contains(file.Name)));
        var skipped = FileRecords.Of(table).Values.Where(file => file.IsSkipped()).Select(file => (Name: file.ShownName(), Since: file.At));
        var unloaded = (await UnloadedList.ReadAsync(datasets.Store, table.Dataset, ct)).Entries.Values;
        files.AddRange(unloaded.Select(entry => (Name: entry.ToView().Path, entry.Since)).Concat(skipped)
            .Select(file => new ClosedFile(file.Name, file.Since, State: ClosedFileState.NotLoaded)));
        // A source without a delivery in the period may still get one.
        if (files.Count > 0 || FileRecords.Of(table).Count > 0) _lists.Add(new ClosedList(read, root, files));
    }

    // The reads behind the rows of a period, and whether they account for all those rows.
    private static async Task<(List<SourceRead> Reads, bool IsComplete)> FindReadsAsync(
        DeltaSnapshot table, SourceRead read, CancellationToken ct)
    {
        if (ViewState.Of(table) is { } view) return ([.. view.Reads()], true);
        var open = ReadRecord.KeysOf(await read.KeepAsync(table, [.. table.Files.Values], ct)).ToHashSet();
        var (reads, isComplete) = (new List<SourceRead>(), true);
        foreach (var record in ReadRecord.Of(table).Where(record => table.Files.Count == 0 || open.Overlaps(record.Partitions)))
        {
            open.ExceptWith(record.Partitions);
            reads.AddRange(record.Reads);
            isComplete &= record.Reads.Count > 0;
        }

        return (reads, isComplete && open.Count == 0);
    }

    // The version that was read. If that has expired, the latest one stands in as long as the rows of the period are unchanged.
    private async Task<DeltaSnapshot?> OpenAsync(SourceRead read, DeltaSnapshot reader, CancellationToken ct)
    {
        if (await FindAsync(read.Dataset, ct) is not { } latest || latest.Metadata.Id != read.TableId) return null;
        if (latest.Version == read.Version) return latest;
        try
        {
            var past = await datasets.Log.ReadAsync(latest, new DatasetVersion(read.Dataset, read.Version), ct);
            var needed = await read.KeepAsync(past, [.. past.Files.Values], ct);
            if (await AreStoredAsync(needed.Where(file => UploadOrigin.HasParts(file) && !latest.Files.ContainsKey(file.Key)))) return past;
        }
        catch (DeltaException)
        {
            // The log no longer has that version.
        }

        return await new ReadChecks(datasets, reader).HasChangedAsync(read, ct) == false ? latest : null;

        async Task<bool> AreStoredAsync(IEnumerable<DeltaAdd> files) => !(await Concurrent.SelectAsync(
            [.. files], file => datasets.Store.FindAsync(DatasetFolders.Container, DeltaPath.ToObject(read.Dataset, file.Path), ct), ct))
            .Contains(null);
    }

    private async Task<bool> MayHaveDeliveriesAsync(string name, CancellationToken ct)
    {
        var relation = await datasets.Relations.FindOrUnreadableAsync(name, ct);
        // The tables behind a plain view are sources too. A folder without a log consists of delivered files, or was dropped.
        if (relation.Table is not { } table) return relation is not StoredDefinition;
        var sources = await Concurrent.SelectAsync([.. TableHealth.SourcesOf(table)], source => FindAsync(source, ct), ct);
        return sources.Append(table).Any(source => FileRecords.Of(source).Count > 0);
    }

    private async Task<DeltaSnapshot?> FindAsync(string name, CancellationToken ct) =>
        (await datasets.Relations.FindOrUnreadableAsync(name, ct)).Table;
}
