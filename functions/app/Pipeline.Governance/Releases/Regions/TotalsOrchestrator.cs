using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Pipeline.Jobs;

namespace Pipeline.Governance;

/// <summary>Asks all regions at the same time, waits for those that add up, and has their answers put together.</summary>
public static class TotalsOrchestrator
{
    /// <summary>The orchestrator's function name.</summary>
    public const string Name = "TotalsJob";

    // A region that cannot be reached is asked again over half a minute; one that adds up, for half a day.
    private const int MostAway = 6;
    private const int MostQuestions = 720;

    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromMinutes(1);

    /// <summary>Runs the job.</summary>
    [Function(Name)]
    public static async Task<JobOutput> RunAsync([OrchestrationTrigger] TaskOrchestrationContext context, JobInput job)
    {
        context.EnsureIsOfThisRelease(job);
        var first = context.StartRun(job);
        var run = new JobRun(job.Id, first.Run);
        var progress = new JobProgress("plan");
        context.SetCustomStatus(new JobState(progress));
        var plan = await CallAsync<TotalsPlan>(nameof(TotalsActivities.PlanTotals), first, p => p.Error);

        progress = new JobProgress("ask", 1, 2, 0, plan.Regions.Count + 1);
        context.SetCustomStatus(new JobState(progress));
        var reports = await Task.WhenAll(plan.Regions.Select(AskAsync));
        if (reports.FirstOrDefault(r => r.Error is not null) is { Error: { } error })
            throw context.Fail(progress, error);
        var missing = reports.Where(r => r.State != RegionState.Answered).ToList();
        var note = missing.Count == 0 ? $"with {string.Join(", ", plan.Regions)}" : $"without {string.Join("; ", missing.Select(r => $"{r.Region}: {r.Reason}"))}";
        if (missing.Count == reports.Length || (missing.Count > 0 && !plan.IsPartial))
        {
            throw context.Fail(progress, new JobError(
                $"No totals from {string.Join("; ", missing.Select(r => $"{r.Region}: {r.Reason}"))}", "ask",
                Advice: plan.IsPartial ? "Submit the job again when a region responds." : "Submit the job again when all regions respond, or set \"missing\": \"partial\" to use the remaining ones."));
        }

        progress = progress with { Stage = "merge", StageNumber = 2, Note = note };
        context.SetCustomStatus(new JobState(progress));
        var merged = await CallAsync<TotalsOutcome>(
            nameof(TotalsActivities.MergeTotals), new TotalsMerge(run, [.. reports.Where(r => r.State == RegionState.Answered).Select(r => r.Region)]), m => m.Error);
        context.SetCustomStatus(new JobState(progress with { TasksDone = progress.TasksTotal }));
        return new JobOutput(merged.Columns, JobFiles.Results, [merged.File], 1, merged.Rows, merged.Bytes,
            new Dictionary<string, long> { ["regionsAsked"] = reports.Length, ["regionsAnswered"] = reports.Length - missing.Count });

        async Task<RegionReport> AskAsync(string region)
        {
            var (report, pause, away) = (new RegionReport(region, RegionState.Working, ""), s_firstPause, 0);
            for (var question = 1; question <= MostQuestions; question++)
            {
                report = await CallAsync<RegionReport>(nameof(TotalsActivities.AskRegion), new RegionQuestion(run, region, plan.Release), _ => null);
                away = report.State == RegionState.Away ? away + 1 : 0;
                if (report.Error is not null || report.State is RegionState.Answered or RegionState.Refused || away == MostAway)
                    break;
                await context.CreateTimer(pause, CancellationToken.None);
                pause = pause * 2 < s_longestPause ? pause * 2 : s_longestPause;
            }
            progress = progress with { TasksDone = progress.TasksDone + 1 };
            context.SetCustomStatus(new JobState(progress));
            return report;
        }

        async Task<T> CallAsync<T>(string activity, object input, Func<T, JobError?> errorOf)
        {
            try
            {
                var result = await context.CallActivityAsync<T>(activity, input, JobOrchestration.Retries);
                return errorOf(result) is { } refused ? throw context.Fail(progress, refused) : result;
            }
            catch (TaskFailedException e)
            {
                throw context.Fail(progress, JobOrchestration.ErrorOf(e, progress.Stage));
            }
        }
    }
}
