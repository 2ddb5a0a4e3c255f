using System.Collections.Concurrent;
using Pipeline.Grid.Scheduling;

namespace Pipeline.Embedded.Volunteer;

/// <summary>Decides how much work the client requests: a task for each free core, and a stock for the time without the server.</summary>
/// <remarks>A job's own estimate can be wrong by any factor, so the stock grows only once a task of each job was timed here.</remarks>
internal sealed class WorkBuffer(VolunteerSettings settings)
{
    private readonly ConcurrentDictionary<string, (double Seconds, double Flops)> _timedByJob = new(StringComparer.Ordinal);

    /// <summary>Learns from a finished task how long those of its job take.</summary>
    public void Record(Assignment task, TaskOutcome outcome)
    {
        if (outcome.Success && task.Flops > 0)
        {
            _timedByJob.AddOrUpdate(task.JobId, (outcome.ElapsedSeconds, task.Flops),
                (_, sum) => (sum.Seconds + outcome.ElapsedSeconds, sum.Flops + task.Flops));
        }
    }

    /// <summary>The tasks to request now. They are at most one per core, as the next ones may be of a job that was not timed.</summary>
    public int TasksWanted(IReadOnlyList<Assignment> unfinished)
    {
        if (unfinished.Count < settings.Tasks)
            return settings.Tasks - unfinished.Count;
        if (!unfinished.All(task => _timedByJob.ContainsKey(task.JobId)))
            return 0;
        // The tasks that run may be about to end, so only the others count as stock.
        var seconds = unfinished.OrderBy(task => task.Deadline).Select(Seconds).ToList();
        var isShort = seconds.Skip(settings.Tasks).Sum() / settings.Tasks < settings.Buffer.TotalSeconds;
        var nextEndsAfter = (seconds.Sum() / settings.Tasks) + seconds.Max();
        return isShort && nextEndsAfter <= TimeAllowed(unfinished).TotalSeconds / 2 ? settings.Tasks : 0;
    }

    /// <summary>The disk space for further tasks. Shared files do not count, as the next task probably has the same.</summary>
    public long FreeDisk(IReadOnlyList<HeldTask> held)
    {
        // Only as many tasks as run at a time can fill their scratch folders.
        var largest = held.Where(task => task.Outcome is null).OrderByDescending(OwnBound).Take(settings.Tasks).ToList();
        return Math.Max(0, settings.DiskBytes - largest.Sum(OwnBound) - held.Except(largest).Sum(StoredBytes));
    }

    private static long OwnBound(HeldTask task) =>
        Math.Max(0, task.Assignment.DiskBytes - task.Assignment.SharedFiles.Sum(file => file.Length));

    private static long StoredBytes(HeldTask task)
    {
        if (task.Stage == TaskStage.Fetching)
            return OwnBound(task);
        var input = new FileInfo(task.InputPath);
        return (input.Exists ? input.Length : 0) + (task.Outcome?.ResultBytes ?? 0);
    }

    private double Seconds(Assignment task)
    {
        var (seconds, flops) = _timedByJob[task.JobId];
        return seconds * task.Flops / flops;
    }

    // A job's next task will have at least as much time as its newest one has left.
    private TimeSpan TimeAllowed(IReadOnlyList<Assignment> tasks) =>
        tasks.GroupBy(task => task.JobId).Min(job => job.Max(task => task.Deadline)) - settings.Time.GetUtcNow();
}
