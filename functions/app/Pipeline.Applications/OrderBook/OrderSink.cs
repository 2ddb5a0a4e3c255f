using System.Collections.Concurrent;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// Executes limit orders against the ticks of the same rows, partition by partition, in the order of the rows. A commit of the stream
/// is taken once: what it executes goes to sinks under the commit's name, then one conditional write moves the book on to that commit.
/// Whoever does it again finds the book already there, or makes the same executions of the same book.
/// </summary>
internal sealed class OrderSink(int index, TimeSpan? expires, IReadOnlyList<IStreamSink> targets, BookStore books) : IStreamSink
{
    private readonly ConcurrentDictionary<(int Generation, string Place), Warm> _warm = new();
    private readonly StreamOutputReader _reader = new();

    public string? Dataset => targets.Select(target => target.Dataset).FirstOrDefault(dataset => dataset is not null);

    public IEnumerable<string> Hubs => targets.SelectMany(target => target.Hubs);

    public string? LeavesBy => targets.Select(target => target.LeavesBy).FirstOrDefault(way => way is not null);

    // Who wants executions at once keeps nobody waiting for the others.
    public TimeSpan Gathers => targets.Min(target => target.Gathers);

    public Task PublishAsync(StreamOutput output, IStreamFence fence, CancellationToken cancellationToken) => PublishAsync([output], null, fence, cancellationToken);

    public async Task PublishAsync(IReadOnlyList<StreamOutput> outputs, StreamReplay? replay, IStreamFence fence, CancellationToken cancellationToken)
    {
        var last = outputs[^1].Origin;
        var key = (last.Generation, last.Place);
        if (!_warm.TryGetValue(key, out var warm) || warm.State.Commit >= last.Commit) warm = await LoadAsync(last, cancellationToken);
        // Nothing is kept in memory that may be half done.
        _warm.TryRemove(key, out _);
        if (warm.State.Commit >= last.Commit)
        {
            _warm[key] = warm;
            return;
        }

        var begins = replay is not null && warm.State.Commit == 0;
        if (begins) await books.RemoveAsync(last, index, cancellationToken);
        using var folder = TaskFolder.Create();
        var (executions, delta, rows) = await ApplyAsync(warm, [.. outputs.Where(o => o.Origin.Commit > warm.State.Commit)], folder, cancellationToken);
        if (begins && executions.Count == 0) executions.Add(new StreamOutput(last, ExecutionFile.Columns, null, 0, ""));
        if (executions.Count > 0)
        {
            foreach (var target in targets) await target.PublishAsync(executions, replay, fence, cancellationToken);
        }

        await fence.EnsureOwnedAsync(cancellationToken);
        try
        {
            var (state, etag) = await books.SaveAsync(last, index, warm.State, warm.ETag, delta, rows, warm.Book, cancellationToken);
            _warm[key] = new Warm(state, etag, warm.Book);
        }
        catch (ConditionFailedException e)
        {
            throw new StreamFencedException(
                $"Another host has already executed the orders of {last.Place} of stream '{last.Stream}' up to a later commit.", e);
        }
    }

    public async Task ResetAsync(StreamOrigin origin, long? from, IStreamFence fence, CancellationToken cancellationToken)
    {
        // A book is of the events of its generation: it begins empty. What became of orders before stays told.
        foreach (var target in targets) await target.ResetAsync(origin, from, fence, cancellationToken);
        await fence.EnsureOwnedAsync(cancellationToken);
        await books.RemoveAsync(origin, index, cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        _reader.Dispose();
        foreach (var target in targets) await target.DisposeAsync();
    }

    private async Task<Warm> LoadAsync(StreamOrigin origin, CancellationToken cancellationToken)
    {
        var (state, etag) = await books.LoadAsync(origin, index, cancellationToken);
        return new Warm(state, etag, await books.OpenAsync(state, expires, cancellationToken));
    }

    // Each commit's executions are an output of their own, so that a commit that comes again is known by its number.
    private async Task<(List<StreamOutput> Executions, BookDelta Delta, long Rows)> ApplyAsync(
        Warm warm, IReadOnlyList<StreamOutput> outputs, TaskFolder folder, CancellationToken cancellationToken)
    {
        var executions = new List<StreamOutput>();
        var (added, removed) = (new Dictionary<long, LimitOrder>(), new List<long>());
        var rows = warm.State.Rows;
        foreach (var output in outputs)
        {
            var reader = new OrderRows(output.Columns);
            var done = new List<Execution>();
            await foreach (var row in _reader.ReadAsync(output, cancellationToken))
            {
                var (order, tick) = reader.Read(row, rows++);
                if (order is not null)
                {
                    warm.Book.Add(order);
                    added.Add(order.Number, order);
                }
                else if (tick is var (symbol, price, time))
                {
                    foreach (var execution in warm.Book.Tick(symbol, price, time))
                    {
                        done.Add(execution);
                        if (!added.Remove(execution.Order.Number)) removed.Add(execution.Order.Number);
                    }
                }
            }

            if (done.Count == 0) continue;
            var file = folder.File($"{executions.Count}.parquet");
            ExecutionFile.Write(done, file);
            executions.Add(new StreamOutput(output.Origin, ExecutionFile.Columns, null, done.Count, file) { EventTime = output.EventTime, Enqueued = output.Enqueued });
        }

        return (executions, new BookDelta([.. added.Values], removed), rows);
    }

    private sealed record Warm(BookState State, string? ETag, OrderBook Book);
}
