using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>
/// Lets the tasks of a large job read only their part of its plan. The outline is the plan without the files of its scans, which are in
/// pages beside it.
/// </summary>
internal sealed class PlanOutline(JobPlans plans)
{
    /// <summary>How the names of its files begin. They are deleted when the job ends.</summary>
    public const string Name = "outline";

    private const int TasksPerPage = 64;
    private const int MinTasks = 4 * TasksPerPage;

    /// <summary>Whether a plan has one. Bundles, which only local stores have, need all splits.</summary>
    public static bool IsNeededFor(BatchPlan plan) => plan.Cores == 0 && plan.Stages.Sum(stage => stage.Tasks.Count) > MinTasks;

    /// <summary>Stores it for a plan that has been stored. It may run twice.</summary>
    public async Task WriteAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        var pages = plan.Stages.Index().SelectMany(stage => stage.Item.Tasks.Chunk(TasksPerPage)
            .Select((tasks, page) => (Name: PageName(stage.Index, page), Tasks: tasks)));
        await Concurrent.ForEachAsync(pages, page => plans.WriteAsync(run, page.Tasks, ct, page.Name), ct);
        var outline = plan with
        {
            // One file still tells where the table is.
            Tables = [.. plan.Tables.Select(table => table.Partitioned ? table with { Files = [.. table.Files.Take(1)] } : table)],
            Stages = [.. plan.Stages.Select(stage => stage with { Tasks = [.. stage.Tasks.Select(task => task with { Files = [] })] })],
        };
        await plans.WriteAsync(run, outline, ct, Name);
    }

    /// <summary>The outline; the whole plan for an attempt that comes after the end of its job.</summary>
    public async Task<BatchPlan> ReadAsync(JobRun run, CancellationToken ct) =>
        await plans.FindAsync<BatchPlan>(run, Name, ct) ?? await plans.ReadAsync<BatchPlan>(run, ct);

    /// <summary>A plan or an outline with the files of a task's split, if it has one.</summary>
    public async Task<BatchPlan> WithSplitAsync(BatchPlan plan, BatchTaskRef task, CancellationToken ct)
    {
        if (task.IsRelay || plan.StageOf(task) is not BlockStage) return plan;
        var scan = StageBundles.ScanOf(plan, task.Stage);
        if (plan.Stages[scan].Tasks.ElementAtOrDefault(task.Index) is not { Files: [], Rows: > 0 }) return plan;
        var page = await plans.ReadAsync<BatchTask[]>(task.JobRun, ct, PageName(scan, task.Index / TasksPerPage));
        List<BatchTask> tasks = [.. plan.Stages[scan].Tasks];
        tasks[task.Index] = page[task.Index % TasksPerPage];
        return plan with { Stages = [.. plan.Stages.Select((stage, index) => index == scan ? stage with { Tasks = tasks } : stage)] };
    }

    private static string PageName(int stage, int page) => $"{Name}-{SqlText.Number(stage)}-{SqlText.Number(page)}";
}
