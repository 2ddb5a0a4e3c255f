using System.Diagnostics.CodeAnalysis;

namespace Pipeline.Embedded.Durable;

/// <summary>A task, as the queue sees it.</summary>
internal record QueuedTask(JobShare Share, TaskClass Class, Resources Needs = default);

/// <summary>
/// Decides which task gets a slot: that of the user with the fewest running tasks, and of that user's job with the fewest for its weight.
/// Each <see cref="TaskClass"/> is shared by itself first, so that a user's programs do not hold up the same user's queries. Nothing is
/// preempted. It is not thread-safe.
/// </summary>
internal sealed class FairQueue<T>(int slots, Resources capacity, bool startsPrograms = true)
    where T : QueuedTask
{
    private static readonly TaskClass[] s_classes = Enum.GetValues<TaskClass>();

    private readonly Dictionary<string, Account> _owners = [];
    private readonly Dictionary<string, Flow>[] _flows = [.. s_classes.Select(_ => new Dictionary<string, Flow>())];
    private readonly int[] _running = new int[s_classes.Length];
    private Resources _reserved;
    private long _clock;

    public int Running { get; private set; }

    private int LongRunning => Running - RunningOf(TaskClass.Short);

    public void Add(T task)
    {
        var flows = _flows[(int)task.Class];
        if (!flows.TryGetValue(task.Share.Job, out var flow))
        {
            if (!_owners.TryGetValue(task.Share.Owner, out var owner))
            {
                _owners[task.Share.Owner] = owner = new Account();
                Array.Fill(owner.Turns, ++_clock);
            }
            owner.Flows++;
            flows[task.Share.Job] = flow = new Flow(task.Share, task.Class, owner);
            flow.GoToBack(++_clock);
        }
        flow.Waiting.Enqueue(task);
    }

    /// <summary>Takes the next task that may start. It runs until <see cref="Finish"/>.</summary>
    public bool TryStart([NotNullWhen(true)] out T? task)
    {
        Flow? best = null;
        foreach (var taskClass in s_classes)
        {
            if (NextOf(taskClass) is { } flow && (best is null || RankAmongClasses(flow).CompareTo(RankAmongClasses(best)) < 0))
                best = flow;
        }
        task = null;
        if (best is null)
            return false;
        task = best.Waiting.Dequeue();
        best.Owner.Turns[(int)best.Class] = ++_clock;
        best.GoToBack(_clock);
        _reserved += task.Needs;
        Count(best, 1);
        return true;
    }

    public void Finish(T task)
    {
        var flow = _flows[(int)task.Class][task.Share.Job];
        _reserved -= task.Needs;
        Count(flow, -1);
        RemoveIfEmpty(flow);
    }

    /// <summary>Drops a job's waiting programs, for which others may be held back.</summary>
    public void DropPrograms(string job)
    {
        if (!_flows[(int)TaskClass.Program].TryGetValue(job, out var flow))
            return;
        flow.Waiting.Clear();
        RemoveIfEmpty(flow);
    }

    /// <summary>What a job waits for; null if one of its tasks runs, or none waits.</summary>
    public string? WaitOf(string job)
    {
        var flows = _flows.Select(ofClass => ofClass.GetValueOrDefault(job)).OfType<Flow>().ToList();
        if (flows.Count == 0 || flows.Exists(flow => flow.Running > 0))
            return null;
        var task = flows[0].Waiting.Peek();
        if (task.Class == TaskClass.Program && !startsPrograms)
            return $"waiting for an app that runs programs: start 'serve', or 'job {job} --watch'";
        return HasSlot(flows[0]) ? $"waiting for {task.Needs}"
            : $"waiting for a slot; other jobs use {Math.Min(Running, slots)} of {slots}";
    }

    private int RunningOf(TaskClass taskClass) => _running[(int)taskClass];

    // If the next task lacks cores or memory, only tasks that reserve none may pass it. Otherwise small ones would starve it.
    private Flow? NextOf(TaskClass taskClass)
    {
        Flow? best = null, bestWithoutNeeds = null;
        foreach (var flow in _flows[(int)taskClass].Values)
        {
            if (!flow.Waiting.TryPeek(out var task) || !HasSlot(flow) || !task.Needs.FitsIn(capacity))
                continue;
            if (flow.Precedes(best))
                best = flow;
            if (task.Needs == default && flow.Precedes(bestWithoutNeeds))
                bestWithoutNeeds = flow;
        }
        return best?.Waiting.Peek().Needs.FitsIn(capacity - _reserved) == true ? best : bestWithoutNeeds;
    }

    private bool HasSlot(Flow flow)
    {
        var isFree = Running < slots;
        var isFirst = flow.Running == 0;
        switch (flow.Class)
        {
            case TaskClass.Program:
                var kept = isFirst ? 1 : Math.Max(1, slots / 4);
                return startsPrograms && isFree && RunningOf(TaskClass.Program) < Math.Max(1, slots - kept);
            case TaskClass.Peer:
                // Peers wait for each other, so the rest follow the first even if no slot is free.
                return isFirst ? isFree : flow.Running < slots;
            default:
                // Short tasks always have one slot, and a spare one for a job that has none.
                return isFree || (slots > 1 && isFirst && RunningOf(TaskClass.Short) <= Math.Max(1, slots - LongRunning));
        }
    }

    // Peers that follow go first, so that their slots are not given out twice. Then a class with no running task does.
    private (int Group, int OwnerRunning, double Load, double Turn) RankAmongClasses(Flow flow)
    {
        if (flow is { Class: TaskClass.Peer, Running: > 0 })
            return default;
        return RunningOf(flow.Class) == 0 ? (1, 0, 0, flow.Turn) : (2, flow.Owner.Running.Sum(), flow.Load, flow.Turn);
    }

    private void Count(Flow flow, int change)
    {
        Running += change;
        _running[(int)flow.Class] += change;
        flow.Running += change;
        flow.Owner.Running[(int)flow.Class] += change;
    }

    private void RemoveIfEmpty(Flow flow)
    {
        if (flow.Running > 0 || flow.Waiting.Count > 0)
            return;
        _flows[(int)flow.Class].Remove(flow.Share.Job);
        if (--flow.Owner.Flows == 0)
            _owners.Remove(flow.Share.Owner);
    }

    private sealed class Account
    {
        public int[] Running { get; } = new int[s_classes.Length];

        /// <summary>For each class, when the user last got a slot.</summary>
        public long[] Turns { get; } = new long[s_classes.Length];

        public int Flows { get; set; }
    }

    /// <summary>The tasks of one class of one job.</summary>
    private sealed class Flow(JobShare share, TaskClass taskClass, Account owner)
    {
        // Jobs that have equal loads take turns. One of high priority passes those that came up to so many ticks before it.
        private const double TurnLength = 16;

        private readonly double _weight = share.Weight();

        public JobShare Share { get; } = share;

        public TaskClass Class => taskClass;

        public Account Owner => owner;

        public Queue<T> Waiting { get; } = [];

        public int Running { get; set; }

        public double Turn { get; private set; }

        public double Load => Running / _weight;

        private (bool, int, long, double, double) Rank =>
            (Class != TaskClass.Peer || Running == 0, owner.Running[(int)Class], owner.Turns[(int)Class], Load, Turn);

        public void GoToBack(long clock) => Turn = clock + (TurnLength / _weight);

        public bool Precedes(Flow? other) => other is null || Rank.CompareTo(other.Rank) < 0;
    }
}
