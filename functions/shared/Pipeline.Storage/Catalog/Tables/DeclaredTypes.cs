using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Keeps the types that CREATE TABLE has declared. Uploads and jobs widen the columns of other tables; here their values must fit, as
/// those of an INSERT must. Only statements change such a table's types.
/// </summary>
internal sealed class DeclaredTypes(IObjectStore store, DatasetCatalog catalog)
{
    /// <summary>The setting of a table that was created with column definitions.</summary>
    public const string Setting = "pipeline.declaredTypes";

    private const string Table = "file";

    /// <summary>Whether a table has declared types.</summary>
    public static bool AreOf(DeltaSnapshot? table) => table?.Metadata.Configuration.ContainsKey(Setting) == true;

    /// <summary>Whether the files that a change adds are cast to a table's types, instead of widening them.</summary>
    public static bool ApplyTo(DeltaSnapshot? table, TableChange change) =>
        AreOf(table) && change is { IsWhole: false, IsPlainWrite: true };

    /// <summary>Checks that the values of the added files fit the table's types.</summary>
    /// <exception cref="IncompatibleColumnsException">One does not.</exception>
    public async Task CheckAsync(DeltaSnapshot table, TableChange change, CancellationToken ct)
    {
        var declared = table.Columns.ToDictionary(column => column.Name, column => column.SqlType, StringComparer.OrdinalIgnoreCase);
        var narrowed = (change.Columns ?? [])
            .Where(column => declared.TryGetValue(column.Name, out var type) && CommonType.Of(type, column.Type) != type).ToList();
        if (narrowed.Count == 0) return;
        foreach (var file in change.Added)
        {
            using var folder = TaskFolder.Create();
            using var session = await TableValidator.OpenAsync(
                store, catalog, table.Dataset, file, new TableSchema(Table, narrowed), table.Metadata.PartitionColumns, folder, ct);
            foreach (var column in narrowed) await CheckAsync(session, Table, table.Dataset, column, declared[column.Name], ct);
        }
    }

    /// <summary>Checks that all values of one of a table's columns fit its new type.</summary>
    /// <exception cref="IncompatibleColumnsException">One does not.</exception>
    public Task CheckRetainedAsync(DeltaSnapshot table, ColumnSchema changed, CancellationToken ct)
    {
        var column = changed with { Type = table.Columns.First(own => own.Name == changed.Name).SqlType };
        var parallelism = FileParallelism.For(table.Files.Values.Select(file => file.Size), ct);
        return Parallel.ForEachAsync(table.Files.Values, parallelism, async (file, token) =>
        {
            using var folder = TaskFolder.Create();
            using var session =
                await TableValidator.OpenAsync(store, catalog, table.Dataset, file, new(Table, [column]), [], folder, token);
            await CheckAsync(session, Table, table.Dataset, column, changed.Type, token);
        });
    }

    /// <summary>Checks that the values of a column in a session fit a type.</summary>
    /// <exception cref="IncompatibleColumnsException">One does not.</exception>
    public static async Task CheckAsync(
        DuckDbSession session, string source, string dataset, ColumnSchema column, string type, CancellationToken ct)
    {
        var value = SqlText.Name(column.Name);
        var mismatch = new IncompatibleColumnsException($"The rows do not match the schema of dataset '{dataset}': column '{column.Name}' "
            + $"is {type} in the dataset but {column.Type} in the new rows. Cast them, or change the column's type.");
        try
        {
            // Other values have more than one spelling as a string.
            var isString = DeltaTypes.Stored(type) == "VARCHAR" && DeltaTypes.Stored(column.Type) != "VARCHAR";
            if (isString && !DuckDbType.Parse(column.Type).IsInteger
                && await session.RunAsync($"SELECT 1 FROM {source} WHERE {value} IS NOT NULL LIMIT 1", reader => reader.Read(), ct))
                throw mismatch;
            var cast = new ColumnCast(column.Name, type) { From = column.Type, Source = TypeSource.Declaration };
            await CellCast.CheckAsync(session, source, value, cast, hasLines: false, ct);
        }
        catch (FormatException e)
        {
            throw new IncompatibleColumnsException($"Nothing was written to dataset '{dataset}'. {e.Message}");
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException { IsTransient: false })
        {
            throw mismatch;
        }
    }
}
