using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Finds and erases people in files that lie beside the tables of datasets: uploads that wait, and the originals of those that have become rows.</summary>
internal sealed class UploadSubjects(
    IObjectStore store, SubjectObjects objects, SubjectMentions mentions, DatasetListing listing, ImportReceipts receipts) : ISubjectKeeper
{
    private const string Parts = "/_parts/";

    public string Place => "uploads";

    public async Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken)
    {
        var datasets = new HashSet<string>(StringComparer.Ordinal);
        await foreach (var file in store.ListAsync(DatasetFolders.Container, "", cancellationToken))
        {
            if (IsOriginal(file.Path) || DatasetFolders.IsDataFile(file.Path) || DatasetFolders.IsTableFile(file.Path) || file.Path.Contains(Parts, StringComparison.Ordinal)) datasets.Add(file.Path.Split('/')[0]);
        }

        return [.. datasets];
    }

    public async Task<long> FindAsync(string name, DataSubject subject, TextWriter? rows, CancellationToken cancellationToken)
    {
        var count = 0L;
        await foreach (var (file, kind) in FilesAsync(name, cancellationToken))
        {
            // The rows of originals are in the table.
            if (kind != Kind.Waiting && (kind != Kind.Original || await receipts.IsDoneAsync(file, cancellationToken))) continue;
            try
            {
                count += await CountAsync(file, subject, rows, cancellationToken);
            }
            catch (StorageException e) when (!e.IsTransient)
            {
                // An erasure names it.
            }
        }

        return count;
    }

    public async Task<IReadOnlyList<SubjectRest>> EraseAsync(string name, DataSubject subject, CancellationToken cancellationToken)
    {
        var rest = new List<SubjectRest>();
        await foreach (var (file, kind) in FilesAsync(name, cancellationToken))
        {
            try
            {
                if (await EraseAsync(name, file, kind, subject, cancellationToken) is { } left) rest.Add(left);
            }
            catch (StorageException e) when (!e.IsTransient)
            {
                rest.Add(SubjectRest.Unsearched($"{file.Container}/{file.Path}", e));
            }
        }

        await EraseErrorsAsync(name, subject, cancellationToken);
        return [.. rest.Distinct()];
    }

    // The error of a rejected file may quote its values. The dates of a file that the erasure has deleted may be the person's.
    private async Task EraseErrorsAsync(string dataset, DataSubject subject, CancellationToken ct)
    {
        var erased = new HashSet<string>();
        foreach (var entry in (await UnloadedList.ReadAsync(store, dataset, ct)).Entries.Values)
        {
            if (!Quotes(entry) && (entry.Statistics is null || await store.FindAsync(DatasetFolders.Container, entry.Path, ct) is not null))
                continue;
            erased.Add(entry.Path);
            if (receipts.CanNote(entry.Path) && await receipts.FindOutcomeAsync(entry.Path, ct) is { Error: not null } outcome)
                await receipts.CloseAsync(entry.Path, outcome with { Error = entry.Explain().Reason, Statistics = null }, ct);
        }

        await UnloadedList.UpdateAsync(store, dataset, all => all.Select(WithoutValues), ct);

        bool Quotes(UnloadedEntry entry) => entry.Error is { } error && SubjectText.Names(error, subject);

        UnloadedEntry WithoutValues(UnloadedEntry entry) =>
            Quotes(entry) || erased.Contains(entry.Path) ? entry with { Error = null, Statistics = null } : entry;
    }

    private async Task<SubjectRest?> EraseAsync(string dataset, ObjectInfo file, Kind kind, DataSubject subject, CancellationToken cancellationToken)
    {
        if (kind == Kind.Part) return new SubjectRest($"parts of a file that is being uploaded to dataset '{dataset}', which cannot be searched", "until the upload is complete; then erase again");
        if (kind == Kind.Waiting) await objects.EraseAsync(file, subject, cancellationToken);
        if (kind == Kind.Waiting) return null;
        if (await CountAsync(file, subject, null, cancellationToken) == 0
            && !(kind == Kind.Original && await mentions.InTextAsync(file, subject, cancellationToken))) return null;
        if (kind == Kind.Uncommitted)
            return new SubjectRest($"a file that a job or stream has written for dataset '{dataset}' but not committed",
                "until it is committed, or for two days if its writer crashed; then erase again");
        if (!await receipts.IsDoneAsync(file, cancellationToken))
            return new SubjectRest($"a text file waiting to be imported into dataset '{dataset}'",
                "until it is imported; then erase again");
        await store.DeleteAsync(file.Container, file.Path, cancellationToken);
        return null;
    }

    private static bool IsOriginal(string path) => TableFile.Is(path) && !DatasetFolders.IsHiddenFile(path) && path.Contains('/', StringComparison.Ordinal);

    private async Task<long> CountAsync(ObjectInfo file, DataSubject subject, TextWriter? rows, CancellationToken ct)
    {
        if (!TableFile.Is(file.Path)) return await objects.FindAsync(file, subject, rows, ct);
        var options = LoadOptions.Of(await listing.Log.FindAsync(file.Path.Split('/')[0], ct));
        // A file that contradicts its table's rules is searched all the same.
        return await objects.FindInTextAsync(file, options.Complete(TextOptions.None, file.Path) with { Rules = null }, subject, rows, ct);
    }

    private async IAsyncEnumerable<(ObjectInfo File, Kind Kind)> FilesAsync(string name, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var table = await listing.Log.FindAsync(name, cancellationToken);
        var waiting =
            (await UnloggedFiles.FindAsync(store, name, table, cancellationToken)).Select(f => f.Path).ToHashSet(StringComparer.Ordinal);
        var known = table is null ? [] : table.Files.Keys.Concat(table.Removed.Keys).Select(k => DeltaPath.ToObject(name, k.Path)).ToHashSet(StringComparer.Ordinal);
        foreach (var file in await CopyPins.Of(store).ListOwnAsync(name, table, cancellationToken))
        {
            if (waiting.Contains(file.Path)) yield return (file, Kind.Waiting);
            else if (file.Path.Contains(Parts, StringComparison.Ordinal)) yield return (file, Kind.Part);
            else if (DatasetFolders.IsTableFile(file.Path) && !known.Contains(file.Path)) yield return (file, Kind.Uncommitted);
            else if (IsOriginal(file.Path)) yield return (file, Kind.Original);
        }
    }

    private enum Kind
    {
        /// <summary>A Parquet file that joins the table when its upload is closed.</summary>
        Waiting,

        /// <summary>A file as it was uploaded, of which an import makes rows.</summary>
        Original,

        /// <summary>A file of a table whose commit is to come.</summary>
        Uncommitted,

        /// <summary>A part of a larger file.</summary>
        Part,
    }
}
