using System.Runtime.CompilerServices;
using DuckDB.NET.Native;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Reads the rows of <see cref="FunctionBinding.Select"/> as records, a group or a batch at a time.</summary>
internal sealed class GroupReader<T>(FunctionTask task) : IDisposable
{
    private const long MaxBatchBytes = 64 << 20;
    private const int MaxShownCharacters = 200;

    private readonly RecordMapping _record = task.Binding.Input;
    private readonly Func<int, T> _read = task.Binding.Input.CompileReader<T>();
    private readonly PrimitiveCodec<bool> _isFirst = new("BOOLEAN");
    private readonly StringCodec[] _keys = [.. task.Binding.Keys.Select(_ => new StringCodec(task.Binding.Input.Counter))];
    private DuckDBDataChunk? _chunk;
    private int _row;
    private int _count;
    private bool _hasEnded;

    /// <summary>The records of the current group. The list is reused.</summary>
    public List<T> Rows { get; } = [];

    /// <summary>Its key, as strings that cast back to the columns' types.</summary>
    public string?[] Key { get; private set; } = [];

    /// <summary>What an error calls it.</summary>
    public string Title => _keys.Length == 0 ? "a batch" : $"the group {string.Join(", ", task.Binding.Keys.Zip(Key, Show))}";

    /// <exception cref="BatchFunctionException">A value does not fit its property, or the group does not fit the memory.</exception>
    public bool MoveNext()
    {
        Rows.Clear();
        _record.Counter.Bytes = 0;
        if (_row == _count && !Fetch()) return false;
        Key = Array.ConvertAll(_keys, key => key.Read(_row));
        while (ReadFromChunk() && Fetch()) task.Stop.ThrowIfCancellationRequested();
        return true;
    }

    public void Dispose() => _chunk?.Dispose();

    private static string Show(ColumnSchema column, string? value)
    {
        if (value?.Length > MaxShownCharacters) value = $"{value[..MaxShownCharacters]}…";
        return $"{column.Name} = {(value is not null && DuckDbType.Parse(column.Type).IsNumber ? value : SqlText.LiteralOrNull(value))}";
    }

    // Returns whether the group may go on in the next chunk.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private bool ReadFromChunk()
    {
        var (rows, counter, isBatch) = (Rows, _record.Counter, _keys.Length == 0);
        var maxRows = isBatch ? task.Plan.BatchSize : int.MaxValue;
        var maxBytes = isBatch ? Math.Min(MaxBatchBytes, task.MaxBytes) : task.MaxBytes;
        try
        {
            for (; _row < _count && counter.Bytes <= maxBytes; _row++)
            {
                if (rows.Count == maxRows || (rows.Count > 0 && _isFirst.ReadValue(_row))) return false;
                rows.Add(_read(_row));
            }
        }
        catch (Exception e)
        {
            throw new BatchFunctionException($"The function {task.Plan.Name} cannot take {Title}. {e.Message}", ErrorCodes.InvalidData);
        }

        if (counter.Bytes <= maxBytes) return true;
        return isBatch ? false : throw new BatchFunctionException(
            $"The records of {Title} exceed the task's {ByteSize.Format(maxBytes)} of memory after {rows.Count:N0} rows. "
            + "Raise options.memoryPerTask, or group by more columns.", ErrorCodes.OutOfMemory);
    }

    private bool Fetch()
    {
        _chunk?.Dispose();
        _chunk = _hasEnded ? null : task.Rows.Fetch();
        _hasEnded = _chunk is null;
        if (_chunk is null) return false;
        (_row, _count) = (0, (int)NativeMethods.DataChunks.DuckDBDataChunkGetSize(_chunk));
        VectorCodec.BindAll([_isFirst, .. _keys, .. _record.Fields.Select(field => field.Codec)], _chunk);
        return true;
    }
}
