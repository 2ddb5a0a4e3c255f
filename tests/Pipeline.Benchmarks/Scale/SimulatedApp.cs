using Pipeline.Batch;

namespace Pipeline.Benchmarks.Scale;

/// <summary>Warm instances of one task each, and a task hub on Azure Storage, which run the stages of one job.</summary>
internal sealed class SimulatedApp
{
    private const int Partitions = 8;
    private const int MessagesPerPoll = 32;

    // The benchmark 'cluster' has measured this for one orchestration.
    private const double TasksPerSecond = 34;

    // An orchestration reads its history, sends its messages, and writes its history and its status.
    private const double MinEpisodeSeconds = 5 * QueuePoller.RequestSeconds;

    private readonly Timeline _timeline = new();
    private readonly Queue<(double Seconds, Action Then)> _tasks = [];
    private readonly List<Queue<Action>> _partitions = [.. Enumerable.Range(0, Partitions).Select(_ => new Queue<Action>())];
    private readonly Random _random;
    private readonly int _instances;

    /// <param name="instances">Their number, which is also the job's <c>parallelTasks</c>.</param>
    /// <param name="maxPause">The max polling interval, in seconds.</param>
    /// <param name="seed">Decides when each queue is polled, and which partition an orchestration gets.</param>
    public SimulatedApp(int instances, double maxPause, int seed)
    {
        (_instances, _random) = (instances, new Random(seed));
        for (var i = 0; i < instances; i++)
            new QueuePoller(_timeline, maxPause, () => _tasks.TryDequeue(out var task) ? task : null).Start(_random);
        foreach (var partition in _partitions) new QueuePoller(_timeline, maxPause, () => TakeEpisode(partition)).Start(_random);
    }

    /// <summary>The seconds from a job's submission to its end.</summary>
    public double Run(IReadOnlyList<SimulatedStage> stages)
    {
        var (waiting, ended, job) = (stages.ToList(), new HashSet<string>(), NextPartition());
        job.Enqueue(StartReadyStages);
        _timeline.RunUntil(() => ended.Count == stages.Count);
        return _timeline.Now;

        void StartReadyStages()
        {
            foreach (var stage in waiting.FindAll(stage => stage.DependsOn.All(ended.Contains)))
            {
                waiting.Remove(stage);
                RunStage(job, stage, () =>
                {
                    ended.Add(stage.Name);
                    StartReadyStages();
                });
            }
        }
    }

    private static (double, Action)? TakeEpisode(Queue<Action> partition)
    {
        List<Action> messages = [.. Enumerable.Range(0, Math.Min(MessagesPerPoll, partition.Count)).Select(_ => partition.Dequeue())];
        return messages.Count == 0 ? null
            : (Math.Max(MinEpisodeSeconds, messages.Count / TasksPerSecond), () => messages.ForEach(message => message()));
    }

    // Starts items, at most so many at a time. Each calls its argument when it has ended.
    private static void FanOut(int items, int window, Action<int, Action> start, Action ended)
    {
        var (next, left) = (0, items);
        while (next < Math.Min(items, window)) start(next++, EndOne);

        void EndOne()
        {
            if (next < items) start(next++, EndOne);
            if (--left == 0) ended();
        }
    }

    private Queue<Action> NextPartition() => _partitions[_random.Next(Partitions)];

    // As StageGraphOrchestrator divides a wide stage among sub-orchestrations.
    private void RunStage(Queue<Action> job, SimulatedStage stage, Action ended)
    {
        if (stage.Tasks <= BatchOrchestrator.MaxFanOut)
        {
            RunTasks(job, stage.Tasks, _instances, stage.TaskSeconds, ended);
            return;
        }

        var atOnce = PlanTask.ChunksAtOnce(_instances);
        var chunks = atOnce * (int)Math.Ceiling((double)stage.Tasks / BatchOrchestrator.MaxFanOut / atOnce);
        // The ids of every eight chunks cover all partitions.
        var partitions = Enumerable.Range(0, chunks).Chunk(Partitions).SelectMany(_ => _partitions.OrderBy(_ => _random.Next())).ToList();
        FanOut(chunks, atOnce, (chunk, done) =>
        {
            var (own, tasks) = (partitions[chunk], TaskPacking.ShareOf(stage.Tasks, chunk, chunks).Count);
            own.Enqueue(() => RunTasks(own, tasks, _instances / atOnce, stage.TaskSeconds, () => job.Enqueue(done)));
        }, ended);
    }

    private void RunTasks(Queue<Action> orchestration, int tasks, int window, double seconds, Action ended) =>
        FanOut(tasks, window, (_, done) => _tasks.Enqueue((seconds, () => orchestration.Enqueue(done))), ended);
}
