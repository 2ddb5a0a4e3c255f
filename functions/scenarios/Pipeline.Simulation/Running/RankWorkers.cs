using System.Diagnostics;

namespace Pipeline.Simulation.Running;

/// <summary>
/// Threads that compute the ranks of this host side by side, one superstep after another. Supersteps last microseconds to milliseconds: to wake a thread for
/// each takes as long as many of them, and a rank whose data must move to another processor's memory loses as much. So the threads wait awake for a moment, and
/// each takes the same ranks again, as long as it is not late for them.
/// </summary>
internal static class RankWorkers
{
    private static readonly long s_patience = Stopwatch.Frequency / 5_000;
    private static readonly int s_workers = Environment.ProcessorCount;
    private static readonly Lock s_use = new();
    private static readonly SemaphoreSlim s_wake = new(0);
    private static Round? s_round;
    private static long s_number;
    private static int s_asleep;
    private static bool s_isStarted;

    /// <summary>Does the work of every rank.</summary>
    /// <exception cref="AggregateException">Some ranks failed; the others have ended.</exception>
    public static void Run(int ranks, Action<int> work)
    {
        // Another simulation on this host may have the threads just now.
        if (s_workers == 1 || !s_use.TryEnter())
        {
            var pooled = new Round(ranks, work);
            Parallel.For(0, s_workers, pooled.Work);
            pooled.Wait();
            return;
        }
        try
        {
            Start();
            var round = new Round(ranks, work);
            Volatile.Write(ref s_round, round);
            Interlocked.Increment(ref s_number);
            if (Volatile.Read(ref s_asleep) is > 0 and var asleep)
                s_wake.Release(asleep);
            round.Work(0);
            round.Wait();
        }
        finally
        {
            // What the ranks hold must not outlive them here.
            Volatile.Write(ref s_round, null);
            s_use.Exit();
        }
    }

    private static void Start()
    {
        if (s_isStarted)
            return;
        s_isStarted = true;
        for (var worker = 1; worker < s_workers; worker++)
        {
            var number = worker;
            new Thread(() => Serve(number)) { IsBackground = true, Name = "simulation ranks" }.UnsafeStart();
        }
    }

    private static void Serve(int worker)
    {
        for (var done = 0L; ; done = Next(done))
            Volatile.Read(ref s_round)?.Help(worker);
    }

    private static long Next(long done)
    {
        var since = Stopwatch.GetTimestamp();
        while (Volatile.Read(ref s_number) == done)
        {
            if (Stopwatch.GetTimestamp() - since < s_patience)
            {
                Thread.SpinWait(10);
                continue;
            }
            Interlocked.Increment(ref s_asleep);
            if (Volatile.Read(ref s_number) == done)
                s_wake.Wait();
            Interlocked.Decrement(ref s_asleep);
        }
        return Volatile.Read(ref s_number);
    }

    /// <summary>What all ranks do once.</summary>
    private sealed class Round(int ranks, Action<int> work)
    {
        private readonly int[] _taken = new int[ranks];
        private readonly Exception?[] _failures = new Exception?[ranks];
        private readonly ExecutionContext? _context = ExecutionContext.Capture();
        private int _left = ranks;
        private bool _isWaitedFor;

        /// <summary>Works on a thread of another call: for whom the ranks work comes with them.</summary>
        public void Help(int worker)
        {
            if (_context is null)
                Work(worker);
            else
                ExecutionContext.Run(_context, _ => Work(worker), null);
        }

        /// <summary>Takes the worker's own ranks, which lie side by side, and then those that others have not begun.</summary>
        public void Work(int worker)
        {
            var ranks = _taken.Length;
            var first = (int)((long)ranks * worker / s_workers);
            for (var i = 0; i < ranks && Volatile.Read(ref _left) > 0; i++)
            {
                var rank = (first + i) % ranks;
                if (Volatile.Read(ref _taken[rank]) != 0 || Interlocked.Exchange(ref _taken[rank], 1) != 0)
                    continue;
                try
                {
                    work(rank);
                }
                catch (Exception e)
                {
                    _failures[rank] = e;
                }
                if (Interlocked.Decrement(ref _left) == 0 && Volatile.Read(ref _isWaitedFor))
                {
                    lock (_taken)
                        Monitor.PulseAll(_taken);
                }
            }
        }

        public void Wait()
        {
            for (var since = Stopwatch.GetTimestamp(); Volatile.Read(ref _left) > 0 && Stopwatch.GetTimestamp() - since < s_patience;)
                Thread.SpinWait(10);
            if (Volatile.Read(ref _left) > 0)
            {
                lock (_taken)
                {
                    _isWaitedFor = true;
                    Interlocked.MemoryBarrier();
                    while (Volatile.Read(ref _left) > 0)
                        Monitor.Wait(_taken);
                }
            }
            if (_failures.OfType<Exception>().ToList() is { Count: > 0 } failures)
                throw new AggregateException(failures);
        }
    }
}
