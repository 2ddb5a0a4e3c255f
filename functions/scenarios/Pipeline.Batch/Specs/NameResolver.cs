using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Finds the datasets behind table names as PostgreSQL finds tables: among the session's temporary ones, and then along the search path.
/// One instance serves one request. It remembers what the statements that it has resolved will create and drop.
/// </summary>
internal sealed class NameResolver(DatasetCatalog datasets)
{
    private const string SystemSchema = "pg_catalog";

    private readonly Dictionary<string, bool> _exists = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, string?> _schemas = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _emptied = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _listed = [];

    /// <summary>Whether a dataset counts as existing, because another step of the same workflow creates it.</summary>
    public Func<string, bool> IsExpected { get; set; } = _ => false;

    /// <summary>The dataset that a statement creates; null for none.</summary>
    /// <inheritdoc cref="ResolveAsync" path="/exception"/>
    public async Task<string?> CreatedByAsync(string sql, SqlSession session, CancellationToken ct) =>
        new TableReferences(sql) is { All: [{ Role: TableRole.Created } table, ..], Statement: { } statement }
            ? await PlaceAsync(table.Name, statement.IsTemporary, session, ct) : null;

    /// <summary>Counts a schema as existing, because a step of the same workflow creates it.</summary>
    public async Task ExpectSchemaAsync(string name, CancellationToken ct) => _schemas[name] = await SchemaAsync(name, ct) ?? name;

    /// <summary>The dataset that a name reads. If none exists, it is the first that was looked for.</summary>
    /// <exception cref="SqlException">No table can have the name.</exception>
    public async Task<string> FindAsync(IReadOnlyList<string> parts, SqlSession session, CancellationToken ct)
    {
        var table = parts[^1];
        if (parts.Count > 1) return SchemaNames.Join(SchemaOf(parts, session), table);
        if (IsComplete(table)) return table;
        if (session.TemporarySchema is { } temporary && await HasTemporaryAsync(temporary, table, ct))
            return SchemaNames.Join(temporary, table);
        var candidates = PathOf(session).ConvertAll(schema => SchemaNames.Join(schema, table));
        foreach (var dataset in candidates)
        {
            if (candidates.Count == 1 || IsExpected(dataset) || await ExistsAsync(dataset, ct)) return dataset;
        }

        return candidates.FirstOrDefault()
            ?? throw Error(ErrorCodes.UnknownTable, $"There is no table {table}, as the search path has no schema. Write public.{table}.");
    }

    /// <summary>The domain or enum of a name. Without a definition, it has the schema in which it would be created.</summary>
    public async Task<(string Schema, string? Definition)> FindTypeAsync(
        IReadOnlyList<string> name, SqlSession session, CancellationToken ct)
    {
        var candidates = name.Count > 1 ? [SchemaOf(name, session)] : PathOf(session);
        string? first = null;
        foreach (var schema in candidates)
        {
            var stored = await datasets.Schemas.FindAsync(schema, ct);
            if (stored is not null || SchemaNames.IsPublic(schema)) first ??= schema;
            if (stored?.Types?.GetValueOrDefault(name[^1]) is not { } definition) continue;
            await datasets.Access.EnsureAsync(DataUse.Schema(stored.Name), Privilege.Select, ct);
            return (stored.Name, definition);
        }

        return (first ?? candidates.FirstOrDefault(SchemaNames.Public), null);
    }

    /// <summary>A statement with a dataset in place of each table name. Resolving that again without a session changes nothing.</summary>
    /// <param name="sql">The statement.</param>
    /// <param name="session">Its session.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <param name="isMapped">Whether the job's <c>tables</c> decides what a name stands for.</param>
    /// <exception cref="SqlException">It is invalid, or names a schema or a database that there is not.</exception>
    public async Task<string> ResolveAsync(string sql, SqlSession session, CancellationToken ct, Func<string, bool>? isMapped = null)
    {
        sql = LongLists.Pack(sql);
        var references = new TableReferences(sql);
        var statement = references.Statement;
        if (statement is SchemaStatement { Operation: SchemaStatement.Drop } drop)
        {
            var schema = SqlNames.Same(drop.Schema, SchemaNames.Temporary) ? TemporaryOf(session) : drop.Schema;
            Empty(schema);
            return schema == drop.Schema ? sql : (drop with { Schema = schema }).ToSql();
        }

        var found = new List<string>();
        foreach (var (name, role) in references.All)
        {
            found.Add(role switch
            {
                _ when isMapped?.Invoke(name.Dataset) == true => name.Dataset,
                TableRole.Existing => await FindAsync(name.Texts, session, ct),
                TableRole.NewName when name.Schema is null => found[0][..^references.All[0].Name.Table.Length] + name.Table,
                _ => await PlaceAsync(name, statement!.IsTemporary, session, ct),
            });
            if (role != TableRole.Existing && name.Dataset != found[^1]) EnsureHasNoDot(name);
        }

        if (statement is CatalogStatement { Drops: true } or CatalogStatement { Renames: true }) _exists[found[0]] = false;
        foreach (var (_, dataset) in references.All.Zip(found).Where(pair => pair.First.Role != TableRole.Existing))
            _exists[dataset] = true;
        return references.Rewrite(found);
    }

    // The dataset of a table that is created.
    private async Task<string> PlaceAsync(QualifiedName name, bool isTemporary, SqlSession session, CancellationToken ct)
    {
        if (name.Schema is not null)
        {
            return SchemaNames.Join(await SchemaAsync(SchemaOf(name.Texts, session), ct) ?? throw Error(
                ErrorCodes.UnknownSchema, $"There is no schema '{name.Schema}'. Create it with CREATE SCHEMA."), name.Table);
        }

        if (isTemporary && !SchemaNames.IsTemporary(name.Table)) return SchemaNames.Join(TemporaryOf(session), name.Table);
        if (IsComplete(name.Table)) return name.Table;
        foreach (var candidate in PathOf(session))
        {
            if (await SchemaAsync(candidate, ct) is { } schema) return SchemaNames.Join(schema, name.Table);
        }

        throw Error(ErrorCodes.UnknownSchema, $"No schema of the search path exists to create '{name.Table}' in. Use CREATE SCHEMA.");
    }

    // The name could not be found again.
    private static void EnsureHasNoDot(QualifiedName name)
    {
        if (name.Schema is null && IsComplete(name.Table))
            throw Error(ErrorCodes.NotSupported,
                $"The name '{name.Table}' would be taken for one with a schema. Choose one without a dot.");
    }

    private static string SchemaOf(IReadOnlyList<string> parts, SqlSession session)
    {
        var database = session.Database ?? SchemaNames.Database;
        if (parts.Count > 3 || (parts.Count == 3 && !SqlNames.Same(parts[0], database)))
            throw Error(ErrorCodes.NotSupported, $"'{parts[0]}' is another database. A name of three parts starts with {database}.");
        if (SqlNames.Same(parts[^2], SystemSchema))
            throw Error(ErrorCodes.NotSupported, $"{SystemSchema} is not supported here. Query {SchemaNames.Information} instead.");
        return SqlNames.Same(parts[^2], SchemaNames.Temporary) ? TemporaryOf(session) : parts[^2];
    }

    private static string TemporaryOf(SqlSession session) => session.TemporarySchema ?? throw Error(ErrorCodes.NotSupported,
        "Temporary tables need a session: a .sql file with several statements, the prompt, a SQL connection, or \"session\" in a request.");

    // The name of a file, of a table behind a connection, or of a dataset with its schema.
    private static bool IsComplete(string table) => table.AsSpan().ContainsAny(".:/");

    private static List<string> PathOf(SqlSession session) =>
        [.. (session.SearchPath ?? [SchemaNames.Public])
            .Where(schema => schema is not ("" or "$user" or SystemSchema or SchemaNames.Temporary))];

    // Its stored name; null if there is none.
    private async Task<string?> SchemaAsync(string name, CancellationToken ct)
    {
        if (SchemaNames.IsPublic(name) || SchemaNames.IsTemporary(name)) return name;
        return _schemas.TryGetValue(name, out var known) ? known : _schemas[name] = (await datasets.Schemas.FindAsync(name, ct))?.Name;
    }

    private async Task<bool> HasTemporaryAsync(string schema, string table, CancellationToken ct)
    {
        if (_listed.Add(schema) && !_emptied.Contains(schema))
        {
            foreach (var relation in await datasets.Relations.ListAsync($"{schema}.", ct)) _exists.TryAdd(relation.Name, true);
        }

        return _exists.GetValueOrDefault(SchemaNames.Join(schema, table));
    }

    private async Task<bool> ExistsAsync(string dataset, CancellationToken ct)
    {
        if (_exists.TryGetValue(dataset, out var exists) || _emptied.Contains(SchemaNames.PrefixOf(dataset) ?? "")) return exists;
        try
        {
            return _exists[dataset] = InformationSchema.Has(dataset) || await datasets.Names.ResolveAsync(dataset, ct) is not null;
        }
        catch (AmbiguousNameException)
        {
            return true; // The job's validation reports it.
        }
    }

    private void Empty(string schema)
    {
        _emptied.Add(schema);
        foreach (var dataset in _exists.Keys.Where(name => SqlNames.Same(SchemaNames.PrefixOf(name) ?? "", schema)).ToList())
            _exists[dataset] = false;
    }

    private static SqlException Error(string code, string message) => new(SqlErrorKind.Binding, message) { Code = code };
}
