using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>An offer in a pool's queue. It is an empty blob whose name has all of this, so a listing is enough to choose one.</summary>
/// <param name="IsTaken">Whether a runner of that pool has the offer.</param>
/// <param name="Owner">A hash of the job's owner.</param>
/// <param name="Priority">The job's priority.</param>
/// <param name="Ticks">When the task was offered.</param>
/// <param name="Round">See <see cref="Offer.Round"/>. A late deletion of one round's entry spares the next.</param>
/// <param name="Runner">A hash of the label of the one runner that may take the offer; empty if any may.</param>
/// <param name="Id">The offer.</param>
/// <param name="JobId">The job.</param>
internal sealed record QueueEntry(bool IsTaken, string Owner, int Priority, long Ticks, int Round, string Runner, string Id, string JobId)
{
    public string Name => string.Create(
        CultureInfo.InvariantCulture, $"{(IsTaken ? "taken" : "open")}_{Owner}_{Priority}_{Ticks}_{Round}_{Runner}_{Id}_{JobId}.task");

    public static QueueEntry Of(Offer offer, bool isTaken) => new(
        isTaken, HashOf(offer.Owner?.Name), offer.Task.Priority, offer.OfferedAt.UtcTicks, offer.Round, HashOf(offer.Task.Runner),
        offer.Task.Id, offer.Task.JobId);

    public static string HashOf(string? name) => name is null ? "" : HexDigest.Of(name, 8);

    public static QueueEntry? Parse(string path) =>
        Path.GetFileNameWithoutExtension(path).Split('_', 8) is [var state, var owner, var p, var t, var r, var runner, var id, var job]
        && int.TryParse(p, CultureInfo.InvariantCulture, out var priority) && long.TryParse(t, CultureInfo.InvariantCulture, out var ticks)
        && int.TryParse(r, CultureInfo.InvariantCulture, out var round)
            ? new QueueEntry(state == "taken", owner, priority, ticks, round, runner, id, job)
            : null;
}

/// <summary>
/// A folder for each pool, with an entry for each task that waits for the pool or runs there. A scaler counts those entries. They are only
/// an index: the <see cref="Offer"/> decides, a poll deletes entries that contradict it, and a check adds missing ones.
/// </summary>
internal sealed class OfferQueues(IObjectStore store)
{
    /// <summary>The queue of a cluster's members. No pool can have this name.</summary>
    public const string Members = "_members";

    public static string FolderOf(string queue) => $"queues/{queue}/";

    /// <summary>The blob whose content changes whenever a queue gets a task.</summary>
    public static string DoorbellOf(string queue) => $"doorbells/{queue}";

    /// <summary>The open entries in the order in which they are taken. Owners with few running tasks come first.</summary>
    public static IEnumerable<QueueEntry> InTurn(IReadOnlyList<QueueEntry> entries)
    {
        var running = entries.Where(entry => entry.IsTaken).CountBy(entry => entry.Owner).ToDictionary();
        return entries.Where(entry => !entry.IsTaken).OrderByDescending(entry => entry.Priority).ThenBy(entry => entry.Ticks)
            .GroupBy(entry => entry.Owner).OrderBy(own => running.GetValueOrDefault(own.Key)).ThenBy(own => own.First().Ticks)
            .SelectMany(own => own);
    }

    public async Task<List<QueueEntry>> ListAsync(string queue, CancellationToken ct) => await store
        .ListAsync(RunnerFiles.Container, FolderOf(queue), ct).Select(blob => QueueEntry.Parse(blob.Path)).OfType<QueueEntry>()
        .ToListAsync(ct);

    /// <summary>The content of a queue's doorbell, in base64.</summary>
    public async Task<string> ReadDoorbellAsync(string queue, CancellationToken ct) =>
        Convert.ToBase64String(await store.TryReadAllAsync(RunnerFiles.Container, DoorbellOf(queue), ct) ?? []);

    public async Task AddAsync(string queue, QueueEntry entry, CancellationToken ct)
    {
        await store.WriteIdenticalAsync(RunnerFiles.Container, FolderOf(queue) + entry.Name, new MemoryStream(), ct);
        if (!entry.IsTaken)
            await store.TryWriteAsync(RunnerFiles.Container, DoorbellOf(queue), Guid.NewGuid().ToByteArray(), WriteCondition.None, ct);
    }

    public Task DeleteAsync(string queue, QueueEntry entry, CancellationToken ct) =>
        store.DeleteAsync(RunnerFiles.Container, FolderOf(queue) + entry.Name, ct);

    public Task DeleteAllAsync(string queue, CancellationToken ct) =>
        store.DeleteAllAsync(store.ListAsync(RunnerFiles.Container, FolderOf(queue), ct), ct);
}
