using DuckDB.NET.Native;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>What the calls of one task share.</summary>
/// <param name="Plan">The function and its groups.</param>
/// <param name="Binding">Its columns.</param>
/// <param name="Rows">The task's input.</param>
/// <param name="Services">The task's scope.</param>
/// <param name="MaxBytes">The memory that the records of a group may take.</param>
/// <param name="Stop">Signals a cancellation or the task's timeout.</param>
internal sealed record FunctionTask(
    PlannedFunction Plan, FunctionBinding Binding, StreamingResult Rows, IServiceProvider Services, long MaxBytes, CancellationToken Stop);

/// <summary>The rows that a function returns in one task.</summary>
internal interface IFunctionCalls : IChunkSource, IDisposable;

/// <summary>Calls a function for the next group when the results of the last one are written, so only one group is in memory.</summary>
internal sealed class FunctionCalls<TIn, TOut>(Invoker<TIn, TOut> invoke, FunctionTask task) : IFunctionCalls
{
    private const long MaxChunkBytes = 16 << 20;

    private readonly GroupReader<TIn> _groups = new(task);
    private readonly RecordMapping _record = task.Binding.Output;
    private readonly Action<int, TOut> _write = task.Binding.Output.CompileWriter<TOut>();
    private readonly StringCodec[] _keys = [.. task.Binding.AddedKeys.Select(_ => new StringCodec(task.Binding.Output.Counter))];
    private IEnumerator<TOut>? _results;

    public IReadOnlyList<string> VectorTypes => field ??= [.. Codecs.Select(codec => codec.VectorType)];

    private IEnumerable<VectorCodec> Codecs => _keys.Concat(_record.Fields.Select(own => own.Codec));

    public int Fill(DuckDBDataChunk chunk, int maxRows)
    {
        VectorCodec.BindAll(Codecs, chunk);
        _record.Counter.Bytes = 0;
        var count = 0;
        while (HasRoom(count, maxRows) && (_results is not null || _groups.MoveNext()))
        {
            task.Stop.ThrowIfCancellationRequested();
            try
            {
                count = WriteResults(count, maxRows);
            }
            catch (Exception e)
            {
                task.Stop.ThrowIfCancellationRequested();
                throw BatchFunctionException.ThrownBy(task.Plan.Name, _groups.Title, e);
            }
        }

        return count;
    }

    public void Dispose()
    {
        _groups.Dispose();
        _results?.Dispose();
    }

    private bool HasRoom(int count, int maxRows) => count < maxRows && _record.Counter.Bytes < MaxChunkBytes;

    // Writes until the chunk is full or the group's results end, and returns the chunk's rows.
    private int WriteResults(int count, int maxRows)
    {
        var results = _results ??= (invoke(_groups.Rows, task.Services, task.Stop) ?? []).GetEnumerator();
        var (key, added) = (_groups.Key, task.Binding.AddedKeys);
        for (; HasRoom(count, maxRows); count++)
        {
            if (!results.MoveNext())
            {
                _results = null;
                results.Dispose();
                break;
            }

            for (var i = 0; i < added.Length; i++) _keys[i].Write(count, key[added[i]]);
            _write(count, results.Current ?? throw new InvalidOperationException("It returned null among its records."));
        }

        return count;
    }
}
