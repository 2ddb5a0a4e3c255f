using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>What one COPY INTO does beside inserting rows.</summary>
/// <param name="Positions">The versions of the files that its commit records.</param>
/// <param name="Notices">What its user should know.</param>
internal sealed record FileLoad(IReadOnlyList<ReadPosition> Positions, IReadOnlyList<string> Notices)
{
    /// <summary>The SQL of the values of columns in the files that lack them; null if none has a default.</summary>
    public IReadOnlyDictionary<string, string>? Defaults { get; init; }

    /// <summary>Whether the table gains the columns that only files have.</summary>
    public bool AddsColumns { get; init; }

    /// <summary>What it records of its files.</summary>
    public RecordChanges? Records { get; init; }
}

/// <summary>
/// Opens the files that a COPY INTO has yet to load. Each loaded file is a <see cref="ReadPosition"/> in the target's log, which commits
/// with its rows. So a retry finds it there, and of two runs that have planned the same file only one can commit.
/// </summary>
internal sealed class FileLoader(DatasetCatalog datasets, TableCommitter tables, string target, LoadClause load)
{
    /// <summary>Whether the job is about to run. Options that read whole files take too long for a request that only checks it.</summary>
    public bool IsForJob { get; init; }

    /// <exception cref="StorageException">The source is not plain files, or a file has changed or cannot be read.</exception>
    public async Task<OpenTable> OpenAsync(string name, DatasetVersion source, CancellationToken ct)
    {
        if (ConnectedName.Parse(source.Name) is not { } connected || source != new DatasetVersion(source.Name))
        {
            throw new StorageException("COPY INTO loads the files behind a connection, as in FROM 'lake:inbox'. "
                + "For local files, use 'pipeline upload'; for a table, INSERT INTO.");
        }

        var table = await FindTargetAsync(source.Name, ct);
        var log = await datasets.Log.FindAsync(target, ct);
        var listing = await new ConnectedTables(datasets, datasets.Log).ListFilesAsync(connected, ct);
        var options = LoadOptions.Of(log, target);
        var addsColumns = load.MergesSchema || options.NewColumns == LoadPolicy.Allow;
        listing = listing.With(options);
        var into = new LoadTarget(table.Columns, await TypesOfAsync(table, ct), addsColumns) { Options = options };
        var schema = new LoadSchema(datasets, source.Name, listing, into);
        var mayStoreNames = (await tables.Pseudonyms.FindAsync(target, ct)).Columns.Count == 0;
        var deliveries = mayStoreNames && log is not null ? new ExternalDeliveries(datasets, log, listing, schema) : null;
        var readsFirst = deliveries is { ReadsFirst: true };
        var isPending = listing.Files
            .Select(file => new SourceFile(file, FilePositions.Of(file, log), deliveries?.WasLoaded(file) == true))
            .ToLookup(file => file.Position.From != file.Position.To);
        var pending = isPending[true].ToList();

        var notices = new List<string>();
        if (listing.Files.Count == 0) notices.Add($"'{source.Name}' has no files. If it should, check the path, which is case-sensitive.");
        var changed = await FindChangedAsync(pending, deliveries, ct);
        if (changed.Count > 0) notices.Add(DecideOn(changed, canList: readsFirst));
        var loaded = pending.FindAll(file => file.IsNew).ConvertAll(file => file.Object);
        if (IsForJob && deliveries is not null)
        {
            var moved = await deliveries.RecordMovesAsync(loaded, changed.ConvertAll(file => file.Object), ct);
            if (loaded.RemoveAll(moved.Contains) > 0) notices.Add(DescribeMoves(moved));
            pending.RemoveAll(file => moved.Contains(file.Object) && deliveries.IsUndecided(file.Object));
            await RecordVersionsAsync(pending, [.. changed], deliveries, ct);
            var lenient = new LoadSchema(datasets, source.Name, listing, into with { AddsColumns = true, AllowsMissingColumns = true });
            if (await deliveries.BackfillAsync(isPending[false].Select(file => file.Object), lenient, ct) is > 0 and var left)
                notices.Add($"Loaded files without a hash: {SqlText.Number(left)}. Run the statement again before you rename any.");
        }
        else if (deliveries is not null)
        {
            // A moved file need not fit the table's columns of today, and only the job can tell it from a new one.
            loaded = [.. loaded.Except(deliveries.FindPossibleMoves(loaded, changed.ConvertAll(file => file.Object)))];
        }

        if (load.OnChange == ChangedFiles.Append) loaded.AddRange(changed.Select(file => file.Object));
        if (!IsForJob && (load.SkipsBadFiles || addsColumns || readsFirst)) loaded.Clear();
        var validator = new FileValidator(datasets, schema, into, log);
        var bad = load.SkipsBadFiles ? await validator.FindBadAsync(loaded, ct) : [];
        if (deliveries is not null && options.Duplicates != LoadPolicy.Allow)
        {
            var fresh = pending.Where(file => file.IsNew).IntersectBy(loaded, file => file.Object).Select(file => file.Object);
            var moves = await FilePositions.FindUnrecordedMovesAsync(datasets.OfApp().Store, log!, listing, [.. fresh], ct);
            foreach (var (file, former) in moves)
                bad[file] = FormerPaths.Explain(target, former);
            if (IsForJob && !readsFirst) await deliveries.FindCopiesAsync(loaded, bad, ct);
        }

        if (deliveries is not null) await deliveries.AdmitAsync(loaded, bad, load.SkipsBadFiles, ct);
        // Without a position, the next run tries them again.
        pending.RemoveAll(file => bad.ContainsKey(file.Object));
        loaded.RemoveAll(bad.ContainsKey);
        notices.AddRange(validator.Describe(bad));

        var records = deliveries?.Changes ?? new RecordChanges([], []);
        var rows = await schema.DescribeAsync(loaded, ct);
        var marks = FilePositions.MarksOfMoves(deliveries?.FormerNames ?? [], log);
        var planned = new FileLoad([.. pending.Select(file => file.Position), .. marks], [.. schema.NoticesOf(rows), .. notices])
        {
            Defaults = await schema.DefaultsAsync(ct) is { Count: > 0 } defaults ? defaults : null,
            AddsColumns = addsColumns,
            Records = records with { AwaitsTasks = !readsFirst && loaded.Count > 0 },
        };
        return new OpenTable(datasets, rows, name) { Load = planned };
    }

    private string DescribeMoves(HashSet<ObjectInfo> moved) =>
        $"These files were loaded under a former name: {FileNames.Some([.. moved.Select(one => ConnectedStore.FileOf(one.Path).Table)])}. "
            + $"If new files may equal deleted ones, run {LoadOptions.Statement(target, "duplicates", "allow")}.";

    // A listed file keeps its position, so that a later run can still load or skip it.
    private async Task RecordVersionsAsync(
        List<SourceFile> pending, HashSet<SourceFile> changed, ExternalDeliveries deliveries, CancellationToken ct)
    {
        var isUndecided = load.OnChange is not (ChangedFiles.Skip or ChangedFiles.Append);
        foreach (var file in pending.Where(file => !file.IsNew && !(load.OnChange == ChangedFiles.Append && changed.Contains(file))))
            await deliveries.RecordVersionAsync(file.Object, isUndecided && changed.Contains(file), ct);
        if (isUndecided) pending.RemoveAll(changed.Contains);
    }

    // With records, the content decides, which only the job reads.
    private async Task<List<SourceFile>> FindChangedAsync(List<SourceFile> pending, ExternalDeliveries? deliveries, CancellationToken ct)
    {
        var changed = new List<SourceFile>();
        foreach (var file in pending.Where(file => !file.IsNew))
        {
            if (deliveries?.MayBeUnchanged(file.Object) != true || (IsForJob && !await deliveries.IsUnchangedAsync(file.Object, ct)))
                changed.Add(file);
        }

        return changed;
    }

    private async Task<DatasetSnapshot> FindTargetAsync(string source, CancellationToken ct)
    {
        try
        {
            return await datasets.FindAsync(target, ct);
        }
        catch (DatasetNotFoundException e) when (e.View is null)
        {
            throw new DatasetNotFoundException($"There is no table '{target}'. Create it with its columns, or with those of the files: "
                + $"CREATE TABLE {SqlText.Name(target)} AS FROM {SqlText.Literal(source)} WITH NO DATA.");
        }
    }

    // An INSERT widens no column, so all types count as declared.
    private async Task<KnownColumns> TypesOfAsync(DatasetSnapshot table, CancellationToken ct) => await DatasetTypes.ColumnsOfAsync(
        datasets, table with { HasDeclaredTypes = true }, replaces: false, (await tables.Pseudonyms.FindAsync(target, ct)).Columns, ct);

    // Returns the notice.
    private string DecideOn(List<SourceFile> changed, bool canList)
    {
        var names = FileNames.Some(changed.ConvertAll(file => ConnectedStore.FileOf(file.Object.Path).Table));
        var cause = changed.Exists(file => file.Position.From == ReadPosition.Lost)
            ? $"The rows of '{target}' were replaced after these files were loaded: {names}."
            : $"These files have changed since they were loaded into '{target}': {names}.";
        return load.OnChange switch
        {
            ChangedFiles.Skip => $"{cause} They were not loaded again.",
            ChangedFiles.Append => $"{cause} They were loaded again, and no earlier rows were removed.",
            _ when canList => $"{cause} They were not loaded again. information_schema.files says what to do.",
            _ => throw new StorageException($"{cause} Nothing was loaded. To leave them out, run the statement once with ON CHANGE SKIP. "
                + "To load them, delete their earlier rows, and then run it with ON CHANGE APPEND."),
        };
    }

    private sealed record SourceFile(ObjectInfo Object, ReadPosition Position, bool HasRecord)
    {
        public bool IsNew => Position.From == ReadPosition.None && !HasRecord;
    }
}
