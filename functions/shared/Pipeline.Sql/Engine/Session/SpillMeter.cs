using System.Runtime.InteropServices;
using DuckDB.NET.Native;

namespace Pipeline.Sql;

/// <summary>How much a statement had moved to disk at once, by DuckDB's own count.</summary>
internal static partial class SpillMeter
{
    /// <summary>Has DuckDB count it, and nothing else that it could count, from the next statement on.</summary>
    public const string TurnOn = """SET enable_profiling = 'no_output'; SET custom_profiling_settings = '{"SYSTEM_PEAK_TEMP_DIR_SIZE": "true"}';""";

    /// <summary>The bytes for the last statement of a connection; 0 where none were counted.</summary>
    public static long Read(DuckDBNativeConnection connection)
    {
        var profile = FindProfile(connection.DangerousGetHandle());
        var value = profile == 0 ? 0 : FindValue(profile, "SYSTEM_PEAK_TEMP_DIR_SIZE");
        if (value == 0)
            return 0;
        var bytes = ToNumber(value);
        Destroy(ref value);
        return (long)bytes;
    }

#pragma warning disable CA5392 // The library lies where DuckDB.NET's own imports find it.
    [LibraryImport("duckdb", EntryPoint = "duckdb_get_profiling_info")]
    private static partial nint FindProfile(nint connection);

    [LibraryImport("duckdb", EntryPoint = "duckdb_profiling_info_get_value", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint FindValue(nint profile, string name);

    [LibraryImport("duckdb", EntryPoint = "duckdb_get_uint64")]
    private static partial ulong ToNumber(nint value);

    [LibraryImport("duckdb", EntryPoint = "duckdb_destroy_value")]
    private static partial void Destroy(ref nint value);
#pragma warning restore CA5392
}
