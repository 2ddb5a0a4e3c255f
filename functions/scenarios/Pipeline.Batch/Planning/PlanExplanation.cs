using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Puts a plan into the words of <c>POST /api/jobs/plan</c>.</summary>
internal static class PlanExplanation
{
    public static JobPlan Of(JobSpec spec, BatchPlan plan)
    {
        if (plan.Statement?.Streams is { Part: var part } streams)
        {
            var defines = $"Defines the {part.Definition.Stream!.Noun()} {part.Name}.";
            return new JobPlan(spec.Kind, spec.Name, defines, [], [], [.. streams.Notes, .. streams.Notices]);
        }

        var stages = Stages(plan);
        var tasks = stages.Sum(s => s.Tasks);
        var bytes = stages.Sum(s => s.Bytes);
        var summary = plan.Stages.Count == 0
            ? $"One task reads {ByteSize.Format(bytes)} and runs the whole query."
            : $"{tasks:N0} tasks in {stages.Count} stages read {ByteSize.Format(bytes)}, at most {plan.Options.ParallelTasks} at a time. Strategy: {string.Join(", ", Strategy(plan))}.";
        return new JobPlan(spec.Kind, spec.Name, summary, stages, [.. plan.Tables.Select(Explain)], plan.Notes);
    }

    // What the tasks do, by the names that the field has for it.
    private static IEnumerable<string> Strategy(BatchPlan plan)
    {
        var scans = plan.Graph.OfType<BlockStage>().ToList();
        var dealt = plan.Stages.Where(s => s.Shuffle is not null).Select(s => $"{Emitted(s)} by {s.Shuffle!.Table.Title}").Distinct()
            .ToList();
        if (dealt.Count > 0)
            yield return $"shuffle of {List(dealt)}";
        if (plan.Tables.Where(t => !t.Partitioned && scans.Exists(s => s.Inputs.Contains(t.Name, StringComparer.OrdinalIgnoreCase))).Select(t => t.Name).ToList() is { Count: > 0 } whole)
            yield return $"broadcast of {List(whole)}";
        if (scans.SelectMany(s => s.Block.Colocated ?? []).Select(t => t.Read.Table).Distinct().ToList() is { Count: > 0 } colocated)
            yield return $"co-located join with {List(colocated)}";
        if (scans.Exists(s => s.Block.Description.Any(line => line.StartsWith(RuntimeFilter.Title, StringComparison.Ordinal))))
            yield return "runtime filters";
        if (scans.Exists(s => s.Block.Kind == ScanBlockKind.Aggregate))
            yield return "two-phase aggregation";
        if (scans.Exists(s => s.Block.Kind == ScanBlockKind.Distinct))
            yield return "partial distinct";
        if (scans.Exists(s => s.Block.Kind == ScanBlockKind.Top))
            yield return "top-N per task";
        yield return plan.Graph is [.., RewriteStage or CompactStage or ConvertStage] ? "files rewritten in parallel"
            : plan.Graph.Any(s => s is SortStage or { Kind: StageKind.RangeReduce }) ? "range-partitioned sort"
            : plan.StatesAreResult ? "result written by all tasks" : "result collected by one task";
    }

    private static string Emitted(BatchStage stage) => stage switch
    {
        BlockStage { Block.Kind: ScanBlockKind.Aggregate } => "groups",
        ScanStage scan => scan.Block.Large.Table,
        _ => "intermediate rows",
    };

    private static string List(List<string> names) =>
        names.Count < 2 ? string.Concat(names) : $"{string.Join(", ", names.Take(names.Count - 1))} and {names[^1]}";

    /// <summary>The stages with their merges and the final task, by the names that a running job tells.</summary>
    public static List<PlanStage> Stages(BatchPlan plan) => [.. plan.Stages.SelectMany((stage, index) => Explain(plan, stage, index)), Final(plan)];

    private static IEnumerable<PlanStage> Explain(BatchPlan plan, BatchStage stage, int index)
    {
        var inputs = stage is ResultStage ? plan.FinalInputs : stage.Inputs;
        var broadcast = Read(plan, inputs);
        var once = stage.ColocatedFiles.ToList();
        yield return new PlanStage(
            stage.Title,
            [.. plan.DependenciesOf(index).Select(input => LastLevel(plan.Stages[input]))],
            stage.TaskCount,
            stage.Tasks.Sum(t => t.Bytes) + once.Sum(f => f.Bytes) + broadcast.Sum(f => f.Bytes) * stage.TaskCount,
            stage.Tasks.Sum(t => t.Rows) + once.Sum(f => f.Rows) + broadcast.Sum(f => f.Rows) * stage.TaskCount,
            stage.Tasks.SelectMany(t => t.Files).Concat(once).Sum(f => f.RowGroups.Count)
                + broadcast.Sum(f => f.RowGroups.Count) * stage.TaskCount,
            [
                .. Describe(plan, stage),
                .. Partitioning(stage.Shuffle),
                .. stage.HasTwoLevels ? ["first repartitions its input, in as many tasks again"] : Array.Empty<string>(),
                .. stage.Shape.EnoughRows is not null ? ["stops when its first tasks have enough rows"] : Array.Empty<string>(),
                .. stage.MayStay ? ["switches to a broadcast join at run time if the other inputs are small"] : Array.Empty<string>(),
                .. stage.Pieces > 0 ? [$"range-partitions its output into {stage.Pieces} blocks"] : Array.Empty<string>(),
                .. plan.MakesResult(stage) ? AfterQuery(plan) : [],
            ]);
        var levels = stage.Levels();
        for (var level = 1; level < levels.Count; level++)
            yield return new PlanStage($"{stage.Title} merge {level}", [level == 1 ? stage.Title : $"{stage.Title} merge {level - 1}"],
                levels[level], 0, 0, 0, [$"merges {stage.FanIn} partial results into one"]);
    }

    private static IReadOnlyList<string> Partitioning(TableShuffle? shuffle) => shuffle switch
    {
        null => [],
        { Table.Ranges: > 0 } => [$"range-partitions its output into {shuffle.Partitions} partitions"],
        _ => [$"hash-partitions its output on {shuffle.Table.Title} into {shuffle.Partitions} partitions"],
    };

    private static IReadOnlyList<string> Describe(BatchPlan plan, BatchStage stage) => stage switch
    {
        QueryStage query => query.Description,
        SortStage => ["sorts the result: each task sorts one range, so the files are globally ordered"],
        WriteStage => [$"writes the files of dataset {plan.Output!.Dataset}, with rows clustered by partition"],
        ResultStage => ["finds the rows that change"],
        RewriteStage => [$"rewrites the files of dataset {plan.Output!.Dataset} whose rows change, in as many tasks as their size needs"],
        SortRunsStage => ["sorts the rows that are not clustered yet, in as many tasks as their size needs"],
        CompactStage => ["writes the new files, one in each task"],
        ConvertStage => ["converts the files to the new columns, in as many tasks as their size needs"],
        _ => [],
    };

    private static PlanStage Final(BatchPlan plan)
    {
        if (plan.Graph is [.., (RewriteStage or CompactStage or ConvertStage) and var last])
            return new PlanStage("final", [last.Title], 1, 0, 0, 0, ["commits the new files"]);
        var read = Read(plan, plan.FinalInputs);
        string[] details = plan.StatesAreResult ? ["uses the task outputs as the result"]
            : plan.Stages.Count == 0 ? ["runs the query unchanged"]
            : ["merges the remaining partial results"];
        return new PlanStage("final", plan.Graph is [.., WriteStage or SortStage] ? [plan.Stages[^1].Title] : StagesAmong(plan),
            1, read.Sum(f => f.Bytes), read.Sum(f => f.Rows), read.Sum(f => f.RowGroups.Count),
            [.. details, .. plan.StatesAreResult ? [] : AfterQuery(plan), .. plan.Target.Description]);
    }

    private static IReadOnlyList<string> AfterQuery(BatchPlan plan) => plan switch
    {
        { Apply: { } apply } => [apply.Describe()],
        { Score: { } score } => [$"scores rows with version {score.Model.Version} of model {score.Model.Model}, as {score.As}"],
        _ => [],
    };

    private static PlanTable Explain(BatchTable table) => new(
        table.Name,
        table.Dataset,
        table.Partitioned ? "partitioned" : "broadcast",
        table.Read.Count,
        table.Columns.Count,
        table.Files.Count,
        table.FilesTotal,
        table.Files.Sum(f => f.RowGroups.Count),
        table.RowGroupsTotal,
        table.Files.Sum(f => f.Bytes),
        table.BytesTotal);

    private static List<BatchFile> Read(BatchPlan plan, IReadOnlyList<string> inputs) =>
        [.. plan.Tables.Where(t => inputs.Contains(t.Name, StringComparer.OrdinalIgnoreCase)).SelectMany(t => t.Files)];

    private static List<string> StagesAmong(BatchPlan plan) =>
        [.. plan.StagesNamed(plan.FinalInputs).Select(i => LastLevel(plan.Graph[i]))];

    private static string LastLevel(BatchStage stage) =>
        stage.Levels().Count is var levels and > 1 ? $"{stage.Title} merge {levels - 1}" : stage.Title;
}
