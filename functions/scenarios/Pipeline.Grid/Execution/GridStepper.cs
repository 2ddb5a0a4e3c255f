using Pipeline.Grid.Assimilation;
using Pipeline.Grid.Auditing;
using Pipeline.Grid.Journaling;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Splitting;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;
using Pipeline.Jobs;

namespace Pipeline.Grid;

/// <summary>Brings a job's state up to date, and decides on the next step of its orchestration.</summary>
internal sealed class GridStepper(
    GridShards shards, GridSettings settings, GridWakeups wakeups, UnitPages pages, OutputTable table, Auditor auditor, EndedJobs ended)
{
    // What one step of the orchestration takes on: lists of numbers that fit into a message of Durable Functions.
    private const int MaxUnitsToValidate = 2_560;
    private const int PagesPerCommit = 16;

    private readonly Dispatcher _dispatcher = new(settings);

    /// <summary>Ends overdue results, registers and releases units, audits rows, and returns what is to be done.</summary>
    public async Task<GridStep> AdvanceAsync(JobRun run, GridShape shape, CancellationToken ct)
    {
        var all = await shards.AllAsync(ct);
        var usesJournals = all[0].UsesJournals;
        if (!usesJournals) wakeups.Looked(run.JobId);
        var views = AllOrNone(await Task.WhenAll(all.Select(shard => shard.ExecuteMergedAsync(TimeOutAndView, ct))));
        if (views.Count == 0) return Closed();

        if (views.Exists(view => view.IsReviewDue)) await ended.ReviewAsync(ct);
        var isAudited = views.Exists(view => view.Job.Audit.IsOpen);
        var needsPart = isAudited && await auditor.AuditAsync(run, shape, ct);
        if (await RegisterAsync(run, shape, views, ct) | await ReleaseAsync(run, shape, views, ct) | isAudited)
            views = AllOrNone(await shards.ExecuteAsync((t, _, _) => ShardView.Of(t, run, _dispatcher), ct));
        if (views.Count == 0) return Closed();

        var step = await FinishAsync(run, shape, views, Decide(shape, views, needsPart), ct);
        return usesJournals ? Pace(run, views, step) : step;

        ShardView? TimeOutAndView(GridTransaction transaction)
        {
            JobCommands.TimeOut(transaction, run.JobId, run.Run);
            return ShardView.Of(transaction, run, _dispatcher);
        }
    }

    private static List<ShardView> AllOrNone(IReadOnlyList<ShardView?> views) => views.Contains(null) ? [] : [.. views.OfType<ShardView>()];

    private static GridStep Closed() =>
        new(Tally.None, [], [], false, null, new JobError("The job is no longer open: it was closed, or another run of it has started."));

    private static Tally TallyOf(List<ShardView> views) => views.Aggregate(Tally.None, (sum, view) => sum + view.Tally);

    private static JobRow? FindTrial(List<ShardView> views) => views.Find(view => view.Job.ReleasedUnits is not null)?.Job;

    private static string? ErrorOf(List<ShardView> views) => views.Select(view => view.Error).FirstOrDefault(error => error is not null);

    private static List<string>? NotesOf(GridShape shape, List<ShardView> views)
    {
        var notes = new List<string>();
        if (FindTrial(views)?.ReleasedUnits is { } released && released < shape.Units)
            notes.Add($"only {released:N0} units are sent until one is valid");
        if (views.Sum(view => view.Job.Audit.Recomputed) is > 0 and var recomputed)
            notes.Add($"{recomputed:N0} units of caught or banned hosts sent again");
        if (ErrorOf(views) is { } error)
            notes.Add($"a result failed with: {Failures.Printable(error)}");
        return notes.Count == 0 ? null : notes;
    }

    private GridStep Decide(GridShape shape, List<ShardView> views, bool needsPart)
    {
        var tally = TallyOf(views);
        if (FindTrial(views) is { } job && Trial.Failure(job, shape, tally, ErrorOf(views)) is { } failure)
            return new GridStep(tally, [], [], false, null, failure);

        // Full parts, and what is left when all units have been decided. What waits for its part takes the place of units that could be
        // sent: never more than half of all.
        var ready = views.SelectMany(view => view.Ready).Order().ToList();
        var isLast = tally.Assimilated + ready.Count == shape.Units || tally.Failed > shape.MaxFailedUnits;
        var isFull = ready.Count >= Math.Min(settings.UnitsPerFile, Math.Max(1, settings.LiveUnits / 2));
        var isDue = needsPart || (shape.Table is not null && views.Exists(view => view.IsCommitDue));
        var assimilate = isFull || isLast || isDue ? ready.Take(settings.UnitsPerFile).ToList() : [];
        var validate = views.SelectMany(view => view.Validate).Order().Take(MaxUnitsToValidate).ToList();
        var isIdle = tally.InProgress + validate.Count + assimilate.Count == 0;
        var standstill = views.Select(view => isIdle ? view.Standstill : null).Concat(views.Select(view => view.Awaited))
            .FirstOrDefault(reason => reason is not null);
        var isFinished = tally.Assimilated == shape.Units && !views.Exists(view => view.Job.Audit.IsOpen);
        return new GridStep(tally, validate, assimilate, isFinished, views.Min(view => view.NextDeadline), Standstill: standstill)
        {
            Notes = NotesOf(shape, views),
        };
    }

    private async Task<GridStep> FinishAsync(JobRun run, GridShape shape, List<ShardView> views, GridStep step, CancellationToken ct)
    {
        if (!step.Finished) return step;
        var allowed = shape.NeedsAllUnits ? 0 : shape.MaxFailedUnits;
        if (!(step.Counts.Failed > allowed) && step.Counts.Done > 0 && shape.Table is { } name)
            await table.MarkCompleteAsync(name, ct);
        var recomputed = views.Sum(view => view.Job.Audit.Recomputed);
        return recomputed == 0 ? step : step with { Correction = await auditor.CorrectionAsync(run, recomputed, ct) };
    }

    private GridStep Pace(JobRun run, List<ShardView> views, GridStep step)
    {
        var now = views.Max(view => view.Now);
        var sinceReport = now - views.Max(view => view.Job.ReportedAt);
        if (!StepPace.CanWait(FindTrial(views) ?? views[0].Job, step.Counts, step.Validate.Count))
        {
            wakeups.Looked(run.JobId);
            // Another instance that has just woken the job does not do so again for the next reports.
            return sinceReport < GridWakeups.Interval ? WakingBy(now + GridWakeups.Interval) : step;
        }

        var validatesAt = views.Max(view => view.Job.JudgedAt) + StepPace.Interval;
        if (step.Validate.Count > 0 && now < validatesAt) return WakingBy(validatesAt) with { Validate = [] };
        return sinceReport < StepPace.Interval ? WakingBy(now + StepPace.Interval) : step;

        GridStep WakingBy(DateTimeOffset time) => step.NextDeadline < time ? step : step with { NextDeadline = time };
    }

    private async Task<bool> ReleaseAsync(JobRun run, GridShape shape, List<ShardView> views, CancellationToken ct)
    {
        if (FindTrial(views) is not { } job) return false;
        var tally = TallyOf(views);
        var isStalled = tally.Units > job.ReleasedUnits && !views.Exists(view => view.IsTrialActive)
            && Trial.Failure(job, shape, tally, reason: null) is null && !(tally.Failed > shape.MaxFailedUnits);
        if (tally.Done == 0 && !isStalled) return false;
        var count = tally.Done > 0 ? null : job.ReleasedUnits + job.Setup.TrialUnits;
        await shards.ExecuteAsync((t, _, _) => Trial.Release(t, run, count), ct);
        return true;
    }

    private async Task<bool> RegisterAsync(JobRun run, GridShape shape, List<ShardView> views, CancellationToken ct)
    {
        var (first, room) = (views.Min(view => view.Job.NextPage), settings.LiveUnits - views.Sum(view => view.LiveUnits));
        var end = Math.Min(shape.Pages, first + ((Math.Max(0, room) + Splitter.UnitsPerPage - 1) / Splitter.UnitsPerPage));
        foreach (var numbers in Enumerable.Range(first, Math.Max(0, end - first)).Chunk(PagesPerCommit))
        {
            var read = await Task.WhenAll(numbers.Select(page => pages.ReadAsync(run, page, ct)));
            await shards.ExecuteAsync((t, shard, count) =>
            {
                foreach (var (page, (files, units)) in numbers.Zip(read))
                    JobCommands.AddUnits(t, run.JobId, run.Run, page, files, [.. units.Where(unit => unit.Number % count == shard)]);
                return true;
            }, ct);
        }

        return end > first;
    }
}
