using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Does in parts what does not fit into a task's memory: each part is a half of one that was too large.</summary>
public sealed class DividedTask(BatchInputs inputs, SortedResult sorted, TimeProvider time)
{
    // A task that needs more parts needs more memory, too.
    private const int MostParts = 64;

    /// <summary>What makes one state of those that <see cref="AddStatesAsync"/> and <see cref="AddMergedAsync"/> add: groups are merged by then.</summary>
    internal static string LastStep(ScanBlock scan) => scan.PartOf(0, 1) is null ? scan.MergeSql : $"SELECT {string.Join(", ", scan.Columns.Select(c => c.Name))} FROM {scan.Name}";

    /// <summary>Makes the states of a part of a scan's rows at a time, and adds them to a session as those of its stage.</summary>
    /// <exception cref="SqlMemoryException">The smallest part is still too large.</exception>
    internal async Task AddStatesAsync(TaskInput input, BatchPlan plan, BatchTaskRef task, CancellationToken cancellationToken)
    {
        var scan = plan.BlockOf(task.Stage);
        var states = await InPartsAsync(input, plan, TaskPart.Whole.Halves, scan.PartialSql, scan.Columns, (own, part) => inputs.AddForAsync(own, plan, task, part, cancellationToken), cancellationToken);
        if (scan.PartOf(0, 1) is not null)
        {
            states = await InPartsAsync(input, plan, [TaskPart.Whole], scan.MergeSql, scan.Columns, (own, part) =>
            {
                own.Session.AddPartials(scan, states, scan.PartOf(part.Number, part.Of));
                return Task.CompletedTask;
            }, cancellationToken);
        }

        input.Session.AddPartials(scan, states);
    }

    /// <summary>Merges the states of a part of the groups at a time, and adds what that gives to a session as the states of their stage.</summary>
    /// <exception cref="SqlMemoryException">The smallest part is still too large.</exception>
    internal async Task AddMergedAsync(TaskInput input, BatchPlan plan, BatchTaskRef task, CancellationToken cancellationToken)
    {
        var scan = plan.BlockOf(task.Stage);
        input.Session.AddPartials(scan, await InPartsAsync(input, plan, TaskPart.Whole.Halves, scan.MergeSql, scan.Columns, (own, part) => inputs.AddStatesAsync(own, plan, task, part, cancellationToken), cancellationToken));
    }

    /// <summary>Runs a step over a part of the groups at a time, and adds what that gives to a session for <see cref="GroupedStep.Sql"/>.</summary>
    /// <exception cref="SqlMemoryException">The smallest part is still too large.</exception>
    internal async Task AddGroupsAsync(TaskInput input, BatchPlan plan, JobRun run, GroupedStep step, CancellationToken cancellationToken)
    {
        await inputs.AddAsync(input, plan, run, step.Inputs, cancellationToken);
        foreach (var (groups, some) in step.Parts)
        {
            input.Session.AddDerived(some, await InPartsAsync(
                input, plan, TaskPart.Whole.Halves, some.Sql, some.Columns,
                (own, part) => inputs.AddAsync(own, plan, run, some.Inputs, cancellationToken, (groups, part)), cancellationToken));
        }
    }

    /// <summary>Sorts a part of a task's range at a time, and adds the rows to a session in their order, as <see cref="SortedResult.RowsOf"/> has them.</summary>
    /// <exception cref="SqlMemoryException">The smallest part is still too large.</exception>
    internal async Task AddSortedAsync(TaskInput input, BatchPlan plan, BatchTaskRef task, CancellationToken cancellationToken)
    {
        var rows = SortedResult.RowsOf(plan);
        input.Session.AddDerived(rows, await InPartsAsync(input, plan, TaskPart.Whole.Halves, plan.FinalSql, rows.Columns, (own, part) => sorted.AddRangeAsync(own, plan, task, part, cancellationToken), cancellationToken));
    }

    // Runs a query over each part of its input by itself, and gives the files in the order of the parts.
    private async Task<IReadOnlyList<string>> InPartsAsync(
        TaskInput whole, BatchPlan plan, IReadOnlyList<TaskPart> parts, string sql, IReadOnlyList<ColumnSchema> columns, Func<TaskInput, TaskPart, Task> addTables, CancellationToken cancellationToken)
    {
        var maxParts = plan.Stages.Any(stage => stage.Unbundled is not null) ? MostParts * StageBundles.MaxSplits : MostParts;
        var made = new List<string>();
        var waiting = new Stack<TaskPart>(parts.Reverse());
        while (waiting.TryPop(out var part))
        {
            var file = whole.Folder.File($"{Guid.NewGuid():n}.parquet");
            try
            {
                using var folder = TaskFolder.Create();
                using var session = TaskSessions.Open(plan.Options with { MemoryPerTask = whole.Session.MemoryLimit }, folder, time);
                var input = new TaskInput(session, folder);
                await addTables(input, part);
                session.Confine(file);
                await session.WriteExactAsync(sql, columns, file, cancellationToken);
                await inputs.EnsureUnchangedAsync(input, cancellationToken);
                whole.CountPart(input.Report);
                made.Add(file);
            }
            catch (SqlMemoryException) when (part.Of < maxParts)
            {
                foreach (var half in part.Halves.Reverse())
                    waiting.Push(half);
            }
        }

        return made;
    }
}
