using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>What the tasks of command jobs may read and write from a runner.</summary>
internal static class CommandScopes
{
    public static TaskScope Of(TaskRange range, CommandPlan plan)
    {
        var scope = Common(range.Run, plan, range.First);
        foreach (var task in plan.Pending.Skip(range.First).Take(range.Count))
        {
            AddInputs(scope, plan, plan.Tasks[task].Files);
            AddOutputs(scope, range.Run, task);
        }
        return scope;
    }

    public static TaskScope Of(GangTask task, CommandPlan plan, IObjectStore store)
    {
        var (run, host) = (task.Run, task.Host);
        var scope = Common(run, plan, host);
        AddInputs(scope, plan, plan.Tasks[0].Files);
        AddOutputs(scope, run, host);
        // A host restores the checkpoints of all hosts of earlier attempts.
        scope.AddReadable(JobFiles.Container, run.Gang());
        var attempt = new GangAttempt(store, run, task.Attempt);
        string[] own =
            [attempt.StateOf(host), attempt.SnapshotsOf(host), attempt.ResultOf(host), attempt.Stop, OutputJournal.RootOf(run, host)];
        string[] leaders = host == 0 ? [attempt.Saved, .. Enumerable.Range(0, plan.Spec.Gang!.Hosts).Select(attempt.SnapshotsOf)] : [];
        foreach (var prefix in own.Concat(leaders))
            scope.AddWritable(JobFiles.Container, prefix);
        return scope;
    }

    private static TaskScope Common(JobRun run, CommandPlan plan, int number)
    {
        var scope = new TaskScope();
        scope.AddInput(JobFiles.Container, JobPlans.PathOf(run));
        AddInputs(scope, plan, plan.Shared);
        scope.AddWritable(JobFiles.Container, $"{run.Results()}{CommandFiles.Number(number)}.json");
        scope.AddWritable(JobFiles.Container, run.Running() + CommandFiles.Number(number));
        if (plan.Spec.Stdin == ProgramStreams.Relayed)
            scope.AddReadable(JobFiles.Container, InputRelay.FolderOf(run.JobId));
        if (plan.Spec.RelayOutput)
            scope.AddDropFolder(JobFiles.Container, OutputRelay.FolderOf(run.JobId));
        if (plan.Spec.Output is { SameColumns: true })
        {
            scope.AddInput(JobFiles.Container, ColumnAgreement.PathOf(run));
            scope.AddDropFolder(JobFiles.Container, ColumnAgreement.PathOf(run));
        }
        return scope;
    }

    private static void AddOutputs(TaskScope scope, JobRun run, int task)
    {
        scope.AddWritable(JobFiles.Container, $"{run.Staged()}{CommandFiles.Number(task)}-");
        scope.AddWritable(JobFiles.Results, $"{run.Archives()}{CommandFiles.Number(task)}-");
    }

    private static void AddInputs(TaskScope scope, CommandPlan plan, IEnumerable<InputFile> files)
    {
        foreach (var file in files)
        {
            foreach (var chunk in file.Chunks ?? [])
                scope.AddInput(JobFiles.Container, SnapshotStore.ChunkPath(SnapshotStore.AreaOf(plan.Spec.Snapshot!), chunk));
            if (file.Source is not { } blob)
                continue;
            scope.AddInput(blob.Container, blob.Path, FileVersion.ETagOf(blob.ETag));
            if (file.Deletes?.PathIn(blob.Path.Split('/')[0]) is { } bitmap)
                scope.AddInput(blob.Container, bitmap);
        }
    }
}
