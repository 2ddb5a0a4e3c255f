using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using DuckDB.NET.Native;

namespace Pipeline.Sql;

/// <summary>
/// Replaces DuckDB's casts from VARCHAR to timestamps without a zone. Those drop an offset, and these convert the time to UTC.
/// They belong to the database, so they also serve literals, implicit casts, and the elements of lists and structs. DuckDB does not let
/// us replace those from JSON: see <see cref="JsonTimestamps"/>.
/// </summary>
internal static unsafe partial class TimestampCasts
{
    // As DuckDB has it: only a literal is cast implicitly.
    private const long NotImplicit = -1;

    // TIMESTAMP_NS applies offsets by itself.
    private static readonly (DuckDBType Type, int Microseconds)[] s_targets =
        [(DuckDBType.Timestamp, 1), (DuckDBType.TimestampMs, 1_000), (DuckDBType.TimestampS, 1_000_000)];

    /// <summary>Adds them to a database.</summary>
    public static void Register(DuckDBNativeConnection connection)
    {
        using var source = NativeMethods.LogicalType.DuckDBCreateLogicalType(DuckDBType.Varchar);
        foreach (var (type, unit) in s_targets)
        {
            using var target = NativeMethods.LogicalType.DuckDBCreateLogicalType(type);
            var cast = Create();
            SetSource(cast, source);
            SetTarget(cast, target);
            SetCost(cast, NotImplicit);
            SetFunction(cast, &Cast);
            SetExtraInfo(cast, unit, 0);
            var state = RegisterCast(connection, cast);
            Destroy(ref cast);
            if (state != 0) throw new InvalidOperationException("DuckDB rejected the cast from text to a timestamp.");
        }
    }

    // A value that fails becomes null. DuckDB raises the error unless the cast is a TRY_CAST.
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static byte Cast(nint info, ulong count, nint input, nint output)
    {
        var unit = (int)GetExtraInfo(info);
        var texts = (DuckDBString*)NativeMethods.Vectors.DuckDBVectorGetData(input);
        var hasText = NativeMethods.Vectors.DuckDBVectorGetValidity(input);
        var times = (long*)NativeMethods.Vectors.DuckDBVectorGetData(output);
        ulong* hasTime = null;
        var hasFailed = false;
        for (var row = 0; row < (int)count; row++)
        {
            var bit = 1UL << (row % 64);
            var isNull = hasText is not null && (hasText[row / 64] & bit) == 0;
            var text = isNull ? [] : new ReadOnlySpan<byte>(texts[row].Data, texts[row].Length);
            if (!isNull && TimestampText.TryParse(text, out var time))
            {
                times[row] = unit == 1 ? time : Round(time, unit);
                continue;
            }

            if (!isNull && !hasFailed) SetError(info, Explain(text));
            hasFailed |= !isNull;
            if (hasTime is null)
            {
                NativeMethods.Vectors.DuckDBVectorEnsureValidityWritable(output);
                hasTime = NativeMethods.Vectors.DuckDBVectorGetValidity(output);
            }

            hasTime[row / 64] &= ~bit;
        }

        return hasFailed ? (byte)0 : (byte)1;
    }

    // Half away from zero, and infinity stays.
    private static long Round(long time, int unit) =>
        time is long.MaxValue or -long.MaxValue ? time : ((time / (unit / 2)) + (time < 0 ? -1 : 1)) / 2;

    private static string Explain(ReadOnlySpan<byte> text) =>
        $"Could not convert string '{Encoding.UTF8.GetString(text[..Math.Min(text.Length, 60)]).Replace('\0', ' ')}' to TIMESTAMP. "
        + "Write it like 2026-01-31 23:30:00 or 2026-01-31T23:30:00-05:00, or cast a time with the name of a zone to TIMESTAMPTZ";

    [LibraryImport("duckdb", EntryPoint = "duckdb_create_cast_function")]
    private static partial nint Create();

    [LibraryImport("duckdb", EntryPoint = "duckdb_cast_function_set_source_type")]
    private static partial void SetSource(nint cast, DuckDBLogicalType type);

    [LibraryImport("duckdb", EntryPoint = "duckdb_cast_function_set_target_type")]
    private static partial void SetTarget(nint cast, DuckDBLogicalType type);

    [LibraryImport("duckdb", EntryPoint = "duckdb_cast_function_set_implicit_cast_cost")]
    private static partial void SetCost(nint cast, long cost);

    [LibraryImport("duckdb", EntryPoint = "duckdb_cast_function_set_function")]
    private static partial void SetFunction(nint cast, delegate* unmanaged[Cdecl]<nint, ulong, nint, nint, byte> function);

    [LibraryImport("duckdb", EntryPoint = "duckdb_cast_function_set_extra_info")]
    private static partial void SetExtraInfo(nint cast, nint value, nint destroy);

    [LibraryImport("duckdb", EntryPoint = "duckdb_register_cast_function")]
    private static partial int RegisterCast(DuckDBNativeConnection connection, nint cast);

    [LibraryImport("duckdb", EntryPoint = "duckdb_destroy_cast_function")]
    private static partial void Destroy(ref nint cast);

    [LibraryImport("duckdb", EntryPoint = "duckdb_cast_function_get_extra_info")]
    private static partial nint GetExtraInfo(nint info);

    [LibraryImport("duckdb", EntryPoint = "duckdb_cast_function_set_error", StringMarshalling = StringMarshalling.Utf8)]
    private static partial void SetError(nint info, string message);
}
