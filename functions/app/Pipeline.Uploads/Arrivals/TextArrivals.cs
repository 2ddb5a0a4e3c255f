using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Finds, from their receipts, what has become of the files that an import job converts: text, JSON, Excel and so on.</summary>
internal sealed class TextArrivals(IObjectStore store, ImportReceipts receipts, ArrivalFolder folder)
{
    public async Task InspectAsync(CancellationToken ct)
    {
        // Spark writes an empty file for a partition without rows.
        var files = folder.Objects.Values.Where(file => ArrivalFolder.IsCandidate(file.Path) && TableFile.MayBe(file.Path))
            .Where(file => file.Length > 0 || !CommitManifests.IsOfSpark(file.Path)).ToList();
        if (files.Count == 0) return;
        // The index grows with the folder, and drops the files that it is not asked for.
        var (state, name) = (new ArrivalState(store), ReceiptIndex.NameOf(folder.Dataset));
        var index = folder.IsListed ? await ReceiptIndex.ReadAsync(state, name, ct) : new ReceiptIndex(state, name, []);
        await CloseUploadedAsync(files, ct);
        files.RemoveAll(file => IsSettled(file, index));
        var outcomes = await Concurrent.SelectAsync(files, file => FindOutcomeAsync(file, ct), ct);
        var notes = await Concurrent.SelectAsync(files, file => FindNoteAsync(file, ct), ct);
        var txtFiles = new List<ObjectInfo>();
        foreach (var (file, outcome, note) in files.Zip(outcomes, notes))
        {
            if (outcome?.Error is not null) await InspectRejectedAsync(file, outcome, ct);
            else if (outcome is not null) index.Add(file, DoneOf(file)!);
            else if (note is not null) InspectWaiting(file, note);
            else if (!TxtFiles.Is(file.Path)) InspectNew(file);
            else if (file.LastModified >= folder.Cutoff) txtFiles.Add(file);
        }

        await InspectTxtAsync(txtFiles, index, ct);
        if (folder.IsListed) await index.SaveAsync(ct);
    }

    private ObjectInfo? DoneOf(ObjectInfo file) => folder.Objects.GetValueOrDefault(ImportReceipts.DonePathOf(file.Path));

    private ObjectInfo? WaitingOf(ObjectInfo file) => folder.Objects.GetValueOrDefault(ImportReceipts.WaitingPathOf(file.Path));

    // A rejected file may have been uploaded since, with the options that it needs.
    private async Task CloseUploadedAsync(List<ObjectInfo> files, CancellationToken ct)
    {
        if (folder.Table is not { } table || folder.Stored.Entries.Count == 0) return;
        var loaded = table.Files.Values.ToLookup(UploadOrigin.NameOf, file => file.ModificationTime);
        foreach (var file in files.ToList())
        {
            if (folder.Stored.Find(file) is not { Cause: UnloadedCause.Rejected } entry
                || !loaded[Delivery.NameOf(file.Path)].Any(time => time > entry.Since.ToUnixTimeMilliseconds()))
                continue;
            await receipts.CloseAsync(file.Path, new ImportedFile(file.ETag), ct);
            files.Remove(file);
        }
    }

    private async Task InspectRejectedAsync(ObjectInfo file, ImportedFile outcome, CancellationToken ct)
    {
        if (!LoadOptions.HaveChanged(folder.Table, outcome.Revision))
        {
            folder.Reject(file, outcome.Error, outcome.Statistics);
            return;
        }

        await receipts.ReopenAsync(file.Path, DoneOf(file)!, ct);
        folder.Ready.Add(file);
    }

    private bool IsSettled(ObjectInfo file, ReceiptIndex index)
    {
        if (folder.FindRejection(file) is not { } rejected)
            return DoneOf(file) is { } done && index.Contains(file, done);
        folder.Keep(rejected);
        return true;
    }

    private async Task<ImportedFile?> FindOutcomeAsync(ObjectInfo file, CancellationToken ct)
    {
        if (DoneOf(file) is not { } done || await receipts.FindOutcomeAsync(file.Path, ct) is not { } outcome) return null;
        // In a copy of an earlier version's store, all objects have other ETags.
        var isCopy = done.LastModified < folder.Cutoff && file.LastModified <= done.LastModified && WaitingOf(file) is null;
        return outcome.ETag == file.ETag || isCopy ? outcome : null;
    }

    private async Task<WaitingFile?> FindNoteAsync(ObjectInfo file, CancellationToken ct) =>
        WaitingOf(file) is null ? null : await receipts.FindWaitingAsync(file.Path, ct);

    private void InspectWaiting(ObjectInfo file, WaitingFile note)
    {
        folder.Notes[file.Path] = note;

        // A client may still complete its upload, but does not take a day for that.
        if (note.IsHeld && folder.Now - file.LastModified < TimeSpan.FromDays(1)) folder.HasHeldFiles = true;
        else if (note.IsHeld) folder.Exclude(file, UnloadedCause.UploadIncomplete);
        else if (note.Started != file.ETag) folder.Ready.Add(file);
        else if (note.Failure is { } failure) folder.Exclude(file, UnloadedCause.ImportFailed, failure);
        else if (note.Job is null && WaitingOf(file)!.LastModified < folder.Cutoff) folder.Exclude(file, UnloadedCause.BeforeUpgrade);
        else folder.Importing.Add((file, note));
    }

    // Only its content tells whether a .txt file is a table. Any other is a raw file, and is listed only where rows are expected.
    private async Task InspectTxtAsync(List<ObjectInfo> files, ReceiptIndex index, CancellationToken ct)
    {
        var unread = files.FindAll(file => !index.Contains(file, file));
        var areDelimited = await Concurrent.SelectAsync(unread, file => TxtFiles.IsDelimitedAsync(store, file.Path, ct), ct);
        var tables = unread.Where((_, i) => areDelimited[i]).ToList();
        tables.ForEach(InspectNew);
        foreach (var file in files.Except(tables))
        {
            index.Add(file, file);
            if (folder.Table is not null && file.Length > 0) folder.Exclude(file, UnloadedCause.UnknownFormat);
        }
    }

    private void InspectNew(ObjectInfo file)
    {
        if (!receipts.CanNote(file.Path)) folder.Exclude(file, UnloadedCause.NameTooLong);
        else if (file.LastModified < folder.Cutoff) folder.Exclude(file, UnloadedCause.BeforeUpgrade);
        else folder.Ready.Add(file);
    }
}
