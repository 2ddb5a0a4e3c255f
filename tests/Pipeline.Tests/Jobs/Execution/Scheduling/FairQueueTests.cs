using Pipeline.Embedded.Durable;

namespace Pipeline.Tests.Scheduling;

public sealed class FairQueueTests
{
    private static readonly Resources s_machine = new(4, 1_000);

    private readonly List<QueuedTask> _running = [];
    private FairQueue<QueuedTask> _queue = new(8, s_machine);

    [Fact]
    public void Slots_AreSharedBetweenUsers_ThenBetweenTheirJobsByPriority()
    {
        _queue = new(12, s_machine);
        Add("anna/low", 1_000);
        Add("anna/high", 1_000, priority: 10);
        Add("ben/only", 1_000);

        for (var i = 0; i < 100; i++)
            Finish(_running[0]);

        Assert.Equal([2, 4, 6], [Running("anna/low"), Running("anna/high"), Running("ben/only")]);
    }

    [Fact]
    public void Programs_ThatNeverEnd_LeaveRoomForAProgram_AllWorkers_AndQueries()
    {
        Add("anna/array", 100, TaskClass.Program);
        Add("anna/other", 100, TaskClass.Program);
        Add("anna/third", 1, TaskClass.Program);
        Add("anna/training", 4, TaskClass.Peer);
        Add("anna/batch", 100);
        Add("anna/query", 1);

        Assert.Equal([6, 1, 4, 1, 1], _running.CountBy(task => task.Share.Job).Select(job => job.Value));
        Assert.StartsWith("waiting for a slot", _queue.WaitOf("anna/third"), StringComparison.Ordinal);
        Assert.Null(_queue.WaitOf("anna/array"));
    }

    [Fact]
    public void LargeTask_IsPassedOnlyByTasksThatReserveNothing()
    {
        Add("anna/small", 100, TaskClass.Program, new Resources(1, 0));
        Add("ben/large", 1, TaskClass.Program, new Resources(4, 0));
        Add("cleo/plain", 1, TaskClass.Program);
        Assert.Equal("waiting for 4 cores", _queue.WaitOf("ben/large"));

        for (var i = 0; i < 5; i++)
            Finish(_running.First(task => task.Share.Job == "anna/small"));

        Assert.Equal(["cleo/plain", "ben/large"], _running.Select(task => task.Share.Job));
    }

    [Fact]
    public void RandomJobs_BesideEndlessOnes_AllEnd_WithinTheMachine()
    {
        for (var seed = 0; seed < TestTier.Count(gate: 100, inLongRun: 3_000); seed++)
        {
            var random = new Random(seed);
            var slots = random.Next(1, 10);
            _queue = new(slots, s_machine);
            _running.Clear();
            Add("0/endless-batch", 20, priority: 20);
            Add("1/endless-array", 20, TaskClass.Program, new Resources(1, 0), priority: 20);
            var left = new Dictionary<string, int>();
            for (var i = 0; i < 6; i++)
            {
                var job = $"{random.Next(3)}/{i}";
                var taskClass = (TaskClass)random.Next(3);
                var needs = taskClass == TaskClass.Program ? new Resources(random.Next(5), 500 * random.Next(3)) : default;
                Add(job, left[job] = random.Next(1, slots + 1), taskClass, needs, random.Next(-20, 20));
            }

            for (var step = 0; left.Values.Sum() > 0; step++)
            {
                Assert.True(step < 20_000 && _running.Count > 0, $"Seed {seed}: {string.Join(' ', left)} are left.");
                Assert.True(_running.Aggregate(default(Resources), (sum, one) => sum + one.Needs).FitsIn(s_machine));
                var task = _running[random.Next(_running.Count)];
                Assert.True(task.Class != TaskClass.Peer || Running(task.Share.Job) == left[task.Share.Job], "A peer is missing.");
                if (left.TryGetValue(task.Share.Job, out var count))
                    left[task.Share.Job] = count - 1;
                else
                    _queue.Add(task);
                Finish(task);
            }
        }
    }

    private int Running(string job) => _running.Count(task => task.Share.Job == job);

    private void Add(string job, int tasks, TaskClass taskClass = TaskClass.Short, Resources needs = default, int priority = 0)
    {
        for (var i = 0; i < tasks; i++)
        {
            _queue.Add(new QueuedTask(new JobShare(job, job.Split('/')[0], priority), taskClass, needs));
            Dispatch();
        }
    }

    private void Finish(QueuedTask task)
    {
        _running.Remove(task);
        _queue.Finish(task);
        Dispatch();
    }

    private void Dispatch()
    {
        while (_queue.TryStart(out var task))
            _running.Add(task);
    }
}
