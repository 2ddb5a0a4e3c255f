namespace Pipeline.Sql;

/// <summary>Compares the names of tables, columns and functions.</summary>
internal static class SqlNames
{
    /// <summary>Whether two names mean the same. DuckDB ignores their case, also if they are quoted.</summary>
    public static bool Same(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);
}
