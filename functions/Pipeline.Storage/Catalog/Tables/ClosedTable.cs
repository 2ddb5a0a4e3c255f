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

    /// <summary>Checks that nothing else would write or remove a table once it is closed.</summary>
    /// <exception cref="StorageException">The table cannot be closed.</exception>
    public static void EnsureCanClose(DeltaSnapshot table)
    {
        var obstacle = table switch
        {
            _ when SchemaNames.IsTemporary(table.Dataset) => "it is temporary",
            _ when !TableConstraints.MayBeExclusive(table) => "another program writes it",
            _ when table.Files.Values.Any(IsDeliveredBlob) => "it reads Parquet files as they were delivered, which a copy can overwrite",
            _ => null,
        };
        if (obstacle is null) return;
        throw new StorageException(
            $"Cannot close dataset '{table.Dataset}', because {obstacle}. Copy its rows with CREATE TABLE … AS, and close the copy.")
        {
            Code = ErrorCodes.NotSupported,
        };
    }

    private static bool IsDeliveredBlob(DeltaAdd file) =>
        UploadOrigin.NameOf(file) is { } name && name == Uri.UnescapeDataString(file.Path) && RowOrigins.AsUploaded(name) == name;
}
