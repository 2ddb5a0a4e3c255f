using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>An engine that input partitions use in turn, with its folder.</summary>
internal sealed record SenderTask(StreamTask Task, TaskFolder Folder) : IDisposable
{
    public long ReturnedAt { get; set; }

    /// <summary>When it last got a large batch.</summary>
    public long BusyAt { get; set; }

    /// <summary>Leaves the <see cref="SenderDatabase"/>; null if it has a database of its own.</summary>
    public Action? LeaveShared { get; init; }

    public void Dispose()
    {
        Task.Dispose();
        Folder.Dispose();
        LeaveShared?.Invoke();
    }
}

/// <summary>The engines of <see cref="TransientRows"/>: one for each stream, and more while its partitions are busy at once.</summary>
internal sealed class SenderTasks(MemoryBudget memory, TimeProvider time)
{
    private static readonly TimeSpan s_spareTimeout = TimeSpan.FromSeconds(10);
    private static readonly StreamTaskOptions s_options = new() { Folder = "", IsPartial = true, OnlySends = true };

    private readonly ConditionalWeakTable<ActiveStream, Pool> _pools = [];
    private readonly SenderDatabase _shared = new(memory);

    /// <summary>The pool of a stream. The caller must leave it.</summary>
    public Pool Join(ActiveStream stream) => _pools.GetValue(stream, own => new Pool(own.Query, _shared, memory, time)).Join();

    /// <summary>The engines of one version of a stream.</summary>
    [SuppressMessage("Design", "CA1001", Justification = "Its semaphore has no wait handle, and partitions may join it again.")]
    internal sealed class Pool(StreamQuery query, SenderDatabase shared, MemoryBudget memory, TimeProvider time)
    {
        // A turn is the right to take an idle engine, or to open one if there is none.
        private readonly SemaphoreSlim _turns = new(1);
        private readonly List<SenderTask> _idle = [];
        private readonly bool _canShare = SenderDatabase.CanRun(query);
        private int _members;

        public Pool Join()
        {
            lock (_idle) _members++;
            return this;
        }

        /// <summary>An idle engine, or a new one after a timeout. One for a large batch has a database of its own.</summary>
        public async Task<SenderTask> BorrowAsync(bool isLarge, TimeSpan timeout, CancellationToken ct)
        {
            var task = await _turns.WaitAsync(timeout, ct) ? TakeIdle() : null;
            if (task is not null && !Suits(task, isLarge))
            {
                task.Dispose();
                task = null;
            }

            task ??= _canShare && !isLarge ? shared.Open(query, s_options) : Open();
            if (isLarge) task.BusyAt = time.GetTimestamp();
            return task;
        }

        /// <summary>Takes back an engine without rows.</summary>
        public void Return(SenderTask task)
        {
            task.ReturnedAt = time.GetTimestamp();
            lock (_idle) _idle.Add(task);
            _turns.Release();
        }

        /// <summary>Closes a borrowed engine.</summary>
        public void Discard(SenderTask task)
        {
            task.Dispose();
            if (_turns.CurrentCount == 0) _turns.Release();
        }

        /// <summary>Closes the engines that were needed only for a while.</summary>
        public void Trim()
        {
            lock (_idle)
            {
                while (_idle is [var oldest, _, ..] && time.GetElapsedTime(oldest.ReturnedAt) > s_spareTimeout && _turns.Wait(0))
                {
                    _idle.RemoveAt(0);
                    oldest.Dispose();
                }
            }
        }

        /// <summary>The last partition to leave closes the engines.</summary>
        public void Leave()
        {
            lock (_idle)
            {
                if (--_members > 0) return;
                _idle.ForEach(task => task.Dispose());
                _idle.Clear();
            }
        }

        private bool Suits(SenderTask task, bool isLarge) => task.LeaveShared is not null
            ? !isLarge : isLarge || !_canShare || time.GetElapsedTime(task.BusyAt) < s_spareTimeout;

        private SenderTask? TakeIdle()
        {
            lock (_idle)
            {
                if (_idle is not [.., var latest]) return null;
                _idle.RemoveAt(_idle.Count - 1);
                return latest;
            }
        }

        private SenderTask Open()
        {
            var folder = TaskFolder.Create();
            try
            {
                var options = s_options with { Folder = folder.Path, MemoryLimitBytes = memory.Limit() };
                return new SenderTask(StreamTask.Open(query, options), folder);
            }
            catch
            {
                folder.Dispose();
                throw;
            }
        }
    }
}
