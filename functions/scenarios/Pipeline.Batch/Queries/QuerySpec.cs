using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Makes the spec of a batch job of a query alone: its tables are the datasets that it names.</summary>
internal static class QuerySpec
{
    /// <summary>Whether what is sent is the spec of a job, and no query alone.</summary>
    public static bool IsWhole(ReadOnlyMemory<byte> body, out ReadOnlyMemory<byte> spec)
    {
        spec = SpecJson.ToUtf8(body);
        return IsJson(spec.Span) && SpecJson.Parse(spec) is { ValueKind: JsonValueKind.Object } document && document.TryGetProperty("kind", out _);
    }

    /// <summary>Makes the spec.</summary>
    /// <param name="sql">One statement, perhaps with a semicolon at its end.</param>
    /// <param name="name">What the job is called.</param>
    /// <param name="parameters">The values of its parameters.</param>
    /// <param name="datasetOf">Gives the dataset behind a table; null where they have the same name.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="SqlException">It is no query.</exception>
    public static async Task<byte[]> MakeAsync(string sql, string name, JsonObject parameters, Func<string, string>? datasetOf, CancellationToken cancellationToken)
    {
        sql = sql.Trim('\uFEFF').TrimStart(' ').TrimEnd().TrimEnd(';').TrimEnd();
        var tables = new JsonObject();
        await AddTablesAsync(tables, sql, parameters, datasetOf, cancellationToken);
        return Make(sql, name, parameters, tables);
    }

    /// <summary>Makes the spec of a job that runs several statements.</summary>
    /// <inheritdoc cref="MakeAsync" path="/exception"/>
    public static async Task<byte[]> MakeScriptAsync(
        string sql, string name, JsonObject parameters, Func<string, string> datasetOf, CancellationToken cancellationToken)
    {
        SqlParameters.Check([.. StepTemplate.ParametersOf(sql)], [.. parameters.Select(parameter => parameter.Key)]);
        var tables = new JsonObject();
        foreach (var statement in SqlScript.Parse(sql))
        {
            var classified = StatementParser.Classify(statement.Text);
            if (classified is ShowTables) continue;
            var text = (classified as ExplainStatement)?.Sql ?? LongLists.Pack(statement.InPlace);
            await AddTablesAsync(tables, text, UsedBy(text, parameters), datasetOf, cancellationToken);
        }

        return Make(sql, name, parameters, tables);
    }

    /// <summary>Those of a script's parameters that one of its statements has.</summary>
    public static JsonObject UsedBy(string sql, JsonObject parameters) => new(parameters
        .IntersectBy(StepTemplate.ParametersOf(sql), parameter => parameter.Key, StringComparer.OrdinalIgnoreCase)
        .Select(parameter => KeyValuePair.Create(parameter.Key, parameter.Value?.DeepClone())));

    /// <summary>A query that returns rows which are known, each an array of values. Its tree is small however many there are.</summary>
    public static string OfRows<TRow>(IEnumerable<ColumnSchema> columns, IEnumerable<TRow> rows) =>
        $"SELECT {string.Join(", ", columns.Select((column, i) => $"CAST(t ->> {i} AS {column.Type}) AS {SqlText.Name(column.Name)}"))} "
        + $"FROM unnest(CAST({SqlText.Literal(JsonSerializer.Serialize(rows))} AS JSON[])) AS u(t)";

    // The app resolves the names again, with the session's search path.
    private static async Task AddTablesAsync(
        JsonObject tables, string sql, JsonObject parameters, Func<string, string>? datasetOf, CancellationToken cancellationToken)
    {
        var references = TableReferences.MayBeQualified(sql) ? new TableReferences(sql) : null;
        var qualified = (references?.All ?? []).Where(table => table.Name.Schema is not null).Select(t => t.Name.Dataset).ToHashSet();
        var flat = references?.Flatten() ?? sql;
        var statement = references is not null && flat == sql ? references.Statement : StatementParser.Parse(flat);
        var read = await TablesAsync(flat, statement, parameters, cancellationToken);
        foreach (var table in read.Except(tables.Select(known => known.Key), StringComparer.OrdinalIgnoreCase).ToList())
            tables[table] = DatasetOf(table);
        if (statement is not (null or UntargetedStatement) && DatasetOf(statement.Target) != statement.Target)
            throw new SqlException(SqlErrorKind.Forbidden, $"Statements change datasets, not files. Upload '{statement.Target}' first.");

        // A table such as raw.json is no file.
        string DatasetOf(string table) => datasetOf is null || qualified.Contains(table) ? table : datasetOf(table);
    }

    private static byte[] Make(string sql, string name, JsonObject parameters, JsonObject tables)
    {
        var spec = new JsonObject
        {
            ["kind"] = "batch",
            ["name"] = name,
            ["tables"] = tables,
            ["query"] = sql,
        };
        if (parameters.Count > 0) spec["parameters"] = parameters.DeepClone();
        return JsonSerializer.SerializeToUtf8Bytes(spec, StoredJson.Options);
    }

    private static async Task<IReadOnlyList<string>> TablesAsync(
        string sql, WriteStatement? statement, JsonObject parameters, CancellationToken cancellationToken)
    {
        var query = statement is null ? sql : ChangeQuery.Outline(statement);
        try
        {
            return await QueryPlanner.TablesAsync(query, Constants(parameters), cancellationToken);
        }
        catch (SqlException e) when (statement is not null)
        {
            throw new SqlException(e.Kind, QueryLowering.Explain(e, sql, query), inner: e);
        }
    }

    /// <summary>The values of parameters as SQL.</summary>
    public static IReadOnlyList<KeyValuePair<string, string>> Constants(JsonObject parameters) =>
        [.. parameters.Select(p => KeyValuePair.Create(p.Key, SqlParameters.Constant(JsonSerializer.SerializeToElement(p.Value)) ?? "NULL"))];

    /// <summary>What SQL is; null if it is invalid, which making its spec reports.</summary>
    public static SqlStatement? TryClassify(string sql)
    {
        try
        {
            return StatementParser.Classify(sql);
        }
        catch (SqlException)
        {
            return null;
        }
    }

    /// <summary>Whether what is sent is a JSON document, and not SQL.</summary>
    public static bool IsJson(ReadOnlySpan<byte> body) => body.TrimStart(" \t\r\n"u8).StartsWith("{"u8);
}

/// <summary>The request body of <c>POST /api/query</c>. Plain SQL is also accepted.</summary>
/// <param name="Query">One SELECT, or a statement that changes a table. Table names refer to datasets.</param>
/// <param name="Parameters">Values for the query's parameters: <c>day</c> sets <c>$day</c>.</param>
internal sealed record QueryRequest(string Query, IReadOnlyDictionary<string, JsonElement>? Parameters = null)
{
    /// <summary><c>duckdb</c> (the default), <c>postgres</c>, or <c>duckdb-warn</c>, which warns where PostgreSQL differs.</summary>
    public string? Dialect { get; init; }

    /// <summary>With the dialect <c>postgres</c>, the session's time zone.</summary>
    public string? TimeZone { get; init; }

    /// <summary>With <c>describe=1</c>, the types of <c>$1</c> and so on; an empty string for one that is to be inferred.</summary>
    public IReadOnlyList<string>? ParameterTypes { get; init; }

    /// <summary>The schemas in which table names without one are looked for. The default is <c>public</c>.</summary>
    public IReadOnlyList<string>? SearchPath { get; init; }

    /// <summary>The name that three-part names start with. The default is <c>pipeline</c>.</summary>
    public string? Database { get; init; }

    /// <summary>32 random hex digits. Requests with the same value share temporary tables, until DISCARD TEMP drops them.</summary>
    public string? Session { get; init; }

    /// <summary><c>new</c> begins a transaction. Its later requests have the value of the header Pipeline-Transaction.</summary>
    public string? Transaction { get; init; }

    /// <summary>The isolation level of that transaction: <c>read committed</c>, <c>repeatable read</c> or <c>serializable</c>.</summary>
    public string? Isolation { get; init; }
}
