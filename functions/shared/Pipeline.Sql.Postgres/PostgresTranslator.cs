namespace Pipeline.Sql.Postgres;

/// <summary>
/// Translates a statement in PostgreSQL's dialect to one in DuckDB's that gives the same rows, or rejects it by name. The result needs no
/// setting and no macro, so it means the same in a view and in each task of a job. With an integer column <c>n</c>,
/// <c>select n / 2 from t order by 1 desc</c> becomes <c>SELECT ("t"."n" // 2) AS "?column?" FROM "t" ORDER BY 1 DESC NULLS FIRST</c>.
/// </summary>
internal sealed class PostgresTranslator(ISqlCatalog catalog, TranslationOptions options)
{
    /// <exception cref="SqlException">The statement is invalid or not supported.</exception>
    public async Task<Translation> TranslateAsync(string sql, CancellationToken ct)
    {
        var tokens = new TokenCursor(sql);
        if (SchemaPrivileges.Translate(tokens) is { } grant)
            return new Translation(grant, [], ["ALL on a schema includes the rows of its tables"], []);
        var types = new UserTypes(catalog, this);
        if ((await types.TranslateAsync(tokens, ct) ?? await PartitionedTables.AttachAsync(tokens, catalog, ct)) is { } definition)
            return definition;
        var statement = Scan(tokens);
        if (!statement.DefinesColumns || await types.ExpandAsync(tokens, statement, ct) is not { } expanded)
            return await TranslateAsync(sql, tokens, statement, ct);

        tokens = new TokenCursor(expanded);
        return await TranslateAsync(expanded, tokens, Scan(tokens), ct);
    }

    private static StatementScanner Scan(TokenCursor tokens)
    {
        var statement = new StatementScanner(tokens);
        statement.Scan();
        return statement;
    }

    private async Task<Translation> TranslateAsync(string sql, TokenCursor tokens, StatementScanner statement, CancellationToken ct)
    {
        var tables = new Dictionary<string, IReadOnlyList<ColumnSchema>?>();
        foreach (var table in statement.Tables.DistinctBy(table => table.Sql)) tables[table.Sql] = await catalog.ColumnsAsync(table, ct);
        var context = new TranslationContext(catalog, options, tables, ct) { DefinesColumns = statement.DefinesColumns };
        if (PartitionedTables.Create(statement, context) is { } view) return view;
        if (sql.Contains("group", StringComparison.OrdinalIgnoreCase))
        {
            foreach (var table in statement.Tables.DistinctBy(table => table.Sql).Where(table => tables[table.Sql] is not null))
                context.PrimaryKeys[table.Sql] = await catalog.PrimaryKeyAsync(table, ct);
        }

        var translated = new StatementTranslator(context, tokens, statement).Translate();
        return new Translation(translated, context.Parameters.Types(), [.. context.Differences], context.Notices)
        {
            LocksRows = tokens.HasLockingClause,
        };
    }
}

/// <summary>The state of the client's session that a translation depends on.</summary>
internal sealed record TranslationOptions
{
    /// <summary>The value of PostgreSQL's setting <c>TimeZone</c>; null for UTC.</summary>
    public string? TimeZone { get; init; }

    /// <summary>
    /// The DuckDB types of the first parameters, with an empty string for each that is to be inferred. The translation has nulls in place
    /// of parameters, and serves only to describe the statement. Null if the statement is to run, and so has none.
    /// </summary>
    public IReadOnlyList<string>? ParameterTypes { get; init; }
}

/// <summary>A translated statement.</summary>
/// <param name="Sql">The statement in DuckDB's dialect.</param>
/// <param name="ParameterTypes">The DuckDB types of its parameters.</param>
/// <param name="Differences">Why DuckDB may give another result for the original text.</param>
/// <param name="Notices">What the user must be told about the translation.</param>
internal sealed record Translation(
    string Sql, IReadOnlyList<string> ParameterTypes, IReadOnlyList<string> Differences, IReadOnlyList<string> Notices)
{
    /// <summary>Whether the original has FOR UPDATE or FOR SHARE, which the translation leaves out.</summary>
    public bool LocksRows { get; init; }
}
