namespace Pipeline.Batch;

/// <summary>The limits of <see cref="StageBundles"/> whose files are fetched.</summary>
/// <param name="Slots">How many tasks of the job run at a time.</param>
/// <param name="MaxBytes">The most that a bundle fetches.</param>
internal sealed record RemoteBundles(int Slots, long MaxBytes)
{
    /// <summary>Marks the scans of a plan that have at least two splits for each slot, of which two fit a bundle.</summary>
    public static BatchPlan AddTo(BatchPlan plan, int slots, TaskDisk? disk)
    {
        if (PlanOutline.IsNeededFor(plan) || plan.Options.ShufflePartitions is not null) return plan;
        var bundles = new RemoteBundles(slots, Math.Min(TaskPacking.LargestShare, disk?.Bytes / 6 ?? long.MaxValue));
        var stages = plan.Graph.Select(stage => MayBundle(stage) ? stage with { Kind = StageKind.BundledScan } : stage).ToList();
        return plan.Graph.Any(MayBundle) ? plan with { Stages = stages, RemoteBundles = bundles } : plan;

        bool MayBundle(Stage stage) => stage is ScanStage { Pieces: 0, Block.EnoughRows: null, Colocated: null } && !plan.MakesResult(stage)
            && stage.Tasks.Count >= 2 * slots && 2 * stage.Tasks.Max(split => split.Bytes) <= bundles.MaxBytes;
    }
}
