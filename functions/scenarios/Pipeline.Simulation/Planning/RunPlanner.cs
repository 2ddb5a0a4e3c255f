using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Simulation.Ranks;
using Pipeline.Simulation.Running;
using Pipeline.Simulation.Spec;
using Pipeline.Storage;

namespace Pipeline.Simulation.Planning;

/// <summary>
/// Checks a simulation's spec against the app, fixes what its run needs at the start, and gives its tasks that same plan.
/// </summary>
internal sealed class RunPlanner(
    JobSpecs specs, IEnumerable<ProgramDefinition> definitions, IObjectStore store, CheckpointStore checkpoints, PeerExchange peers,
    TaskPlacement placement, Lazy<JobDatasets> datasets, Topology? topology = null, InstanceMemory? memory = null)
{
    private const string SourcesName = "sources";

    private readonly IReadOnlyList<ProgramDefinition> _programs = [.. definitions];

    // Of the job that was at work last: a program may have a matrix of a gigabyte in its plan, to be read once.
    private KnownSpec? _known;

    /// <summary>The fields of the specs of simulations.</summary>
    public SpecTable Fields => SimulationSpec.TableOf(_programs);

    /// <summary>The transport between hosts, unless it fails or a policy forbids it.</summary>
    public string Transport => IsDistributed ? peers.Preferred : BlobTransport.TransportName;

    private bool IsDistributed => topology is { IsSingleProcess: false };

    /// <summary>Seconds between checkpoints. On several instances this is also the length of a task, so the default is longer.</summary>
    public double CheckpointSeconds(SimulationSpec spec) =>
        IsDistributed && spec.HasDefaultCheckpointSeconds ? PeerPolling.TaskDuration.TotalSeconds : spec.Checkpoints.Seconds;

    /// <summary>Reads a spec that can run here, with the fewest hosts that it allows.</summary>
    /// <exception cref="SpecException">It cannot.</exception>
    public async Task<SimulationSpec> CheckAsync(JobSpec document, CancellationToken ct)
    {
        var (spec, _) = await OpenAsync(document, ct);
        await FindStartAsync(spec, ct);
        if (spec.Outputs.Dataset is { } target) await datasets.Value.CheckAsync(target, ct);
        var smallest = new LayoutPlanner(spec, await FindPoolAsync(ct)).Smallest();
        return spec with { Ranks = smallest.Ranks, Hosts = smallest.Hosts };
    }

    /// <inheritdoc cref="SimulationEngine.PrepareAsync"/>
    public async Task<SimulationShape> PrepareAsync(JobRun run, CancellationToken ct)
    {
        var document = await specs.ReadAsync(run.JobId, ct);
        var (spec, inputs) = await OpenAsync(document, ct);
        await LastRun.NoteAsync(store, run.JobId, run.Run, ct);
        var (last, pool) = (await FindStartAsync(spec, ct), await FindPoolAsync(ct));
        var layouts = new LayoutPlanner(spec, pool, last?.Step() ?? 0);
        layouts.Smallest();
        var transport = IsDistributed ? await peers.ChooseAsync(run, ct) : null;
        var sources = inputs.Remember(SourcesName, await SourcesAsync(document, spec, last, ct));
        if (spec.Auto.Any) inputs.Remember(LayoutChoice.Name, await ChooseAsync(layouts, run, transport, ct));
        await StoreInputsAsync(run, inputs, spec.Auto.Any ? WriteCondition.IfAbsent : WriteCondition.None, ct);
        var known = _known = spec.Auto.Any ? await LoadAsync(run, ct) : new KnownSpec(run, spec with { Sources = sources }, null);
        var shape = ShapeOf(known, pool) with { Start = (last?.Step() ?? 0) / known.Spec.InnerSteps, Transport = transport };
        if (last is not null) await checkpoints.CopyAsync(spec.From!, last, run, shape.Start, ct);
        return shape;
    }

    /// <summary>The spec of a run that has been prepared.</summary>
    public async Task<SimulationSpec> SpecOfAsync(JobRun run, CancellationToken ct) =>
        _known is { } known && known.Run == run ? known.Spec : (_known = await LoadAsync(run, ct)).Spec;

    private static string? HaloWarning(SimulationSpec spec) =>
        !spec.Auto.InnerSteps && spec.Plan.Grid is { } grid
        && grid.RankWork(spec.Layout) * spec.Ranks > 2 * grid.Cells && spec.InnerSteps > 1
            ? $"With {spec.InnerSteps} inner steps, the ranks spend most of their time on their halos. Use fewer, or 'auto'." : null;

    private SimulationShape ShapeOf(KnownSpec known, InstancePool pool)
    {
        var spec = known.Spec;
        var warnings = spec.Plan.Warnings.Concat([known.Choice?.Reason, HaloWarning(spec)]).OfType<string>().ToList();
        return new SimulationShape(
            spec.Hosts, 0, spec.Plan.Supersteps, spec.Checkpoints.Supersteps, CheckpointSeconds(spec),
            spec.Outputs.Every, spec.Plan.TimeUnit)
        {
            // A large state does not stay in memory between tasks, so it too needs long ones that end with a checkpoint.
            IsDistributed = IsDistributed || pool.InstanceBytes(spec.Plan, spec.Layout) > pool.Memory / 4,
            Choice = known.Choice,
            Spreads = spec.Hosts > 1 && spec.Hosts <= pool.Count && pool.Slots > pool.Count,
            Warnings = warnings.Count > 0 ? warnings : null,
        };
    }

    private Task<InstancePool> FindPoolAsync(CancellationToken ct) =>
        InstancePool.FindAsync(topology, placement, memory ?? InstanceMemory.Shared, ct);

    private async Task<LayoutChoice> ChooseAsync(LayoutPlanner layouts, JobRun run, TransportChoice? transport, CancellationToken ct)
    {
        try
        {
            return await layouts.ChooseAsync(() => ExchangeCost.MeasureOrFallBackAsync(
                peers, transport?.Current ?? BlobTransport.TransportName, $"{SimulationFiles.Messages(run.JobId, run.Run)}probe/", ct));
        }
        catch (SimulationException e)
        {
            throw new SpecException("/program", $"{e.Message} {e.Advice}".Trim());
        }
    }

    private async Task StoreInputsAsync(JobRun run, ProgramInputs inputs, WriteCondition condition, CancellationToken ct)
    {
        try
        {
            using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(inputs.Opened, StoredJson.Options));
            await store.WriteAsync(JobFiles.Container, SimulationFiles.Inputs(run.JobId, run.Run), json, condition, ct);
        }
        catch (ConditionFailedException)
        {
            // Another execution of this task has measured too, and its choice holds.
        }
    }

    private async Task<KnownSpec> LoadAsync(JobRun run, CancellationToken ct)
    {
        var json = await store.TryReadAsync(SimulationFiles.Inputs(run.JobId, run.Run), ct);
        var inputs = new ProgramInputs(store, json is null ? null : JsonSerializer.Deserialize<Dictionary<string, string>>(json));
        var document = await specs.ReadAsync(run.JobId, ct);
        var spec = await SimulationSpec.ReadAsync(document, _programs, inputs, ct);
        var sources = inputs.Recall<List<string>>(SourcesName) ?? SimulationJobKind.DatasetsOf(document);
        return new KnownSpec(run, spec with { Sources = sources }, inputs.Recall<LayoutChoice>(LayoutChoice.Name));
    }

    private async Task<List<string>> SourcesAsync(
        JobSpec document, SimulationSpec spec, CheckpointStore.CheckpointNote? last, CancellationToken ct)
    {
        var own = SimulationJobKind.DatasetsOf(document);
        return last is null ? own : [.. own.Union(last.Sources ?? SimulationJobKind.DatasetsOf(await specs.ReadAsync(spec.From!, ct)))];
    }

    // The checkpoint that the job goes on from; null if it starts anew.
    private async Task<CheckpointStore.CheckpointNote?> FindStartAsync(SimulationSpec spec, CancellationToken ct)
    {
        if (spec.From is not { } from) return null;
        var last = await checkpoints.LastAsync(from, ct) ?? throw Fault($"Job '{from}' has no checkpoint to resume from.");
        if (last.Program != spec.Program) throw Fault($"Job '{from}' runs the program '{last.Program}', not '{spec.Program}'.");
        var step = last.Step();
        if (step % spec.InnerSteps != 0)
            throw Fault($"The checkpoint of job '{from}' is at step {step}, not a multiple of {spec.InnerSteps} inner steps.");
        try
        {
            var checkpoint = await checkpoints.ReadAsync(from, last.Run, last.Superstep, ct);
            if (spec.Plan.Target?.FindMismatch(step, checkpoint.Time, spec.InnerSteps) is { } mismatch) throw Fault(mismatch);
        }
        catch (LostException e)
        {
            throw Fault(e.Message);
        }

        return step < spec.StepOf(spec.Plan.Supersteps) ? last
            : throw Fault($"Job '{from}' already reached step {step}, at or beyond the end of this job. Use more steps.");

        static SpecException Fault(string message) => new("/from", message);
    }

    // Files are opened once, when the job is submitted, where it begins soon and on the same host.
    private async Task<OpenedSpec> OpenAsync(JobSpec spec, CancellationToken ct)
    {
        if (spec.Find<OpenedSpec>() is { } opened) return opened;
        var inputs = new ProgramInputs(store);
        return spec.Keep(new OpenedSpec(await SimulationSpec.ReadAsync(spec, _programs, inputs, ct), inputs));
    }

    private sealed record OpenedSpec(SimulationSpec Spec, ProgramInputs Inputs);

    private sealed record KnownSpec(JobRun Run, SimulationSpec Spec, LayoutChoice? Choice);
}
