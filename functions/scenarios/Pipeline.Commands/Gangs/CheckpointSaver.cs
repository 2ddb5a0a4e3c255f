using Pipeline.Jobs;
using Pipeline.Storage;
using Listing = System.Collections.Generic.Dictionary<string, (long Length, System.DateTime Modified)>;

namespace Pipeline.Commands;

/// <summary>
/// Saves the checkpoint folders of a gang while it runs. A host takes a snapshot when its folder has changed and no file in it is open.
/// Host 0 proposes the latest snapshots, and commits them once every host has found its folder unchanged after the proposal. They were then
/// all current at one instant, so the ranks never resume from different steps.
/// </summary>
internal sealed class CheckpointSaver(
    IObjectStore store, GangAttempt attempt, GangBoard board, int host, CheckpointFolder folder, ProgramLog log, TimeProvider time)
{
    // File times advance in ticks of a few milliseconds, so a younger file could change again unnoticed.
    private static readonly TimeSpan s_minAge = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_warnAfter = TimeSpan.FromMinutes(2);

    private Checkpoint _start = null!;
    private Listing _saved = [];
    private IReadOnlyList<int>? _committed;
    private long? _behindSince;

    /// <summary>Saves the host's other files with the checkpoint.</summary>
    public OutputJournal? Outputs { get; init; }

    private HostState Own => board.States[host]!;

    public async Task RestoreAsync(CancellationToken ct)
    {
        _start = await store.ReadJsonAsync<Checkpoint>(JobFiles.Container, attempt.Start, StoredJson.Options, ct);
        var isResumed = _start.Layers.Count > 0;
        if (isResumed && Outputs is not null && !await Outputs.RestoreAsync(ct))
            await log.NoteAsync("Warning: the checkpoint is from version 1.2, so the other files from before it are lost.");
        _saved = await folder.RestoreAsync(store, _start, host, ct);
        if (host == 0 && isResumed)
            await log.NoteAsync("Restored the checkpoint.");
        else if (host == 0 && _saved.Count > 0)
            await log.NoteAsync("Starting from the local checkpoint.");
    }

    /// <summary>Saves until it is cancelled.</summary>
    public async Task RunAsync(ProcessScope processes, CancellationToken ct)
    {
        while (true)
        {
            await Task.Delay(GangBoard.Interval, time, ct);
            // In this order.
            var (proposed, listing) = (board.States[0]?.Proposed, folder.List());
            if (!CheckpointFolder.AreSame(listing, _saved))
                await TrySnapshotAsync(listing, processes, ct);
            else if (Own.IsChanging)
                board.Update(state => state with { IsChanging = false });
            else if (proposed?[host] == Own.Snapshot && Own.Confirmed?.SequenceEqual(proposed) != true)
                await ConfirmAsync(proposed, ct);
            if (host == 0)
                await LeadAsync(ct);
        }
    }

    // Every host confirms each checkpoint, also one whose ranks write no part of it.
    private async Task ConfirmAsync(IReadOnlyList<int> proposed, CancellationToken ct)
    {
        if (Outputs is not null && proposed.Any(version => version > 0))
            await Outputs.SaveAsync(ct);
        board.Update(state => state with { Confirmed = proposed });
    }

    private async Task TrySnapshotAsync(Listing? listing, ProcessScope processes, CancellationToken ct)
    {
        board.Update(state => state with { IsChanging = true });
        var now = time.GetUtcNow().UtcDateTime;
        // A program may rename its only file before it writes the next.
        if (listing is null || (listing.Count == 0 && !Directory.Exists(folder.Path)))
            return;
        if (listing.Values.Any(file => (now - file.Modified).Duration() < s_minAge) || processes.HasOpenFile(folder.Path))
            return;
        using var scratch = TaskFolder.Create();
        if (!await folder.TryPackAsync(listing, scratch.File("snapshot"), ct))
            return;
        var (before, confirmed) = (Own.Snapshot, Own.Confirmed?[host]);
        await using (var content = PortableFile.OpenRead(scratch.File("snapshot")))
            await store.WriteAsync(JobFiles.Container, attempt.SnapshotOf(host, before + 1), content, WriteCondition.None, ct);
        _saved = listing;
        board.Update(state => state with { Snapshot = before + 1, IsChanging = false });
        if (before > 0 && before != confirmed)
            await store.DeleteAsync(JobFiles.Container, attempt.SnapshotOf(host, before), ct);
    }

    private async Task LeadAsync(CancellationToken ct)
    {
        var states = board.States;
        int[] latest = [.. states.Select(state => state?.Snapshot ?? 0)];
        var isSettled = states.All(state => state is { IsChanging: false });
        _committed ??= new int[latest.Length];
        // A single host has just found its folder unchanged.
        if (states.Count == 1 && isSettled && !_committed.SequenceEqual(latest))
        {
            board.Update(state => state with { Proposed = latest });
            await ConfirmAsync(latest, ct);
        }
        if (Own.Proposed is { } proposed && !_committed.SequenceEqual(proposed)
            && board.States.All(state => state?.Confirmed?.SequenceEqual(proposed) == true))
            await CommitAsync(proposed, ct);
        else if (isSettled && Own.Proposed?.SequenceEqual(latest) != true)
            board.Update(state => state with { Proposed = latest });

        _behindSince = isSettled && _committed.SequenceEqual(latest) ? null : _behindSince ?? time.GetTimestamp();
        if (_behindSince is { } since && time.GetElapsedTime(since) > s_warnAfter)
        {
            _behindSince = null;
            await log.NoteAsync(
                $"The checkpoint has not been saved for {Duration.Format(s_warnAfter)}: its files are open, or keep changing.");
        }
    }

    private async Task CommitAsync(IReadOnlyList<int> versions, CancellationToken ct)
    {
        string?[] layer = [.. versions.Select((version, i) => version == 0 ? null : attempt.SnapshotOf(i, version))];
        await store.PutAsync(attempt.Saved, _start with { Layers = [.. _start.Layers, layer] }, ct);
        (_committed, _behindSince) = (versions, null);
        await log.NoteAsync("Saved the checkpoint.");
        // After a stop, the next attempt may have chosen the checkpoint before.
        if (await attempt.IsStoppedAsync(ct))
            return;
        foreach (var (i, version) in versions.Index())
        {
            var kept = attempt.SnapshotOf(i, version);
            await store.DeleteAllAsync(JobFiles.Container, attempt.SnapshotsOf(i), path => string.CompareOrdinal(path, kept) < 0, ct);
        }
    }
}
