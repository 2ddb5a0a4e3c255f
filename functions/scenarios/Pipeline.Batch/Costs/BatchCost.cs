using Pipeline.Jobs;

namespace Pipeline.Batch;

/// <summary>Estimates what a run of a plan costs, from what its tasks do one by one.</summary>
internal static class BatchCost
{
    /// <summary>The memory of an instance, as the templates set it.</summary>
    private const double InstanceGigabytes = 2;

    // What a task of one instance gets through in a second, from fetching to writing.
    private const double BytesPerSecond = 6.4 * 1024 * 1024;

    // An execution is billed for a second at least.
    private const double ShortestSeconds = 1;

    // Messages, history, status and polls, as the cluster benchmark counts them.
    private const int HubOperationsPerActivity = 11;

    // The Durable Task Scheduler bills an activity's start and its result.
    private const int ActionsPerActivity = 2;

    // As RangePlanner cuts what is fetched, and BlobObjectStore what is written.
    private const long BytesPerRead = 4 << 20;
    private const long BytesPerWrite = 8 << 20;

    /// <summary>The cost of a run.</summary>
    public static PlanCost Of(BatchPlan plan, AzurePrices prices)
    {
        var (reads, writes) = Operations(plan);
        var levels = plan.Stages.SelectMany(s => s.Levels()).ToList();
        var layouts = plan.Stages.Count(s => s.Shape.Reduces);
        // Plan, layouts, tasks and final task, each with a turn of its orchestration.
        var relays = plan.Stages.Where(s => s.HasTwoLevels).Sum(s => 1L + s.TaskCount);
        var activities = levels.Sum(l => (long)l) + relays + layouts + 2;
        var bytes = BytesRead(plan) + plan.FilesOf(plan.FinalInputs).Sum(f => f.Bytes);
        var seconds = Math.Max(activities * ShortestSeconds, bytes / BytesPerSecond);
        var gigabyteSeconds = seconds * InstanceGigabytes;
        var (hub, hubPrice) = prices.MillionActions is { } actions
            ? (activities * ActionsPerActivity, actions / 1e6)
            : (activities * HubOperationsPerActivity, prices.TenThousandHubOperations / 1e4);
        var dollars = (gigabyteSeconds * prices.GigabyteSecond) + (2 * activities * prices.MillionExecutions / 1e6)
            + (((writes * prices.TenThousandWrites) + (reads * prices.TenThousandReads)) / 1e4) + (hub * hubPrice);
        return new PlanCost(Math.Min(plan.Options.ParallelTasks, levels.DefaultIfEmpty(1).Max()), 2 * activities, gigabyteSeconds, writes, reads, hub, bytes, dollars, prices.Source);
    }

    /// <summary>How often the tasks of a run read and write in storage.</summary>
    public static (long Reads, long Writes) Operations(BatchPlan plan)
    {
        // The spec, the mark of a cancelled job, the plan, and of each dataset its log, listings and the footers that are not in the log.
        var (reads, writes) = (2L + plan.Tables.Sum(t => 2L + t.Files.Count), 2L + (3 * plan.Tables.Count));
        foreach (var (index, stage) in plan.Stages.Index())
        {
            var levels = stage.Levels();
            // The tasks of an instance share their looks at whether the job was cancelled.
            reads++;
            writes += levels.Sum();
            reads += stage.Tasks.Sum(t => Fetches(t.Files)) + (stage.TaskCount * (Fetches(plan.FilesOf(stage.Inputs)) + States(plan, stage.Inputs)));
            if (stage.Colocated is not null) reads += ColocatedFetches(stage);
            // A merge reads all states of the level before it.
            reads += levels.SkipLast(1).Sum(l => (long)l);
            if (stage.MayStay)
            {
                // Whether its table is dealt out follows from the indexes of the others.
                reads += 1 + plan.OthersOf(index).Sum(s => (long)plan.Stages[s.Stage].TaskCount);
                writes++;
            }
            else if (stage.HasTwoLevels)
            {
                // Each level's layout reads every index, and each segment is read with its index. There is a relay for each task.
                var writers = plan.ShufflesFor(index).Sum(s => (long)plan.Stages[s.Stage].TaskCount) + stage.TaskCount;
                reads += writers * (1 + (2L * stage.Partitions));
                writes += 2 + (stage.TaskCount * (1 + ((plan.Options.TaskSize ?? TaskPacking.LargestShare) / BytesPerWrite)));
            }
            else if (stage.Shape.Reduces)
            {
                var dealers = stage is SortStage ? plan.Stages[index - 1].TaskCount
                    : plan.ShufflesFor(index).Sum(s => (long)plan.Stages[s.Stage].TaskCount);
                // The layout reads every index; each task reads it again, and its segment. Of pieces, a task reads those that its range begins or ends in, too.
                var segments = stage is SortStage ? 1 + (plan.Stages[index - 1].Pieces / stage.TaskCount) : 1;
                reads += 1 + dealers + ((1 + segments) * dealers * stage.TaskCount);
                writes++;
            }

            if (stage.Shape.Deals)
                writes += stage.Tasks.Sum(t => t.Bytes / BytesPerWrite);
            if (stage is WriteStage)
            {
                var parts = plan.ResultTasks(new JobRun("", "")).Count();
                // Those that make the result write an object with a segment for each of these tasks, too, and each of these a file at least.
                reads += 2L * parts * (stage.Kind == StageKind.SharedWrite ? 1 : stage.TaskCount);
                writes += parts + stage.TaskCount;
            }
        }

        var results = plan.StatesAreResult ? plan.ResultTasks(new JobRun("", "")).Count() : 1;
        reads += 1 + (plan.StatesAreResult ? 0 : 1 + Fetches(plan.FilesOf(plan.FinalInputs)) + States(plan, plan.FinalInputs)) + (2L * results);
        writes += plan.StatesAreResult ? 0 : 1;
        if (plan.LeavesFiles)
            writes++;
        if (plan.Output is not null)
        {
            // Resolving and claiming the name of a new table, its commit, and its markers.
            reads += 10;
            writes += 16;
            // Without a stage that writes the dataset, the final task copies the result there.
            if (plan.Graph is not [.., WriteStage])
                (reads, writes) = (reads + (2L * results), writes + results);
        }

        return (reads, writes);
    }

    // A stage that reads the partitions of another is taken to read as much as that one did, but no more than all scans together.
    private static long BytesRead(BatchPlan plan)
    {
        var own = plan.Stages.Select(s => s.Tasks.Sum(t => t.Bytes) + s.ColocatedFiles.Sum(f => f.Bytes)
            + (s.TaskCount * plan.FilesOf(s.Inputs).Sum(f => f.Bytes))).ToList();
        var (read, relayed) = (new List<long>(), 0L);
        foreach (var (index, stage) in plan.Stages.Index())
        {
            var shuffled = stage is SortStage ? read[^1] : plan.ShufflesFor(index).Sum(s => read[s.Stage]);
            read.Add(own[index] + Math.Min(shuffled, own.Sum()));
            if (stage.HasTwoLevels) relayed += Math.Min(shuffled, own.Sum());
        }

        return read.Sum() + relayed;
    }

    // Each file is looked up or has its footer read, and is then read in ranges.
    private static long Fetches(IEnumerable<BatchFile> files) => files.Sum(f => 2 + (f.Bytes / BytesPerRead));

    // To compare their ranges, a task looks up the files of both sides once more, unless a log names them.
    private static long ColocatedFetches(BatchStage stage) => Fetches(stage.ColocatedFiles)
        + stage.Tasks.SelectMany(task => task.Files).Concat(stage.ColocatedFiles).Count(file => !file.IsOfOwnTable);

    private static long States(BatchPlan plan, IReadOnlyList<string> inputs) =>
        plan.StagesNamed(inputs).Sum(stage => (long)plan.Stages[stage].Levels()[^1]);
}
