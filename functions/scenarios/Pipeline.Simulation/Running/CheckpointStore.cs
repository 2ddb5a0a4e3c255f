using System.Globalization;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Simulation.Output;
using Pipeline.Simulation.Ranks;
using Pipeline.Simulation.Spec;
using Pipeline.Storage;

namespace Pipeline.Simulation.Running;

/// <summary>Checkpoints as blobs, one a host. A checkpoint counts once the orchestration has the word of all its hosts.</summary>
internal sealed class CheckpointStore(IObjectStore store)
{
    public Task WriteAsync(LegTask leg, int hosts, RankGroup group, CancellationToken ct) =>
        store.StreamAsync(SimulationFiles.Checkpoint(leg.JobId, leg.Run, group.Superstep, leg.Host, hosts), group.Save, ct);

    /// <summary>Gives a host's ranks their state. It opens the files of other hosts only if its own is not enough.</summary>
    /// <exception cref="LostException">A part is missing or damaged.</exception>
    public async Task RestoreAsync(LegTask leg, SimulationSpec spec, RankGroup group, CancellationToken ct)
    {
        try
        {
            var path = SimulationFiles.Checkpoint(leg.JobId, leg.Run, leg.Checkpoint, leg.Host, spec.Hosts);
            if (await StoredSnapshot.OpenAsync(store, [path], ct) is var own && own.Ranks == spec.Ranks)
            {
                own.Header.Superstep = leg.Checkpoint;
                group.Restore(own.Header, isOwn: true);
                return;
            }
        }
        catch (Exception e) when (e is LostException or SimulationException)
        {
            // Other hosts wrote it, or the program restores more than it saved. An error that remains is raised below.
        }

        group.Restore(await ReadAsync(leg.JobId, leg.Run, leg.Checkpoint, ct));
    }

    /// <summary>Opens a checkpoint, whose arrays are fetched when they are read.</summary>
    /// <exception cref="LostException">A part is missing or damaged.</exception>
    public async Task<Snapshot> ReadAsync(string job, string run, long superstep, CancellationToken ct)
    {
        var snapshot = (await StoredSnapshot.OpenAsync(store, await ListAsync(job, run, superstep, ct), ct)).Header;
        // A copy from another job may have been counted in other supersteps.
        snapshot.Superstep = superstep;
        return snapshot;
    }

    /// <summary>Makes another job's checkpoint that of a run.</summary>
    /// <exception cref="LostException">A part is missing.</exception>
    public async Task CopyAsync(string job, CheckpointNote last, JobRun to, long superstep, CancellationToken ct)
    {
        var folder = SimulationFiles.Checkpoint(to.JobId, to.Run, superstep);
        foreach (var path in await ListAsync(job, last.Run, last.Superstep, ct))
            await store.CopyAsync(JobFiles.Container, path, folder + Path.GetFileName(path), ct);
    }

    /// <summary>Names the job's last whole checkpoint.</summary>
    public Task AnnounceAsync(string job, CheckpointNote note, CancellationToken cancellationToken) =>
        store.WriteAsync(SimulationFiles.LastCheckpoint(job), JsonSerializer.SerializeToUtf8Bytes(note, StoredJson.Options), cancellationToken);

    /// <summary>The job's last whole checkpoint; null where there is none.</summary>
    public async Task<CheckpointNote?> LastAsync(string job, CancellationToken cancellationToken) =>
        await store.TryReadAsync(SimulationFiles.LastCheckpoint(job), cancellationToken) is { } json ? JsonSerializer.Deserialize<CheckpointNote>(json, StoredJson.Options) : null;

    // An attempt with another number of hosts may have left some files.
    private async Task<List<string>> ListAsync(string job, string run, long superstep, CancellationToken ct)
    {
        var paths = await store.ListSortedAsync(JobFiles.Container, SimulationFiles.Checkpoint(job, run, superstep), ct)
            .Select(blob => blob.Path).ToListAsync(ct);
        return paths.GroupBy(path => int.Parse(path.AsSpan(path.LastIndexOf('-') + 1), CultureInfo.InvariantCulture))
            .FirstOrDefault(files => files.Count() == files.Key)?.ToList()
            ?? throw new LostException($"The checkpoint of superstep {superstep} has only {paths.Count} of its parts.", checkpoint: true);
    }

    /// <summary>A job's last whole checkpoint.</summary>
    internal sealed record CheckpointNote(string Run, string Program, long Superstep, int InnerSteps)
    {
        /// <summary>The steps that its last superstep lacks.</summary>
        public long Shortfall { get; init; }

        /// <inheritdoc cref="SimulationSpec.Sources"/>
        public IReadOnlyList<string>? Sources { get; init; }

        public long Step() => (Superstep * InnerSteps) - Shortfall;
    }
}
