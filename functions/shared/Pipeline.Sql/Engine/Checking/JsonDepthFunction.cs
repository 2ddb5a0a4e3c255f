using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using DuckDB.NET.Native;

namespace Pipeline.Sql;

/// <summary>A SQL function that returns its VARCHAR or JSON argument without copying it, and fails if it is nested too deeply.</summary>
internal static unsafe partial class JsonDepthFunction
{
    /// <summary>Adds the function to a database.</summary>
    public static void Register(DuckDBNativeConnection connection, string name)
    {
        // The same overloads as the guarded functions have, so that arguments are cast in the same way.
        foreach (var isJson in (bool[])[false, true])
        {
            using var type = NativeMethods.LogicalType.DuckDBCreateLogicalType(DuckDBType.Varchar);
            if (isJson) SetAlias(type, "JSON");
            var function = NativeMethods.ScalarFunction.DuckDBCreateScalarFunction();
            try
            {
                NativeMethods.ScalarFunction.DuckDBScalarFunctionSetName(function, name);
                NativeMethods.ScalarFunction.DuckDBScalarFunctionAddParameter(function, type);
                NativeMethods.ScalarFunction.DuckDBScalarFunctionSetReturnType(function, type);
                NativeMethods.ScalarFunction.DuckDBScalarFunctionSetFunction(function, &Check);
                if (NativeMethods.ScalarFunction.DuckDBRegisterScalarFunction(connection, function) != DuckDBState.Success)
                    throw new InvalidOperationException("DuckDB rejected the function that checks the depth of JSON.");
            }
            finally
            {
                NativeMethods.ScalarFunction.DuckDBDestroyScalarFunction(ref function);
            }
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Check(IntPtr info, IntPtr input, IntPtr output)
    {
        using var rows = new DuckDBDataChunk(input);
        var count = (int)NativeMethods.DataChunks.DuckDBDataChunkGetSize(rows);
        var vector = NativeMethods.DataChunks.DuckDBDataChunkGetVector(rows, 0);
        rows.SetHandleAsInvalid(); // DuckDB owns the chunk.
        var values = (DuckDBString*)NativeMethods.Vectors.DuckDBVectorGetData(vector);
        var validity = NativeMethods.Vectors.DuckDBVectorGetValidity(vector);
        for (var row = 0; row < count; row++)
        {
            var isNull = validity is not null && (validity[row / 64] & (1UL << (row % 64))) == 0;
            if (isNull || !JsonDepthScanner.IsTooDeep(new ReadOnlySpan<byte>(values[row].Data, values[row].Length))) continue;
            NativeMethods.ScalarFunction.DuckDBScalarFunctionSetError(info, $"A JSON value is {Nesting.TooDeep}. Filter out that row.");
            return;
        }

        NativeVectors.Reference(output, vector);
    }

    [LibraryImport("duckdb", EntryPoint = "duckdb_logical_type_set_alias", StringMarshalling = StringMarshalling.Utf8)]
    private static partial void SetAlias(DuckDBLogicalType type, string alias);
}
