using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A closed table keeps its rows and its definition until someone reopens it. Only a data policy changes its rows.</summary>
internal static class ClosedTable
{
    /// <summary>The table property.</summary>
    public const string Setting = "pipeline.closed";

    /// <summary>Whether a table is closed.</summary>
    public static bool Is(DeltaSnapshot? table) => table is not null && Is(table.Metadata.Configuration);

    /// <summary>Whether a table with some properties is closed.</summary>
    public static bool Is(IReadOnlyDictionary<string, string?> properties) => properties.GetValueOrDefault(Setting) == "true";

    /// <summary>The statement that closes or reopens a table, whose name is SQL.</summary>
    public static string Statement(string name, bool isClosed) =>
        $"ALTER TABLE {name} SET TBLPROPERTIES ('{Setting}' = '{(isClosed ? "true" : "false")}')";

    /// <summary>Checks that a table may be written or dropped.</summary>
    /// <exception cref="StorageException">The table is closed.</exception>
    public static void EnsureIsOpen(DeltaSnapshot? table)
    {
        if (!Is(table)) return;
        throw new StorageException($"Dataset '{table!.Dataset}' is closed, so it cannot be changed or dropped. "
            + $"To reopen it, run {Statement(SqlText.Name(table.Dataset), isClosed: false)}.")
        {
            Code = ErrorCodes.WrongObjectType,
        };
    }

    /// <summary>Checks that a table is open, or that a change leaves its rows and its columns as they are.</summary>
    /// <exception cref="StorageException">The table is closed.</exception>
    public static void EnsureAllows(DeltaSnapshot table, TableChange change)
    {
        if (!DeltaOperations.KeepsContent(change.Operation) && !change.AppliesPolicy) EnsureIsOpen(table);
    }
}
