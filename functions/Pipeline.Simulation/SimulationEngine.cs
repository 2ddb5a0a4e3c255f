using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Simulation.Running;
using Pipeline.Simulation.Spec;
using Pipeline.Storage;

namespace Pipeline.Simulation;

/// <summary>Does the work of the tasks of a simulation.</summary>
public sealed class SimulationEngine
{
    private readonly JobSpecs _specs;
    private readonly IReadOnlyList<ProgramDefinition> _programs;
    private readonly IObjectStore _store;
    private readonly CheckpointStore _checkpoints;
    private readonly LegRunner _legs;
    private readonly Publisher _publisher;
    private readonly FigureReader _figures;
    private readonly LeadHost _lead;
    private readonly bool _isDistributed;

    // Of the job that was at work last: a program may have a matrix of a gigabyte in its plan, to be read once.
    private KnownSpec? _spec;

    internal SimulationEngine(
        JobSpecs specs, IEnumerable<ProgramDefinition> programs, IObjectStore store, CheckpointStore checkpoints, LegRunner legs,
        Publisher publisher, FigureReader figures, LeadHost lead, Topology? topology)
    {
        (_lead, _isDistributed) = (lead, topology is { IsSingleProcess: false });
        (_specs, _programs, _store, _checkpoints, _legs, _publisher, _figures) = (specs, [.. programs], store, checkpoints, legs, publisher, figures);
    }

    /// <summary>The fields of the specs of simulations.</summary>
    internal SpecTable Fields => SimulationSpec.TableOf(_programs);

    /// <summary>Checks the spec, notes the versions of the files that it names, and copies the checkpoint that the job goes on from, so
    /// that it is the job's own.</summary>
    /// <exception cref="SpecException">The spec no longer holds.</exception>
    public async Task<SimulationShape> PrepareAsync(JobRun run, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(run);
        var (spec, inputs) = await OpenAsync(await _specs.ReadAsync(run.JobId, cancellationToken), cancellationToken);
        _spec = new KnownSpec(run, spec);
        await _store.WriteAsync(SimulationFiles.Inputs(run.JobId, run.Run), JsonSerializer.SerializeToUtf8Bytes(inputs.Opened, StoredJson.Options), cancellationToken);
        await LastRun.NoteAsync(_store, run.JobId, run.Run, cancellationToken);
        var start = 0L;
        if (spec.From is { } from)
            start = await CopyCheckpointAsync(run, spec, from, cancellationToken);
        return new SimulationShape(
            spec.Hosts, start, spec.Plan.Supersteps, spec.Checkpoints.Supersteps, CheckpointSeconds(spec), spec.Outputs.Every,
            spec.Plan.TimeUnit)
        {
            IsDistributed = _isDistributed,
        };
    }

    /// <summary>Computes a leg on this host.</summary>
    public async Task<LegReport> RunAsync(LegTask leg, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(leg);
        var spec = await SpecOfAsync(leg.JobId, leg.Run, cancellationToken);
        return leg is { IsDistributed: true, Host: 0 }
            ? await _lead.RunAsync(spec, leg, cancellationToken)
            : await _legs.RunAsync(spec, leg, null, cancellationToken);
    }

    /// <summary>Publishes the outputs of a leg.</summary>
    public async Task<PublishReport> PublishAsync(PublishTask task, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(task);
        return await _publisher.PublishAsync(await SpecOfAsync(task.JobId, task.Run, cancellationToken), task, cancellationToken);
    }

    /// <summary>Finds an image of a job: the last run's.</summary>
    /// <returns>Its path in the container of results; null where there is none of that number.</returns>
    public Task<string?> FindFrameAsync(string jobId, int number, CancellationToken cancellationToken) => _publisher.FindFrameAsync(jobId, number, cancellationToken);

    /// <summary>What a job has put out after a superstep; -1 for all.</summary>
    public Task<SimulationFigures> ReadFiguresAsync(string jobId, long after, CancellationToken cancellationToken) => _figures.ReadAsync(jobId, after, cancellationToken);

    /// <summary>Seconds between checkpoints. On several instances this is also the length of a task, so the default is longer.</summary>
    internal double CheckpointSeconds(SimulationSpec spec) =>
        _isDistributed && spec.HasDefaultCheckpointSeconds ? PeerPolling.TaskDuration.TotalSeconds : spec.Checkpoints.Seconds;

    internal async Task<SimulationSpec> ReadAsync(JobSpec spec, CancellationToken cancellationToken) => (await OpenAsync(spec, cancellationToken)).Spec;

    internal async Task<string?> FaultOfStartAsync(SimulationSpec spec, CancellationToken cancellationToken)
    {
        if (spec.From is not { } from)
            return null;
        if (await _checkpoints.LastAsync(from, cancellationToken) is not { } last)
            return $"Job '{from}' has no checkpoint to resume from.";
        if (last.Program != spec.Program)
            return $"Job '{from}' runs the program '{last.Program}', not '{spec.Program}'.";
        var step = last.Superstep * last.InnerSteps;
        if (step % spec.InnerSteps != 0)
            return $"The checkpoint of job '{from}' is at step {step}, not a multiple of {spec.InnerSteps} inner steps.";
        try
        {
            if (spec.Plan.Target is { } target
                && await _checkpoints.ReadAsync(from, last.Run, last.Superstep, cancellationToken) is { Time: var time }
                && target.FindMismatch(step, time, spec.InnerSteps) is { } mismatch)
                return mismatch;
        }
        catch (LostException e)
        {
            return e.Message;
        }
        return step >= spec.Plan.Supersteps * spec.InnerSteps ? $"Job '{from}' already reached step {step}, at or beyond the end of this job. Use more steps." : null;
    }

    private async Task<long> CopyCheckpointAsync(JobRun run, SimulationSpec spec, string from, CancellationToken cancellationToken)
    {
        if (await FaultOfStartAsync(spec, cancellationToken) is { } fault)
            throw new SpecException("/from", fault);
        var last = (await _checkpoints.LastAsync(from, cancellationToken))!;
        try
        {
            var snapshot = await _checkpoints.ReadAsync(from, last.Run, last.Superstep, cancellationToken);
            snapshot.Superstep = last.Superstep * last.InnerSteps / spec.InnerSteps;
            await _checkpoints.WriteAsync(run.JobId, run.Run, snapshot.Superstep, 0, 1, snapshot, cancellationToken);
            return snapshot.Superstep;
        }
        catch (LostException e)
        {
            throw new SpecException("/from", e.Message);
        }
    }

    private async Task<SimulationSpec> SpecOfAsync(string jobId, string run, CancellationToken cancellationToken)
    {
        var at = new JobRun(jobId, run);
        if (_spec is { } known && known.Run == at)
            return known.Spec;
        var noted = await _store.TryReadAsync(SimulationFiles.Inputs(jobId, run), cancellationToken);
        var inputs = new ProgramInputs(_store, noted is null ? null : JsonSerializer.Deserialize<Dictionary<string, string>>(noted, StoredJson.Options));
        var spec = await SimulationSpec.ReadAsync(await _specs.ReadAsync(jobId, cancellationToken), _programs, inputs, cancellationToken);
        _spec = new KnownSpec(at, spec);
        return spec;
    }

    // Files are opened once, when the job is submitted, where it begins soon and on the same host.
    private async Task<OpenedSpec> OpenAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        if (spec.Find<OpenedSpec>() is { } opened)
            return opened;
        var inputs = new ProgramInputs(_store);
        return spec.Keep(new OpenedSpec(await SimulationSpec.ReadAsync(spec, _programs, inputs, cancellationToken), inputs));
    }

    private sealed record OpenedSpec(SimulationSpec Spec, ProgramInputs Inputs);

    private sealed record KnownSpec(JobRun Run, SimulationSpec Spec);
}
