using System.Collections.Concurrent;

namespace Pipeline.Storage;

/// <summary>Finds and erases people in datasets.</summary>
internal sealed class DatasetSubjects(
    IObjectStore store, TableEraser tables, DatasetListing listing, SubjectMentions mentions) : ISubjectKeeper
{
    private const int ParallelFiles = 4;

    public string Place => DatasetFolders.Container;

    public async Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken) =>
        await store.ListAsync(DatasetFolders.Container, "", cancellationToken).Where(f => f.Path.Contains('/', StringComparison.Ordinal))
            .Select(f => f.Path.Split('/')[0]).Distinct().ToListAsync(cancellationToken);

    public Task<long> FindAsync(string name, DataSubject subject, TextWriter? rows, CancellationToken cancellationToken) => tables.FindAsync(name, subject, rows, cancellationToken);

    public async Task<IReadOnlyList<SubjectRest>> EraseAsync(string name, DataSubject subject, CancellationToken cancellationToken) =>
        [.. await tables.EraseAsync(name, subject, cancellationToken), .. await MentionsAsync(name, subject, cancellationToken)];

    /// <inheritdoc cref="TableEraser.TraceAsync"/>
    public Task<SubjectTrace?> TraceAsync(string name, DataSubject subject, CancellationToken ct) => tables.TraceAsync(name, subject, ct);

    public async Task<IReadOnlyList<SubjectRest>> OthersAsync(DataSubject subject, CancellationToken cancellationToken) =>
        [.. (await new SchemaFiles(store).ListAsync(cancellationToken)).SelectMany(schema => SubjectDefinitions.Of(schema, subject))];

    // RENAME and UNDROP copy a table's history before the commit that refers to the copy.
    private static bool IsOfInterruptedCopy(string path, DeltaSnapshot? table) =>
        path.Contains($"/{DeltaPath.Log}/{DeltaPath.HistoryPrefix}", StringComparison.Ordinal)
        && !(table?.Layout.History is { } history && path.Contains(DeltaPath.InHistory("", history.Id), StringComparison.Ordinal));

    // The file's writer may be alive, and deleting the file would corrupt the table.
    private static SubjectRest Uncommitted(string name) => new(
        $"files in the folder of '{name}' that a running or interrupted statement has not committed",
        "until VACUUM or DROP TABLE deletes those files, which both spare for two days; erase again if the statement commits");

    // A file whose copy is deferred counts for the table that has it, and not for the folder that it is in.
    private async Task<List<ObjectInfo>> ListFilesAsync(string name, DeltaSnapshot? table, CancellationToken ct)
    {
        var pins = CopyPins.Of(store);
        var deferred = (await pins.ForAsync(name, ct)).SelectMany(pin => pin.Pairs()).Select(file => file.Copy);
        var own = await pins.ListOwnAsync(name, table, ct);
        var others = await Concurrent.SelectAsync(
            deferred.Except(own.Select(file => file.Path)).ToList(), path => store.FindAsync(DatasetFolders.Container, path, ct), ct);
        return [.. own, .. others.OfType<ObjectInfo>()];
    }

    // Searches the whole folder, whichever version a file belongs to.
    private async Task<IEnumerable<SubjectRest>> MentionsAsync(string name, DataSubject subject, CancellationToken ct)
    {
        var table = await listing.Log.FindAsync(name, ct);
        var earlier = table?.Departed().Select(file => DeltaPath.ToObject(name, file.Path)).ToHashSet() ?? [];
        var logged = table?.LoggedObjects() ?? [];
        var (columns, rests) = (new ConcurrentBag<string>(), new ConcurrentBag<SubjectRest>());
        var inHistory = false;
        var files = (await ListFilesAsync(name, table, ct))
            .Where(file => !DatasetFolders.IsPart(file.Path) && file.Path != DatasetFolders.ViewOf(name));
        await Parallel.ForEachAsync(files, new ParallelOptions { MaxDegreeOfParallelism = ParallelFiles, CancellationToken = ct },
            SearchAsync);

        var found = rests.Distinct().OrderBy(rest => rest.Where, StringComparer.Ordinal).ToList();
        if (!columns.IsEmpty)
        {
            var shown = columns.Distinct()
                .Select(stored => table is { HasSchema: true }
                    ? table.Columns.FirstOrDefault(c => c.StoredName == stored)?.Name ?? stored : stored);
            found.Insert(0, SubjectMentions.Rest(shown.Order(StringComparer.Ordinal), $"dataset '{name}'",
                "change those rows and erase again"));
        }

        if (table is not null) found.AddRange(SubjectDefinitions.Of(table, subject));
        else if (await ViewFiles.FindAsync(store, name, ct) is { } view) found.AddRange(SubjectDefinitions.Of(name, view, subject));
        if (inHistory && found.Count == 0)
            found.Add(new SubjectRest($"earlier versions or the log of dataset '{name}'", "until they expire or the dataset is deleted"));
        return found;

        void AddCurrent(IEnumerable<string> hits, bool inFile)
        {
            foreach (var hit in hits) columns.Add(hit);
            if (inFile) rests.Add(new SubjectRest($"file names, partitions or raw files of dataset '{name}'", "until they are deleted"));
        }

        async ValueTask SearchAsync(ObjectInfo file, CancellationToken token)
        {
            var isHistory = earlier.Contains(file.Path) || file.Path.Contains("/_delta_log/", StringComparison.Ordinal);
            var isParquet = file.Path.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase);
            // The originals of uploads are searched by their own task, which may be deleting them.
            if (!isParquet && !isHistory && TableFile.Is(file.Path) && !DatasetFolders.IsHiddenFile(file.Path)) return;
            try
            {
                var hits = isParquet ? await mentions.InColumnsAsync(file, subject, token) : [];
                var inFile = SubjectText.Names(file.Path[name.Length..], subject)
                    || (!isParquet && await mentions.InTextAsync(file, subject, token));
                if (!inFile && hits.Count == 0) return;
                if (IsOfInterruptedCopy(file.Path, table)) await listing.Log.Writer.DeleteAsync(file.Path, token);
                else if (isHistory) inHistory = true;
                else if (DatasetFolders.IsTableFile(file.Path) && !logged.Contains(file.Path)) rests.Add(Uncommitted(name));
                else AddCurrent(hits, inFile);
            }
            catch (ObjectNotFoundException)
            {
                // Deleted since it was listed.
            }
            catch (ConditionFailedException)
            {
                if (await store.FindAsync(file.Container, file.Path, token) is { } replaced && replaced.ETag != file.ETag)
                    await SearchAsync(replaced, token);
            }
            catch (Exception e) when (SubjectMentions.IsUnreadable(e))
            {
                rests.Add(new SubjectRest($"files of dataset '{name}' that could not be searched", "until they are replaced or deleted"));
            }
        }
    }
}
