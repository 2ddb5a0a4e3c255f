using System.Collections.Concurrent;

namespace Pipeline.Training;

/// <summary>
/// Runs the passes of large networks on as few threads as possible. The C allocator keeps freed memory apart for each thread, and a worker
/// moves between those of the pool, each of which would retain a pass's activations.
/// </summary>
internal static class ComputeThreads
{
    private static readonly ConcurrentStack<BlockingCollection<Task>> s_idle = [];

    public static T Run<T>(Network network, Func<T> pass)
    {
        if (!network.IsLarge) return pass();
        var (queue, task) = (s_idle.TryPop(out var idle) ? idle : Start(), new Task<T>(pass));
        try
        {
            queue.Add(task);
            return task.GetAwaiter().GetResult();
        }
        finally
        {
            s_idle.Push(queue);
        }
    }

    private static BlockingCollection<Task> Start()
    {
        var queue = new BlockingCollection<Task>();
        new Thread(Serve) { IsBackground = true, Name = "Training" }.UnsafeStart();
        return queue;

        void Serve()
        {
            while (true) queue.Take().RunSynchronously(TaskScheduler.Default);
        }
    }
}
