namespace Pipeline.Batch;

/// <summary>Decides on a stage's <see cref="StageBundles"/>. The first probe to store its decision wins, also over retries.</summary>
internal sealed class SplitBundler(BatchInputs inputs, PartitionLayouts layouts)
{
    /// <returns>The number of bundles; 0 if each split runs alone.</returns>
    public async Task<int> DecideAsync(BatchPlan plan, BatchTaskRef probe, TaskReport report, CancellationToken ct)
    {
        if (StageBundles.SplitsOf(plan, probe.Stage).Count == 0) return 0;
        var decided = await layouts.FindBundlesAsync(probe.JobRun, probe.Stage, ct)
            ?? await layouts.StoreAsync(probe, await PackAsync(plan, probe, report, ct), ct);
        return decided.Bundles.Count;
    }

    private async Task<StageBundles> PackAsync(BatchPlan plan, BatchTaskRef probe, TaskReport report, CancellationToken ct)
    {
        var splits = StageBundles.SplitsOf(plan, probe.Stage);
        var capacity = StageBundles.Capacity(splits[probe.Index], report, plan.Options, plan.RemoteBundles?.MaxBytes ?? 0);
        // Later splits may be larger than the probe's.
        if (plan.RemoteBundles is { MaxBytes: var max })
            capacity = (int)Math.Clamp(max / Math.Max(1, splits.Max(split => split.Bytes)), 1, capacity);
        if (capacity == 1) return StageBundles.None;

        List<BatchFile> files = [.. splits.Skip(plan.Probes).SelectMany(split => split.Files)];
        var opened = files.FindAll(file => file.Slices == 0);
        var footers = await inputs.ReadFootersAsync(opened, ct);
        // A file that was replaced fails the task that reads it, with a message that names it.
        if (!opened.TrueForAll(file => footers.ContainsKey(file.Path))) return StageBundles.None;

        var stored = plan.StoredColumnsOf(plan.BlockOf(StageBundles.ScanOf(plan, probe.Stage)).Large);
        var remaining = splits.Count - plan.Probes;
        var waves = (int)Math.Ceiling((double)remaining / (capacity * plan.Probes));
        var bundles = TaskPacking.PackEvenly(
            files, (file, group) => file.Slices > 0 ? FileSlices.SizeOf(file) : OpenTable.Measure(footers[file.Path], group, stored),
            Math.Min(remaining, waves * plan.Probes));
        // Very uneven row groups leave fewer bundles than were asked for.
        return bundles.Count * capacity < remaining ? StageBundles.None : new StageBundles(bundles);
    }
}
