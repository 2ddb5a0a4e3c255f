namespace Pipeline.Sql.Postgres;

/// <summary>What the translation must know about the database that will run a statement.</summary>
internal interface ISqlCatalog
{
    /// <summary>The columns of a table or view; null if there is none, which the database then reports.</summary>
    Task<IReadOnlyList<ColumnSchema>?> ColumnsAsync(TableName table, CancellationToken ct);

    /// <summary>The columns of a table's primary key; none if it has none.</summary>
    Task<IReadOnlyList<string>> PrimaryKeyAsync(TableName table, CancellationToken ct) => Task.FromResult<IReadOnlyList<string>>([]);

    /// <summary>The type of a DuckDB expression that reads no table; null if it does not bind.</summary>
    string? TypeOf(string expression);

    /// <summary>The name under which the database has its own version of a PostgreSQL function; null if it has none.</summary>
    string? Rename(string function) => null;
}
