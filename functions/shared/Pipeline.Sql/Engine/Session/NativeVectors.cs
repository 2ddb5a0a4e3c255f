using System.Runtime.InteropServices;

namespace Pipeline.Sql;

/// <summary>Functions of DuckDB's C API that its .NET library lacks.</summary>
internal static partial class NativeVectors
{
    /// <summary>Makes a vector share the values of another, which then stay alive as long as it needs them.</summary>
    [LibraryImport("duckdb", EntryPoint = "duckdb_vector_reference_vector")]
    public static partial void Reference(nint target, nint source);
}
