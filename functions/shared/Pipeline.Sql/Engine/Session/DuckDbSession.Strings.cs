using System.Runtime.InteropServices;
using DuckDB.NET.Native;

namespace Pipeline.Sql;

public sealed partial class DuckDbSession
{
    /// <summary>Runs a short statement of our own on this thread. Its one column has strings, and no null.</summary>
    internal List<string> ReadStrings(string sql) => Run(sql, () => ReadStrings(sql, CancellationToken.None), CancellationToken.None);

    // DuckDB binds a prepared statement over files again when it runs it. This way binds once, but holds the whole result in memory.
    private unsafe List<string> ReadStrings(string sql, CancellationToken stop)
    {
        var state = NativeMethods.Query.DuckDBQuery(Connect().NativeConnection, sql, out var result);
        try
        {
            if (state != DuckDBState.Success)
            {
                stop.ThrowIfCancellationRequested();
                throw Translate(NativeMethods.Query.DuckDBResultError(ref result));
            }

            var strings = new List<string>();
            while (true)
            {
                using var chunk = NativeMethods.Query.DuckDBFetchChunk(result);
                if (chunk.IsInvalid) return strings;
                var values =
                    (DuckDBString*)NativeMethods.Vectors.DuckDBVectorGetData(NativeMethods.DataChunks.DuckDBDataChunkGetVector(chunk, 0));
                var count = (int)NativeMethods.DataChunks.DuckDBDataChunkGetSize(chunk);
                for (var i = 0; i < count; i++) strings.Add(Marshal.PtrToStringUTF8((nint)values[i].Data, values[i].Length));
            }
        }
        finally
        {
            NativeMethods.Query.DuckDBDestroyResult(ref result);
        }
    }
}
