using System.Globalization;
using Pipeline.Grid.Applications.Modules;
using Pipeline.Grid.Auditing;
using Pipeline.Grid.Browsers;
using Pipeline.Grid.Spec;
using Pipeline.Grid.Splitting;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Grid;

/// <summary>Grid jobs: work for volunteers that no one has to trust.</summary>
internal sealed class GridJobKind(GridEngine engine, IObjectStore store) : IJobKind, IReviewedOutputs
{
    /// <inheritdoc/>
    public string Kind => "grid";

    /// <inheritdoc/>
    public string Orchestrator => GridOrchestrator.Name;

    /// <inheritdoc/>
    public SpecTable Fields => engine.Fields;

    /// <inheritdoc/>
    public Task ValidateAsync(JobSpec spec, CancellationToken cancellationToken) => CheckAsync(spec, cancellationToken);

    /// <inheritdoc/>
    public async Task<JobPlan> PlanAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        var (read, size) = await MeasureAsync(await CheckAsync(spec, cancellationToken), cancellationToken);
        var (units, flops, memory, _) = size;
        var policy = read.Policy;
        var compute = new PlanStage("compute", [], units, 0, 0, 0,
        [
            $"{units:N0} work units of {read.Application.Name} version {read.Application.Version}, about {Quantity(flops / Math.Max(1, units))} operations and up to {ByteSize.Format(memory)} of memory each",
            $"{policy.TargetResults} results per work unit, of which {policy.MinQuorum} must agree; "
                + $"deadline {Duration.Format(policy.DelayBound)} each",
            policy.Adaptive is { } adaptive
                ? string.Create(CultureInfo.InvariantCulture, $"a host with {adaptive.After} consecutive valid results needs no second "
                    + $"result, except for {adaptive.SpotCheck:0.#%} spot checks")
                : "every result needs a quorum",
            .. engine.AllowsSoleQuorum(read) ? [GridProgress.SoleQuorum] : Array.Empty<string>(),
            .. await ModuleHosts.DescribeAsync(read, size, engine.AllowsBrowsers, store, cancellationToken),
        ]);
        return new JobPlan(spec.Kind, spec.Name, $"Volunteers compute {units:N0} work units of {read.Application.Name}.", [compute], [], []);
    }

    /// <inheritdoc/>
    public DataUse Use(JobSpec spec, string by)
    {
        var read = engine.Read(spec);
        return new DataUse(by, read.Inputs(), read.Output is { } output ? [DataUse.Dataset(output.Name)] : [])
        {
            LeavesBy = ["volunteers, whose computers may be anywhere"],
            IsPublic = true,
        };
    }

    Task<JobOutput> IReviewedOutputs.WithWarningsAsync(string jobId, JobOutput output, CancellationToken ct) =>
        EndedJobs.WithWarningAsync(store, jobId, output, ct);

    private async Task<(GridSpec Spec, JobSize Size)> MeasureAsync(GridSpec spec, CancellationToken cancellationToken)
    {
        try
        {
            return await engine.MeasureAsync(spec, cancellationToken);
        }
        catch (InvalidDataException e)
        {
            throw new SpecException("/input", e.Message);
        }
    }

    private async Task<GridSpec> CheckAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        var read = engine.Read(spec);
        if (read.Source.File is { } file && await AsIsFiles.FindAsync(store, file, cancellationToken) is null)
            throw new SpecException("/input/file", ModuleInputs.NoFile(file));
        if (read.Source.Dataset is { } dataset && !(await RelationProbe.ReadAsync(store, dataset, cancellationToken)).HasObjects)
            throw new SpecException("/input/dataset", $"There is no dataset '{dataset}'. Upload it first.");
        await engine.CheckOutputAsync(read, cancellationToken);
        return read;
    }

    private static string Quantity(double number) => number.ToString("0.##e0", CultureInfo.InvariantCulture);
}
