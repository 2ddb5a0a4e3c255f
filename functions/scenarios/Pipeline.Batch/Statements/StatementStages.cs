namespace Pipeline.Batch;

/// <summary>Plans the stages that write a statement's files, between those of its query and the final task, which commits.</summary>
internal static class StatementStages
{
    public static BatchPlan AddTo(BatchPlan plan, LoweredQuery query)
    {
        plan = plan with { Statement = query.Statement };
        if (plan.Target is OptimizeTarget)
            return plan with { Stages = plan.Statement!.Command!.Sorts ? [new SortRunsStage(), new CompactStage()] : [new CompactStage()] };
        if (plan.Statement?.Command is { } command && TableConverter.IsNeeded(command, plan.Options))
            return plan with { Stages = [new ConvertStage()] };
        if (plan.Target is not ChangeTarget || (plan.Stages.Count == 0 && IsSmall(plan, query))) return plan;
        Stage[] added = plan.StatesAreResult ? [new RewriteStage()] : [new ResultStage(), new RewriteStage()];
        return plan with { Stages = [.. plan.Stages, .. added], StatesAreResult = true };
    }

    // Even if every file that it reads is rewritten, the final task does that sooner than others could be scheduled.
    private static bool IsSmall(BatchPlan plan, LoweredQuery query)
    {
        var read = plan.Tables.SelectMany(table => table.Files).Select(file => file.Path).ToHashSet();
        var bytes = query.Tables.SelectMany(table => table.Dataset.Files).Where(file => read.Remove(file.Object.Path))
            .Sum(file => file.Object.Length);
        return bytes <= RewritePlan.MaxSmallBytes(plan.Options, query.Tables.Any(table => table.IsLocal));
    }
}
