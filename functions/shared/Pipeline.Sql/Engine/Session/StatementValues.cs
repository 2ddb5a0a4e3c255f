using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using DuckDB.NET.Native;

namespace Pipeline.Sql;

/// <summary>
/// Numbers that the prepared statements of a session are run with. Statements name them as functions without arguments: DuckDB plans a
/// statement that has parameters anew each time it runs, which for a few rows takes longer than the rows.
/// </summary>
internal sealed unsafe class StatementValues
{
    public const string First = SplitNames.Prefix + "value1()";
    public const string Second = SplitNames.Prefix + "value2()";
    public const string Third = SplitNames.Prefix + "value3()";
    public const string Fourth = SplitNames.Prefix + "value4()";
    public const string Fifth = SplitNames.Prefix + "value5()";

    private static readonly string[] s_calls = [First, Second, Third, Fourth, Fifth];

    // DuckDB reads them where they lie.
    private readonly long[] _values = GC.AllocateArray<long>(s_calls.Length, pinned: true);

    /// <summary>Makes the functions of a session, which must keep this.</summary>
    public StatementValues(DuckDbSession session)
    {
        foreach (var (index, call) in s_calls.Index())
            session.AddNativeFunction(call[..^2], isTable: false, name => Register(session.Native, name, index));
    }

    /// <summary>Sets the first of them for the next run.</summary>
    public void Set(ReadOnlySpan<long> values) => values.CopyTo(_values);

    private void Register(DuckDBNativeConnection connection, string name, int index)
    {
        using var type = NativeMethods.LogicalType.DuckDBCreateLogicalType(DuckDBType.BigInt);
        var function = NativeMethods.ScalarFunction.DuckDBCreateScalarFunction();
        try
        {
            NativeMethods.ScalarFunction.DuckDBScalarFunctionSetName(function, name);
            NativeMethods.ScalarFunction.DuckDBScalarFunctionSetReturnType(function, type);
            NativeMethods.ScalarFunction.DuckDBScalarFunctionSetVolatile(function);
            NativeMethods.ScalarFunction.DuckDBScalarFunctionSetExtraInfo(
                function, Marshal.UnsafeAddrOfPinnedArrayElement(_values, index), &Nothing);
            NativeMethods.ScalarFunction.DuckDBScalarFunctionSetFunction(function, &Fill);
            if (NativeMethods.ScalarFunction.DuckDBRegisterScalarFunction(connection, function) != DuckDBState.Success)
                throw new InvalidOperationException("DuckDB rejected the function that supplies statement values.");
        }
        finally
        {
            NativeMethods.ScalarFunction.DuckDBDestroyScalarFunction(ref function);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Nothing(IntPtr value)
    {
        // The session keeps the values.
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Fill(IntPtr info, IntPtr input, IntPtr output)
    {
        using var rows = new DuckDBDataChunk(input);
        var count = (int)NativeMethods.DataChunks.DuckDBDataChunkGetSize(rows);
        rows.SetHandleAsInvalid(); // DuckDB's own.
        new Span<long>(NativeMethods.Vectors.DuckDBVectorGetData(output), count).Fill(*(long*)NativeMethods.ScalarFunction.DuckDBScalarFunctionGetExtraInfo(info));
    }
}
