namespace Pipeline.Sql.Postgres;

/// <summary>What the translation must know about the database that will run a statement.</summary>
internal interface ISqlCatalog
{
    /// <summary>The columns of a table or view; null if there is none, which the database then reports.</summary>
    Task<IReadOnlyList<ColumnSchema>?> ColumnsAsync(TableName table, CancellationToken ct);

    /// <summary>The columns of a table's primary key; none if it has none.</summary>
    Task<IReadOnlyList<string>> PrimaryKeyAsync(TableName table, CancellationToken ct) => Task.FromResult<IReadOnlyList<string>>([]);

    /// <summary>The dataset behind a name, with its definition if it is a plain view.</summary>
    Task<(string Dataset, ViewDefinition? View)> ResolveAsync(TableName table, CancellationToken ct) =>
        Task.FromResult<(string, ViewDefinition?)>((table.Parts[^1], null));

    /// <summary>The domain or enum of a name. Without a definition, it has the schema in which it would be created.</summary>
    Task<(string Schema, string? Definition)> FindTypeAsync(IReadOnlyList<string> name, CancellationToken ct) =>
        Task.FromResult<(string, string?)>((SchemaNames.Public, null));

    /// <summary>The type of a DuckDB expression that reads no table; null if it does not bind.</summary>
    string? TypeOf(string expression);

    /// <summary>The name under which the database has its own version of a PostgreSQL function; null if it has none.</summary>
    string? Rename(string function) => null;
}
