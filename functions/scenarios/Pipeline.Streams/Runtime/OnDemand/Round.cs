using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Pipeline.Streams;

/// <summary>
/// One pass over the running streams, level by level and inputs before shuffles. Each partition that it takes reads its source to the end,
/// lets the clock act, sends all output, and comes to rest with a <see cref="RestNote"/>. Only a backlog goes on afterwards.
/// </summary>
/// <remarks>
/// A round changes when work is done, and never its result: positions and output still commit in a partition's checkpoint. So two rounds
/// may run at once, and a round that dies leaves partitions without a note, which the next round takes.
/// </remarks>
internal sealed partial class Round(StreamCatalog catalog, PartitionWorkers workers, PartitionScheduler scheduler, WorkerServices services)
{
    private const int MaxParallelStreams = 4;
    private const int MaxParallelPartitions = 8;

    // For a view that another instance changes while its reader comes to rest.
    private const int MaxPasses = 3;

    private readonly ILogger _logger = services.Logger;
    private readonly RoundLogs _logs = new(services.Log);

    // The hubs of the views whose writers the round has run.
    private readonly ConcurrentDictionary<string, bool> _changed = new(StringComparer.Ordinal);
    private IReadOnlyList<ActiveStream> _running = [];
    private PartitionLeases.Listing? _leases;

    /// <summary>
    /// The streams whose partitions the round takes if they are due and have no owner. Without any, the round finishes only this
    /// instance's own work, and that of the streams above.
    /// </summary>
    public Func<ActiveStream, bool>? Wakes { get; init; }

    /// <inheritdoc cref="RoundInput.KeepsActive"/>
    public bool KeepsActive { get; init; }

    public async Task RunAsync(CancellationToken ct)
    {
        var streams = await catalog.StreamsAsync(ct);
        _running = [.. streams.Where(stream => stream.Definition.Status == StreamStatus.Running)];
        if (Wakes is not null && streams.Any(Wakes)) _leases = (PartitionLeases.Listing)await scheduler.ListAsync(ct);
        await Task.WhenAll(workers.All.Where(MustRelease).Select(workers.RemoveAsync));
        if (_leases is not null)
        {
            if (workers.All.Any(worker => worker.IsOwner)) await services.Gate.Leases!.RenewAsync(ct);
            await _leases.ReleaseUnusedAsync(workers.Active, ct);
            await scheduler.TendAsync(streams, _leases, ct);
        }

        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxParallelStreams, CancellationToken = ct };
        foreach (var level in Levels())
            await Parallel.ForEachAsync(level, options, RunStreamAsync);
        await workers.TrimAsync();
    }

    private bool MustRelease(PartitionWorker worker) =>
        !_running.Any(stream => stream.Name == worker.Place.Stream && stream.ETag == worker.Stream.ETag)
        || (worker.IsOwner ? _leases?.MayRetain(worker.Place) == false : !worker.IsResting && !worker.IsBusy);

    // Each stream comes after the streams of the views that it reads.
    private IEnumerable<List<ActiveStream>> Levels()
    {
        for (var left = _running.ToList(); left.Count > 0;)
        {
            var pending = left.Select(stream => stream.Compiled.View).OfType<string>().Select(ViewHub.NameOf).ToHashSet();
            var level = left.FindAll(stream => !stream.Definition.Hubs.Any(pending.Contains)) is [_, ..] ready ? ready : left;
            yield return level;
            left = [.. left.ExceptBy(level.Select(stream => stream.Name), stream => stream.Name)];
        }
    }

    private async ValueTask RunStreamAsync(ActiveStream stream, CancellationToken ct)
    {
        var wakes = Wakes?.Invoke(stream) == true;
        if (!wakes && !workers.All.Any(worker => worker.Place.Stream == stream.Name) && !stream.Definition.Hubs.Any(_changed.ContainsKey))
            return;
        try
        {
            var inputs = await InputsAsync(stream, ct);
            var notes = inputs.Concat(stream.Shuffles).ToDictionary(place => place, place => wakes ? NoteOf(place) : null);
            var due = await ChooseAsync(inputs, place => IsDueAsync(stream, place, wakes, notes[place], ct), ct);
            var starts = due.Count > 0 && wakes ? await FindFirstMessagesAsync(stream, notes, ct) : [];
            await SettleAsync(stream, due, _ => new RoundInput(_logs), ct);

            foreach (var place in due) notes[place] = wakes ? workers.Find(place)?.Note : null;
            var sent = SentBy(notes);
            due = await ChooseAsync(stream.Shuffles, async place => notes[place]?.Lacks(sent) == true
                || await IsDueAsync(stream, place, wakes, notes[place], ct), ct);
            await SettleAsync(
                stream, due, place => new RoundInput(_logs) { Sent = sent, FirstMessage = starts.GetValueOrDefault(place) }, ct);
            await scheduler.CorrectAsync(stream);
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            LogStream(e, stream.Name);
            await Task.WhenAll(workers.All.Where(one => one.Place.Stream == stream.Name && one.IsOwner).Select(workers.RemoveAsync));
        }
    }

    private async Task<List<StreamPlace>> InputsAsync(ActiveStream stream, CancellationToken ct) =>
        [.. (await stream.InputsAsync(services.Log, ct)).Select(input => stream.Place(StreamStage.Input, input))];

    private RestNote? NoteOf(StreamPlace place) => workers.Find(place) is { IsOwner: true } own ? own.Note : _leases!.NoteOf(place);

    private static Dictionary<int, long> SentBy(Dictionary<StreamPlace, RestNote?> notes) => notes
        .Where(one => one is { Key.Stage: StreamStage.Input, Value: not null })
        .ToDictionary(one => one.Key.Partition, one => one.Value!.Commit);

    // A partition of the shuffle that has all earlier messages need not scan those of other streams since its last one.
    private async Task<Dictionary<StreamPlace, long>> FindFirstMessagesAsync(
        ActiveStream stream, Dictionary<StreamPlace, RestNote?> notes, CancellationToken ct)
    {
        var sent = SentBy(notes);
        var current = stream.Shuffles.Where(place => !notes.ContainsValue(null) && !notes[place]!.Lacks(sent)).ToList();
        var ranges = await Task.WhenAll(current.Select(place => _logs.RangeAsync(services.Shuffle.Hub, place.Partition, ct)));
        return current.Zip(ranges).ToDictionary(one => one.First, one => one.Second.Last + 1);
    }

    private static async Task<List<StreamPlace>> ChooseAsync(
        IEnumerable<StreamPlace> places, Func<StreamPlace, Task<bool>> isDue, CancellationToken ct)
    {
        var all = places.ToList();
        var due = await Concurrent.SelectAsync(all, MaxParallelPartitions, async (place, _) => await isDue(place), ct);
        return [.. all.Where((_, index) => due[index])];
    }

    private async Task<bool> IsDueAsync(ActiveStream stream, StreamPlace place, bool wakes, RestNote? note, CancellationToken ct)
    {
        var worker = workers.Find(place);
        if (worker is { IsOwner: true }) return !worker.IsCatchingUp;
        if (wakes) return note is null ? _leases!.IsFree(place) : await HasWorkAsync(stream, place, note, ct);
        return worker?.Note?.DueAt <= services.Time.GetUtcNow()
            || (stream.ReadsViewAt(place) && stream.Definition.Hubs.Any(_changed.ContainsKey));
    }

    private async Task<bool> HasWorkAsync(ActiveStream stream, StreamPlace place, RestNote note, CancellationToken ct)
    {
        if (note.Definition != DefinitionOf(stream) || note.DueAt <= services.Time.GetUtcNow() || await HaveViewsChangedAsync(note, ct))
            return true;
        foreach (var (dataset, version) in note.Tables)
        {
            if (await services.References.VersionAsync(dataset, ct) != version) return true;
        }

        if (place.Stage == StreamStage.Shuffle || stream.ReadsViewAt(place)) return false;
        var (source, partition) = HubPartition.Of(place.Partition);
        var log = await _logs.RangeAsync(stream.Spec.Sources[source].Hub, partition, ct);
        var read = note.Positions.GetValueOrDefault(place.Partition, -1);
        // A log that ends before the position has been replaced, which the partition must report.
        return log.Last > read || (log.Last < read && log.Last >= log.First);
    }

    private async Task<bool> HaveViewsChangedAsync(RestNote note, CancellationToken ct)
    {
        foreach (var (view, version) in note.Views)
        {
            if ((await services.Heads.FindAsync(view, ct))?.Version != version) return true;
        }

        return false;
    }

    // A view that gets its first reader may have to publish its progress.
    private string DefinitionOf(ActiveStream stream) =>
        stream.Compiled.View is { } view && _running.Any(other => other.Definition.Hubs.Contains(ViewHub.NameOf(view)))
            ? $"{stream.ETag} read" : stream.ETag;

    private Task SettleAsync(ActiveStream stream, List<StreamPlace> places, Func<StreamPlace, RoundInput> inputOf, CancellationToken ct) =>
        Parallel.ForEachAsync(places, new ParallelOptions { MaxDegreeOfParallelism = MaxParallelPartitions, CancellationToken = ct },
            async (place, token) =>
            {
                var (worker, input) = (await workers.GetAsync(stream, place, token), inputOf(place) with { KeepsActive = KeepsActive });
                for (var pass = 1; await TrySettleAsync(worker, input, token); pass++)
                {
                    if (place.Stage == stream.LastStage && stream.Compiled.View is { } view) _changed[ViewHub.NameOf(view)] = true;
                    if (pass == MaxPasses || worker is not { IsResting: true, Note: { } note } || !await HaveViewsChangedAsync(note, token))
                        return;
                }
            });

    private async Task<bool> TrySettleAsync(PartitionWorker worker, RoundInput input, CancellationToken ct)
    {
        try
        {
            if (!await worker.TryAcquireAsync(ct)) return false;
            await worker.SettleAsync(input, DefinitionOf(worker.Stream), ct);
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            if (e is not (PartitionInterruptedException or RestartException))
                LogPartition(e, worker.Place.Stream, worker.Place.Origin(0).Place);
            await scheduler.RecoverAsync(worker);
            await worker.RestAsync();
        }

        // A partition that has failed may have published a checkpoint before.
        return true;
    }

    [LoggerMessage(10, LogLevel.Warning, "Could not find the work of stream '{Stream}'; retrying")]
    private partial void LogStream(Exception error, string stream);

    [LoggerMessage(11, LogLevel.Warning, "{Place} of stream '{Stream}' could not finish its work; retrying")]
    private partial void LogPartition(Exception error, string stream, string place);
}
