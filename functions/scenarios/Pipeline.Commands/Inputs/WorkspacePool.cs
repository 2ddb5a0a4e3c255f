using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>Retains workspaces briefly between the activities of a job, so that its shared files are not fetched for each.</summary>
internal sealed class WorkspacePool(InputStager stager, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan s_idle = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly List<(JobRun Run, Workspace Workspace, ITimer Timer)> _idle = [];

    public Workspace Take(JobRun run, CommandPlan plan) => Remove((owner, _) => owner == run) ?? new Workspace(plan, stager);

    public void Return(JobRun run, Workspace workspace)
    {
        lock (_gate)
        {
            var timer = time.CreateTimer(_ => Remove((_, idle) => idle == workspace)?.Dispose(), null, s_idle, Timeout.InfiniteTimeSpan);
            _idle.Add((run, workspace, timer));
        }
    }

    /// <summary>Deletes the workspaces of a run; of all if it is null.</summary>
    public void Clear(JobRun? run)
    {
        while (Remove((owner, _) => run is null || owner == run) is { } workspace)
            workspace.Dispose();
    }

    public void Dispose() => Clear(null);

    private Workspace? Remove(Func<JobRun, Workspace, bool> isMeant)
    {
        lock (_gate)
        {
            if (_idle.FindIndex(entry => isMeant(entry.Run, entry.Workspace)) is not (>= 0 and var index))
                return null;
            var (_, workspace, timer) = _idle[index];
            _idle.RemoveAt(index);
            timer.Dispose();
            return workspace;
        }
    }
}
