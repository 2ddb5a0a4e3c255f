using System.Collections.Concurrent;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>The last task of an import: adds the Parquet files that its run has written, and closes the receipts.</summary>
internal sealed class ImportCommitter(
    ImportPlan plan, ImportCommit run, DatasetCatalog catalog, TableCommitter tables, ImportReceipts receipts, UploadManifests manifests)
{
    private readonly List<ImportFile> _sources = [];
    private readonly List<ObjectInfo> _added = [];
    private readonly List<UploadCommit> _commits = [];
    private readonly HashSet<ImportFile> _known = [];
    private readonly ConcurrentDictionary<string, Delivery> _deliveries = new();
    private readonly Dictionary<string, int> _numbers = plan.Files.Index().ToDictionary(file => file.Item.Path, file => file.Index);

    private IObjectStore Store => catalog.Store;

    /// <summary>Deletes a file with real values, which must not stay beside a pseudonymised table.</summary>
    public static async Task RemoveOriginalAsync(
        IObjectStore store, DatasetPseudonyms pseudonyms, string dataset, ImportFile file, CancellationToken ct)
    {
        if ((await pseudonyms.FindAsync(dataset, ct)).Columns.Count > 0
            && (await store.FindAsync(DatasetFolders.Container, file.Path, ct))?.ETag == file.ETag)
            await store.DeleteAsync(DatasetFolders.Container, file.Path, ct);
    }

    /// <exception cref="StorageException">No file was added: one of an upload is rejected, or all of a batch of copies.</exception>
    public async Task<ImportOutcome> RunAsync(CancellationToken ct)
    {
        List<(ImportFile File, string Error)> rejected = [];
        if (plan.IsOfCopies)
            rejected = await new CopiedBatch(plan, catalog, tables, receipts).CommitAsync(FirstPartOf, CommitCopiesAsync, ct);
        else
            await CommitUploadAsync(ct);

        var outcome = Summarize([.. rejected.Select(one => Path.GetFileName(one.File.Path))]);
        try
        {
            await FinishAsync(ct);
            var columns = _commits.SelectMany(commit => commit.Columns).DistinctBy(column => column.Name).Select(ToResult).ToList();
            outcome = outcome with { Columns = await ResultSchemas.OffloadAsync(Store, run.JobId, columns, ct) };
        }
        catch (Exception e) when (_commits.Count > 0 && AfterCommit.IsOutage(e))
        {
            return outcome with { Outage = AfterCommit.Warning("import", e) };
        }

        return rejected.Count > 0 && rejected.Count == plan.Files.Count ? throw new StorageException(rejected[0].Error) : outcome;

        Task CommitCopiesAsync(ImportFile[] files) => CommitNewContentAsync(files, ct);
    }

    private static ResultColumn ToResult(ColumnSchema column) => new(column.Name, column.Type);

    private async Task CommitUploadAsync(CancellationToken ct)
    {
        try
        {
            await CommitAsync([.. plan.Files], await Concurrent.SelectAsync(plan.Files, file => DescribeAsync(file, ct), ct), null, ct);
        }
        catch (DeliveryConflictException)
        {
            // A rejected file is tried again as a copied one, which would replace the rows. The client has the originals.
            foreach (var file in plan.Files.Where(file => file.Terms is not null))
                await Store.DeleteIfMatchAsync(DatasetFolders.Container, file.Path, file.ETag, ct);
            throw;
        }
    }

    private async Task CommitNewContentAsync(ImportFile[] sources, CancellationToken ct)
    {
        var deliveries = await Concurrent.SelectAsync(sources, file => DescribeAsync(file, ct), ct);
        // An earlier attempt of this task may have committed them.
        var relations = catalog.Relations.ForStatement();
        var table = (await relations.FindStateAsync(plan.Dataset, ct)).Table;
        var logged = table?.LoggedObjects() ?? [];
        var uncommitted = deliveries.Where((_, i) => !logged.Contains(FirstPartOf(sources[i]))).ToList();
        var known = (await new KnownContent(catalog, tables, plan.Dataset).SettleAsync(table, uncommitted, ct))
            .ConvertAll(file => file.File.Path);
        _known.UnionWith(sources.IntersectBy(known, file => file.Path));
        // Recording the known files has made a new version.
        var resolved = table is not null && known.Count == 0 ? relations : null;
        if (sources.Except(_known).ToArray() is { Length: > 0 } others) await CommitAsync(others, deliveries, resolved, ct);
    }

    private async Task<Delivery> DescribeAsync(ImportFile file, CancellationToken ct)
    {
        if (_deliveries.TryGetValue(file.Path, out var described)) return described;
        var parts = new List<FileFindings>();
        foreach (var part in PartsOf(file))
            parts.Add(await WorkflowFiles.FindAsync<FileFindings>(Store, part.FindingsPath(), ct) ?? FileFindings.None);
        var hash = parts.Exists(part => part.Hash is null) ? null : await CombineAsync(parts.ConvertAll(part => part.Hash!), ct);
        var blob = new ObjectInfo(DatasetFolders.Container, file.Path, file.Length, file.ETag, default);
        // A file that is read in several parts has only plain values, so the parts differ only in their hashes.
        var findings = parts[0] with { Hash = hash };
        if (file.OwnOptions is { } own) findings = UploadChoices.Describe(findings, own, file.Options);
        return _deliveries[file.Path] = new Delivery(blob, findings) { Terms = file.Terms };
    }

    private async Task<string> CombineAsync(List<string> hashes, CancellationToken ct) => hashes.Exists(ContentHash.IsKeyed)
        ? await tables.Pseudonyms.KeyAsync(hashes.Aggregate((all, next) => ContentHash.Of(all + next)), ct)
        : hashes.Aggregate(BlockHash.Combine);

    private async Task CommitAsync(ImportFile[] sources, IEnumerable<Delivery> deliveries, RelationCatalog? resolved, CancellationToken ct)
    {
        var targets = sources.SelectMany(PartsOf, (file, part) => part.Target(file.Path)).ToList();
        // A part without rows leaves no file.
        var found = await Concurrent.SelectAsync(targets, path => Store.FindAsync(DatasetFolders.Container, path, ct), ct);
        var files = found.OfType<ObjectInfo>().ToList();
        var empty = sources.Select(file => DatasetFolders.DataName(file.Path))
            .Except(files.Select(file => DatasetUploads.ShownName(file.Path)));
        var byName = deliveries.ToDictionary(file => file.Name);
        var committer = plan.IsOfCopies ? new UploadCommitter(Store, catalog, tables) { Copies = byName, Resolved = resolved }
            : new UploadCommitter(Store, catalog, tables) { Imports = byName };
        _commits.Add(await committer.CommitAsync(
            plan.Dataset, files, plan.Replaces, ct, emptyFiles: [.. empty.Select(path => path[(plan.Dataset.Length + 1)..])]));
        _sources.AddRange(sources);
        _added.AddRange(files);
    }

    private IEnumerable<ImportPart> PartsOf(ImportFile file)
    {
        var parts = run.Whole.Contains(_numbers[file.Path]) ? [-1] : Enumerable.Range(0, file.Parts);
        return parts.Select(part => new ImportPart(run.JobId, run.Run, _numbers[file.Path], part));
    }

    // A file that was read as a whole may have been read in parts before.
    private IEnumerable<ImportPart> AllPartsOf(ImportFile file) =>
        Enumerable.Range(0, file.Parts).Select(part => new ImportPart(run.JobId, run.Run, _numbers[file.Path], part)).Union(PartsOf(file));

    private string FirstPartOf(ImportFile file) => PartsOf(file).First().Target(file.Path);

    private ImportOutcome Summarize(List<string> rejected)
    {
        var warnings = _commits.SelectMany(commit => commit.Summary.Warnings).ToList();
        if (_known.Count > 0)
            warnings.Insert(0, $"Not loaded again, as their content is known: {FileNames.Some([.. _known.Select(file => file.Path)])}.");
        if (rejected.Count > 0)
            warnings.Insert(0, $"Rejected: {FileNames.Some(rejected)}. 'pipeline datasets {plan.Dataset}' has the reasons.");
        var rows = _commits.Sum(commit => commit.Summary.RowsAdded);
        return new ImportOutcome([], [.. _added.Take(100).Select(file => file.Path)], rows, _added.Sum(file => file.Length))
        {
            FileCount = _added.Count,
            Summary = new UploadSummary(rows, _commits.Sum(commit => commit.Summary.RowsRemoved), ReadWarnings.Join(null, warnings) ?? []),
        };
    }

    private async Task FinishAsync(CancellationToken ct)
    {
        await Concurrent.ForEachAsync(_sources.Concat(_known), async source =>
        {
            await RemoveOriginalAsync(Store, tables.Pseudonyms, plan.Dataset, source, ct);
            await receipts.CloseAsync(source.Path, new ImportedFile(source.ETag), ct);
        }, ct);
        await RemoveUnusedPartsAsync(ct);

        // The subscribers' jobs warn of the files that are listed by then.
        var loaded = _sources.Concat(_known).Select(file => (file.Path, file.ETag)).ToHashSet();
        if (plan.IsOfCopies && loaded.Count == plan.Files.Count && await receipts.Lists.TryClearAsync(plan.Dataset, loaded, ct))
        {
            if (_commits is [{ HasAdded: true, Table: { } table }] && await manifests.TryWriteAsync(table, ct)) return;
        }
        else if (plan.IsOfCopies || await Store.FindAsync(DatasetFolders.Container, UnloadedList.PathOf(plan.Dataset), ct) is not null)
        {
            var open = new OpenFiles { Imported = [.. plan.Files.Select(file => file.Path)], Loaded = loaded };
            await new ArrivalInspector(catalog, receipts).InspectAsync(plan.Dataset, open, ct);
        }

        await manifests.WriteAsync(plan.Dataset, ct);
    }

    // The Parquet files of rejected and known files, unless an earlier attempt has committed them.
    private async Task RemoveUnusedPartsAsync(CancellationToken ct)
    {
        if (_sources.Count == plan.Files.Count) return;
        var logged = (await tables.FindLogAsync(plan.Dataset, ct))?.LoggedObjects() ?? [];
        var targets = plan.Files.Except(_sources).SelectMany(AllPartsOf, (file, part) => part.Target(file.Path));
        await Concurrent.ForEachAsync(targets.Except(logged), path => Store.DeleteAsync(DatasetFolders.Container, path, ct), ct);
    }
}
