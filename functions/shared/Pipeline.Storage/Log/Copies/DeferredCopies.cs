namespace Pipeline.Storage;

/// <summary>Ends <see cref="CopyPin"/>s: by making their copies, or because their tables are gone. Each method may run twice.</summary>
internal sealed class DeferredCopies(DeltaLog log)
{
    private const string Container = DatasetFolders.Container;

    // Tools drop the table that they have swapped out right after the COMMIT.
    private static readonly TimeSpan s_delay = TimeSpan.FromMinutes(1);

    private readonly CopyPins _pins = CopyPins.Of(log.Store);

    /// <summary>The tables that were not dropped, and whose files other engines are waiting for.</summary>
    public async Task<IEnumerable<string>> ListDueAsync(DateTimeOffset now, CancellationToken ct) =>
        (await _pins.ListLinksAsync(CopyLink.OfLiveTables, now - s_delay, ct)).Select(link => link.Target).Distinct();

    /// <summary>Gives a table its own files, once it is published.</summary>
    public Task CompleteAsync(string target, CancellationToken ct) => CompleteAsync(target, keepsHistory: true, ct);

    /// <summary>
    /// Moves the files of dropped tables out of a folder that is about to get a table. Another engine's full VACUUM of that table would
    /// take them for orphans.
    /// </summary>
    /// <param name="source">The folder.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <param name="undropped">The dropped table that comes back, and so needs no files of its own; null for none.</param>
    public async Task ClearAsync(string source, CancellationToken ct, string? undropped = null)
    {
        var targets = (await _pins.InAsync(source, ct)).Select(one => one.Pin.Target).Distinct();
        foreach (var target in targets.Where(one => DroppedNames.Contains(one) && one != undropped)) await CompleteAsync(target, ct);
    }

    /// <summary>Makes the copies that would lose their originals if some files of a dataset were deleted or overwritten.</summary>
    public async Task UnpinAsync(string source, IReadOnlySet<string> paths, CancellationToken ct)
    {
        var targets = (await _pins.InAsync(source, ct)).Where(one => paths.Overlaps(one.Pin.Originals())).Select(one => one.Pin.Target);
        foreach (var target in targets.Distinct()) await CompleteAsync(target, keepsHistory: false, ct);
    }

    /// <summary>Deletes files of a table's earlier versions, so that neither their originals stay nor another table loses them.</summary>
    public async Task EraseAsync(string dataset, IEnumerable<string> logged, CancellationToken ct)
    {
        var paths = logged.Select(path => DeltaPath.ToObject(dataset, path)).ToHashSet();
        if (paths.Count == 0) return;
        await CompleteAsync(dataset, keepsHistory: false, ct);
        await UnpinAsync(dataset, paths, ct);
        foreach (var path in paths) await DeltaFiles.DeleteAsync(log.Store, dataset, path, ct);
    }

    /// <summary>Removes a pin, with those of its files that nobody else needs.</summary>
    public async Task ReleaseAsync(CopyLink link, CancellationToken ct)
    {
        var pin = await _pins.FindAsync(link.PinPath(), ct);
        var originals = pin?.Originals().ToList() ?? [];
        var left = await DeleteUnusedAsync(link.Source, originals, link, keepsHistory: true, ct);
        await _pins.Store.DeleteAsync(Container, link.PinPath(), ct);
        // Whoever has just given up the others may still have seen this pin.
        await DeleteUnusedAsync(link.Source, left, link, keepsHistory: true, ct);
        // If the pin is missing, an earlier attempt may have died here.
        if (pin is null || pin.Files.Values.Any(PinTombstones.HasUserValues))
            await new PinTombstoneEraser(log.Store, log).EraseAsync(link.Source, ct);
        await _pins.Store.DeleteAsync(Container, link.Path(), ct);
    }

    /// <summary>Releases those of a folder's pins from before a time that no table uses. Returns whether others remain.</summary>
    public async Task<bool> ExpireAsync(string source, DateTimeOffset before, CancellationToken ct)
    {
        var remains = false;
        foreach (var (_, link, at) in await _pins.InAsync(source, ct))
        {
            if (at >= before || (await _pins.ExistsAsync(link, ct) && await log.FindHeadAsync(link.Target, ct) is not null)) remains = true;
            else await ReleaseAsync(link, ct);
        }

        return remains;
    }

    private async Task CompleteAsync(string target, bool keepsHistory, CancellationToken ct)
    {
        if (await _pins.LinksOfAsync(target, ct) is not { Count: > 0 } links) return;
        var state = await log.FindStateAsync(target, ct);
        // A rename reserves its name before it pins anything, but a DROP writes its log last.
        if (state is NameState.Marked || (state is NameState.Unused && DroppedNames.Contains(target))) return;
        var needed = state.Table?.LoggedObjects() ?? [];
        foreach (var link in links)
        {
            var files = (await _pins.FindAsync(link.PinPath(), ct))?.Pairs().Where(file => needed.Contains(file.Copy)).ToList() ?? [];
            var copied = await Concurrent.SelectAsync(files, file => TryCopyAsync(file.Original, file.Copy, ct), ct);
            // If another has been quicker, an erasure or a deletion may have followed, which these copies must not undo.
            if (await _pins.ExistsAsync(link, ct)) await ReleaseAsync(link, ct);
            else await DeleteUnusedAsync(target, [.. copied.OfType<string>()], link, keepsHistory, ct);
        }
    }

    // Returns the copy if this call has made it.
    private async Task<string?> TryCopyAsync(string original, string copy, CancellationToken ct)
    {
        if (await _pins.Store.FindAsync(Container, copy, ct) is { Length: > 0 }) return null;
        try
        {
            await _pins.Store.CopyAsync(Container, original, copy, ct);
            return copy;
        }
        catch (ObjectNotFoundException)
        {
            return null; // The original was a deferred copy itself, so another pin has the bytes.
        }
    }

    // Returns the files that are still in use.
    private async Task<List<string>> DeleteUnusedAsync(
        string dataset, List<string> paths, CopyLink ending, bool keepsHistory, CancellationToken ct)
    {
        if (paths.Count == 0) return paths;
        HashSet<string> used;
        try
        {
            var table = await log.FindAsync(dataset, ct);
            used = (keepsHistory ? table?.LoggedObjects() : table?.CurrentObjects()) ?? [];
        }
        catch (DeltaException)
        {
            return paths; // They go when that dataset is deleted.
        }

        if (used.IsSupersetOf(paths)) return paths;
        used.UnionWith((await _pins.InAsync(dataset, ct)).Where(one => one.Link != ending).SelectMany(one => one.Pin.Originals()));
        await Concurrent.ForEachAsync(paths.Except(used), path => log.Store.DeleteAsync(Container, path, ct), ct);
        return paths.FindAll(used.Contains);
    }
}
