using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using DuckDB.NET.Native;
using static DuckDB.NET.Native.NativeMethods.TableFunction;

namespace Pipeline.Sql;

/// <summary>Produces rows in DuckDB's vectors.</summary>
internal interface IChunkSource
{
    IReadOnlyList<string> VectorTypes { get; }

    /// <summary>Writes at most so many rows, and returns their number: 0 at the end.</summary>
    int Fill(DuckDBDataChunk chunk, int maxRows);
}

/// <summary>A table function that reads an <see cref="IChunkSource"/> to its end.</summary>
/// <param name="source">The rows.</param>
/// <param name="types">A result with the types of its vectors.</param>
internal sealed unsafe class ChunkScan(IChunkSource source, StreamingResult types) : IDisposable
{
    public const string Sql = $"SELECT * FROM {Name}()";
    public const int ChunkRows = 2_048;

    private const string Name = "chunk_scan";

    private GCHandle<ChunkScan> _self;
    private ExceptionDispatchInfo? _failure;
    private long _rows;

    public void Register(DuckDBNativeConnection connection)
    {
        _self = new GCHandle<ChunkScan>(this);
        var function = DuckDBCreateTableFunction();
        DuckDBTableFunctionSetName(function, Name);
        DuckDBTableFunctionSetExtraInfo(function, GCHandle<ChunkScan>.ToIntPtr(_self), &Ignore);
        DuckDBTableFunctionSetBind(function, &Bind);
        DuckDBTableFunctionSetInit(function, &Ignore);
        DuckDBTableFunctionSetFunction(function, &Read);
        var state = DuckDBRegisterTableFunction(connection, function);
        DuckDBDestroyTableFunction(ref function);
        if (state != DuckDBState.Success) throw new InvalidOperationException($"DuckDB rejected the table function {Name}.");
    }

    /// <summary>After the query, returns the number of rows, or throws the exception that has ended them.</summary>
    public long Complete()
    {
        _failure?.Throw();
        return _rows;
    }

    public void Dispose() => _self.Dispose();

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Ignore(IntPtr info)
    {
        // The scan has no native state.
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Bind(IntPtr info) => GCHandle<ChunkScan>.FromIntPtr(DuckDBBindGetExtraInfo(info)).Target.AddColumns(info);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Read(IntPtr info, IntPtr output) =>
        GCHandle<ChunkScan>.FromIntPtr(DuckDBFunctionGetExtraInfo(info)).Target.Fill(output);

    private void AddColumns(IntPtr info)
    {
        for (var i = 0; i < source.VectorTypes.Count; i++)
        {
            using var type = types.TypeOf(i);
            DuckDBBindAddResultColumn(info, SplitNames.Column(i), type);
        }
    }

    private void Fill(IntPtr output)
    {
        using var chunk = new DuckDBDataChunk(output);
        try
        {
            var count = source.Fill(chunk, ChunkRows);
            NativeMethods.DataChunks.DuckDBDataChunkSetSize(chunk, (ulong)count);
            _rows += count;
        }
        catch (Exception e)
        {
            // It cannot pass through native code. The empty chunk ends the scan.
            _failure = ExceptionDispatchInfo.Capture(e);
        }

        chunk.SetHandleAsInvalid(); // DuckDB owns it.
    }
}
