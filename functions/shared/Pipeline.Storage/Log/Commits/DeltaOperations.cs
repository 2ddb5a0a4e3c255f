namespace Pipeline.Storage;

/// <summary>What the name of a commit's operation means, ours or another engine's. No other file compares such names.</summary>
internal static class DeltaOperations
{
    /// <summary>Adds a column with a default.</summary>
    public const string Backfill = "ADD COLUMNS WITH DEFAULT";

    /// <summary>Puts another table in the place of one that a transaction has dropped or renamed.</summary>
    public const string Replace = "CREATE OR REPLACE TABLE AS SELECT";

    /// <summary>Changes only the retention of a table, or whether the table is closed.</summary>
    public const string SetProperties = "SET TBLPROPERTIES";

    /// <summary>Whether it leaves a table's rows, columns and constraints as they are.</summary>
    public static bool KeepsContent(string operation) => operation is SetProperties or "COMMENT" or "OPTIMIZE" or "VACUUM" or "REPAIR";

    /// <summary>Whether its files may have other columns than the table: those of an upload, a job's result or a stream.</summary>
    public static bool IsPlainWrite(string operation) => operation is "WRITE" or "STREAMING UPDATE" or "REPLAY";

    /// <summary>Whether its files hold new rows, even if they replace other files.</summary>
    public static bool WritesOnlyNewRows(string operation) => IsPlainWrite(operation) || ReplacesTable(operation);

    /// <summary>Whether its files may hold new values. Deletions, compactions, renames and changes of columns add only old ones.</summary>
    public static bool MayWriteValues(string operation) =>
        operation.Split(' ')[0] is "WRITE" or "MERGE" or "UPDATE" or "STREAMING" or "REPLAY" or "CREATE" or "REPLACE" or "COPY";

    /// <summary>Whether it drops, renames or fills a column. The files that it has not rewritten no longer fit the table.</summary>
    public static bool RewritesColumn(string operation) => operation is "DROP COLUMNS" or "RENAME COLUMN" or Backfill;

    public static bool ReplacesTable(string operation) => operation is "CREATE OR REPLACE TABLE" or Replace;

    public static bool UpdatesRows(string operation) => operation is "UPDATE" or "MERGE";

    public static bool IsBackfill(string operation) => operation is Backfill;

    public static bool IsClone(string operation) => operation is "CLONE";

    public static bool IsCompaction(string operation) => operation is "OPTIMIZE";

    public static bool IsConversion(string operation) => operation is "CONVERT";

    public static bool IsDelete(string operation) => operation is "DELETE";

    public static bool IsLockOrRollback(string operation) => operation is "PREPARE" or "ROLLBACK";

    public static bool IsRefresh(string operation) => operation.Split(' ')[0] is "REFRESH";

    public static bool IsRestore(string operation) => operation is "RESTORE";

    /// <summary>The name of one commit that stands for several which change rows.</summary>
    public static string Combine(IEnumerable<string> operations) => operations.All(one => one is "WRITE" or "DELETE") ? "WRITE" : "MERGE";
}
