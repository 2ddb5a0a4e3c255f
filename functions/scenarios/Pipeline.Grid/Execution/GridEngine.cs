using System.Security.Cryptography;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Assimilation;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Spec;
using Pipeline.Grid.Splitting;
using Pipeline.Grid.State;
using Pipeline.Grid.Validation;
using Pipeline.Jobs;

namespace Pipeline.Grid;

/// <summary>Does the work of the tasks of a grid job. Each gives the same when it runs twice.</summary>
public sealed class GridEngine
{
    private readonly JobSpecs _specs;
    private readonly IReadOnlyList<IGridApplication> _applications;
    private readonly GridShards _shards;
    private readonly GridSettings _settings;
    private readonly GridStepper _stepper;
    private readonly Splitter _splitter;
    private readonly UnitPages _pages;
    private readonly UnitValidator _validator;
    private readonly Assimilator _assimilator;
    private readonly GridSweeper _sweeper;
    private readonly OutputTable _table;

    internal GridEngine(
        JobSpecs specs, IEnumerable<IGridApplication> applications, GridShards shards, GridSettings settings, GridStepper stepper,
        Splitter splitter, UnitPages pages, UnitValidator validator, Assimilator assimilator, GridSweeper sweeper, OutputTable table)
    {
        (_specs, _applications, _shards, _settings, _stepper) = (specs, [.. applications], shards, settings, stepper);
        (_splitter, _pages, _validator, _assimilator, _sweeper, _table) = (splitter, pages, validator, assimilator, sweeper, table);
    }

    /// <summary>Opens the job and splits its input into work units.</summary>
    public async Task<GridShape> SplitAsync(JobRun run, CancellationToken cancellationToken)
    {
        // A resumed job keeps its units, although its input may have changed.
        if (await _pages.FindShapeAsync(run, cancellationToken) is { } stored)
            return stored;
        var spec = await _splitter.ChooseVersionAsync(await ReadSpecAsync(run.JobId, cancellationToken), cancellationToken);
        var setup = new JobSetup(run.JobId, run.Run, spec.Project, new ApplicationVersion(spec.Application.Name, spec.Application.Version), spec.Policy, spec.Priority, spec.Seed ?? BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))));
        setup = setup with { RunsInBrowsers = await _splitter.RunsInBrowsersAsync(spec, cancellationToken), TrialUnits = spec.TrialUnits };
        await _shards.ExecuteAsync((t, _, _) => JobCommands.OpenJob(t, setup), cancellationToken);
        var shape = await _splitter.SplitAsync(run, spec, cancellationToken);
        shape = shape with
        {
            MaxFailedUnits = spec.MaxFailedUnits,
            NeedsAllUnits = spec.MaxFailedUnits is null,
            Table = spec.Output?.Name,
            AllowsSoleQuorum = AllowsSoleQuorum(spec),
        };
        if (spec.Output is not null)
            await _pages.WriteAsync(run, shape, cancellationToken);
        return shape;
    }

    /// <summary>Ends results whose deadline has passed, registers the next units, and tells what is to be done.</summary>
    public Task<GridStep> AdvanceAsync(JobRun run, GridShape shape, CancellationToken cancellationToken) =>
        _stepper.AdvanceAsync(run, shape, cancellationToken);

    /// <summary>Compares results and finds canonical ones.</summary>
    /// <returns>How many units were judged.</returns>
    public async Task<int> ValidateAsync(GridUnits task, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(task);
        var application = (await ReadSpecAsync(task.Job.JobId, cancellationToken)).Application;
        var judgements = new List<Judgement>();
        var waiting = await _shards.ExecuteAsync((t, _, _) => ShardView.ToValidate(t, task), cancellationToken);
        foreach (var batch in ResultFiles.InBatches(waiting.SelectMany(units => units), one => one.Unit))
        {
            judgements.AddRange(await Task.WhenAll(batch.Select(one =>
                _validator.JudgeAsync(application, one.Job, one.Unit, r => one.Suspects.Contains(r.Ordinal), cancellationToken))));
        }
        var judged = await _shards.ExecuteAsync((t, shard, shards) => JobCommands.Judge(t, task.Job.JobId, task.Job.Run, [.. judgements.Where(j => j.Unit % shards == shard)]), cancellationToken);
        return judged.Sum();
    }

    /// <summary>Writes units' canonical results into a part of the job's result, and removes their files.</summary>
    public async Task<PartReport> AssimilateAsync(GridUnits task, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(task);
        var spec = await ReadSpecAsync(task.Job.JobId, cancellationToken);
        if (spec.Output is not null)
            task = task with { Units = await _pages.ClaimAsync(task, cancellationToken) };
        var found = await _shards.ExecuteAsync((t, _, _) => ShardView.ToAssimilate(t, task), cancellationToken);
        var units = found.SelectMany(f => f.Units).ToList();
        var report = await _assimilator.WriteAsync(task.Job, task.Part, spec.Application, found[0].Job, units, cancellationToken);
        if (spec.Output is not null)
            await _table.AddAsync(task.Job, spec, task.Part, report, cancellationToken);
        await _shards.ExecuteAsync(
            (t, shard, shards) => JobCommands.Assimilated(t, task.Job.JobId, task.Job.Run, [.. task.Units.Where(u => u % shards == shard)]), cancellationToken);
        var kept = (await _shards.ExecuteAsync((t, _, _) => ShardView.ToAssimilate(t, task), cancellationToken)).SelectMany(f => f.Units).Select(u => u.Setup.Number).ToHashSet();
        await _sweeper.RemoveResultsAsync(task.Job, units.Where(u => !kept.Contains(u.Setup.Number)), cancellationToken);
        return report;
    }

    /// <summary>Closes the job: hosts are told to give up what they still have of it, and only its validated rows stay.</summary>
    public async Task CloseAsync(JobRun run, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(run);
        await _sweeper.CloseAsync(run.JobId, run.Run, cancellationToken);
    }

    /// <summary>The state of a restarted job before its last written part, whose task may not have finished.</summary>
    internal async Task<GridJobState> ResumeAsync(GridJobState start, CancellationToken ct) =>
        (await _pages.ReadPartsAsync(start.Run, ct)).SkipLast(1).Aggregate(start, (state, part) => state.With(part));

    /// <summary>The next step. A resumed job first repeats the task of a part that it does not know of.</summary>
    internal async Task<GridStep> AdvanceAsync(GridAdvance task, CancellationToken ct)
    {
        var step = await AdvanceAsync(task.Job, task.Shape, ct);
        if (task.NextPart is not { } next) return step;
        if (step.Error is not null) return step with { Error = JobRestarts.Stopped };
        // Read after the step: a part is written before its units count as assimilated.
        return await _pages.FindPartAsync(task.Job, next, ct) is { Units: { } units }
            ? step with { Assimilate = units, Finished = false } : step;
    }

    /// <summary>The fields of the specs of grid jobs.</summary>
    internal SpecTable Fields => GridSpec.TableOf(_applications);

    internal Task CheckOutputAsync(GridSpec spec, CancellationToken ct) =>
        spec.Output is { } output ? _table.CheckAsync(output, ct) : Task.CompletedTask;

    internal GridSpec Read(JobSpec spec) => spec.Once(s => GridSpec.Read(s, _applications));

    internal bool AllowsBrowsers => _settings.AllowsBrowsers;

    /// <summary>The spec with the version that a new job would get, and the job's size.</summary>
    internal async Task<(GridSpec Spec, JobSize Size)> MeasureAsync(GridSpec spec, CancellationToken cancellationToken)
    {
        spec = await _splitter.ChooseVersionAsync(spec, cancellationToken);
        return (spec, await _splitter.CountAsync(spec, cancellationToken));
    }

    /// <inheritdoc cref="GridShape.AllowsSoleQuorum"/>
    internal bool AllowsSoleQuorum(GridSpec spec) => spec.Policy.MinQuorum > 1 && !_settings.RequiresInvitations;

    private async Task<GridSpec> ReadSpecAsync(string jobId, CancellationToken cancellationToken) => Read(await _specs.ReadAsync(jobId, cancellationToken));
}
