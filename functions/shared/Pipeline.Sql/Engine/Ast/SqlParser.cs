using System.Data.Common;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Caching.Memory;

namespace Pipeline.Sql;

/// <summary>DuckDB's own parser as a front end: text to tree and back.</summary>
internal sealed class SqlParser(DuckDbSession session)
{
    /// <summary>The longest query, in bytes of UTF-8.</summary>
    public const int MaxBytes = 8 << 20;

    /// <summary>The most tokens of a query, after <see cref="LongLists"/> has packed its literals. They bound its tree.</summary>
    public const int MaxTokens = 128 * 1024;

    /// <summary>The deepest tree, in levels of JSON: about two a level of SQL.</summary>
    public const int MaxDepth = 800;

    // Parsing this much takes less time than handing it to another thread, and too little stack to need a fresh one.
    private const int MaxShortLength = 300;

    // The stages of a plan spell out what a star stands for, and name each column several times.
    private const int MaxGeneratedBytes = 4 * MaxBytes;
    private const int MaxGeneratedTokens = 16 * MaxTokens;

    private static readonly JsonDocumentOptions ReadOptions = new() { MaxDepth = MaxDepth };
    private static readonly JsonSerializerOptions WriteOptions = new() { MaxDepth = 2 * MaxDepth, Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    // What DuckDB reads and writes depends on the text alone. Queries come again, and most steps of every plan have the same few parts. In characters.
    private static readonly MemoryCache s_known = new(new MemoryCacheOptions { SizeLimit = 8_000_000 });

    /// <summary>Whether it parses what a statement was lowered to, which may be longer than a user's query.</summary>
    public bool IsForGenerated { get; set; }

    private int Limit => IsForGenerated ? MaxGeneratedBytes : MaxBytes;

    /// <summary>The tree of one SELECT.</summary>
    /// <exception cref="SqlException">Not one SELECT, not SQL, or too much of it.</exception>
    public Task<JsonObject> ParseAsync(string sql, CancellationToken cancellationToken) => ParseAsync(sql, Limit, cancellationToken);

    /// <summary>The tree of a SELECT that the planner wrote, which may be longer than a user's.</summary>
    /// <exception cref="SqlException">Not one SELECT, not SQL, or too much of it.</exception>
    public Task<JsonObject> ParseGeneratedAsync(string sql, CancellationToken cancellationToken) =>
        ParseAsync(sql, MaxGeneratedBytes, cancellationToken);

    private async Task<JsonObject> ParseAsync(string sql, int maxBytes, CancellationToken cancellationToken)
    {
        var statement = await ReadAsync(sql, maxBytes, cancellationToken);
        return Parameters(statement) is [var first, ..] ? throw SqlParameters.WithoutValue(first) : Detach(statement["node"]!.AsObject());
    }

    /// <summary>The tree of one SELECT, with values in place of its parameters.</summary>
    /// <param name="sql">The query, in which parameters are named: <c>$day</c>.</param>
    /// <param name="values">The constants that take their places, as SQL.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="SqlException">It is not one SELECT, a parameter has no value, or a value no parameter.</exception>
    public async Task<JsonObject> ParseAsync(string sql, IReadOnlyList<KeyValuePair<string, string>> values, CancellationToken cancellationToken)
    {
        var statement = await ReadAsync(sql, Limit, cancellationToken);
        var names = Parameters(statement);
        SqlParameters.Check(names, [.. values.Select(v => v.Key)]);
        var constants = new Dictionary<string, JsonObject>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in values) constants[name] = (await ParseAsync($"SELECT {value}", cancellationToken)).Objects("select_list").Single();
        var node = Detach(statement["node"]!.AsObject());
        foreach (var parameter in node.Everything().Where(n => n.IsExpression("PARAMETER")).ToList())
            parameter.Become(constants[parameter.Text("identifier")].Copy().WithAlias(parameter.Text("alias")));
        return node;
    }

    private static List<string> Parameters(JsonObject statement) => [.. statement.Objects("named_param_map").Select(p => p.Text("key"))];

    private async Task<JsonObject> ReadAsync(string sql, int maxBytes, CancellationToken cancellationToken)
    {
        SqlNesting.EnsureStack();
        if (Encoding.UTF8.GetByteCount(sql) is var bytes && bytes > maxBytes)
        {
            throw new SqlException(SqlErrorKind.TooLarge,
                $"The query is {bytes:N0} bytes long; the maximum is {maxBytes:N0}. Move long value lists into a table.");
        }

        var maxTokens = maxBytes == MaxBytes ? MaxTokens : MaxGeneratedTokens;
        if (sql.Length > maxTokens && SqlTokens.Spans(sql).Count is var tokens && tokens > maxTokens)
        {
            throw new SqlException(SqlErrorKind.TooLarge, $"The query has {tokens:N0} tokens; the maximum is {maxTokens:N0}. Long lists of "
                + "plain literals do not count. Split the statement, or move its values into a table.");
        }

        if (sql.Contains('\0', StringComparison.Ordinal))
        {
            throw new SqlException(SqlErrorKind.Syntax, "The query contains a NUL character.");
        }

        string json;
        try
        {
            var statement = $"SELECT json_serialize_sql({SqlText.Literal(sql)})";
            json = sql.Length <= MaxShortLength ? AskNow(statement) : (await AskAsync(statement, cancellationToken))[0];
        }
        catch (Exception e) when (e is SqlExecutionException or SqlException)
        {
            throw new SqlException(SqlErrorKind.Syntax, $"DuckDB cannot parse the query: {e.Message}");
        }

        JsonObject result;
        try
        {
            result = JsonNode.Parse(json, null, ReadOptions)!.AsObject();
        }
        catch (JsonException)
        {
            throw SqlNesting.TooDeep();
        }

        if (result["error"]!.GetValue<bool>())
        {
            var mayBePivot = result.Text("error_type") == "not implemented"
                || result.Text("error_message").StartsWith("PIVOT statements", StringComparison.Ordinal);
            return mayBePivot && OpenPivots.Mark(sql) is var marked && marked != sql
                ? await ReadAsync(marked, MaxGeneratedBytes, cancellationToken) : throw Fault(sql, result);
        }

        var statements = result["statements"]!.AsArray();
        return statements.Count switch
        {
            0 => throw new SqlException(SqlErrorKind.Syntax, "The query is empty. Write one SELECT."),
            1 => statements[0]!.AsObject(),
            var n => throw new SqlException(SqlErrorKind.Forbidden, $"The query has {n} statements. Write one SELECT."),
        };
    }

    /// <summary>The text of a tree.</summary>
    public async Task<string> PrintAsync(JsonObject node, CancellationToken cancellationToken) => (await PrintAsync([node], cancellationToken))[0];

    /// <summary>The texts of several trees.</summary>
    public Task<IReadOnlyList<string>> PrintAsync(IReadOnlyCollection<JsonObject> nodes, CancellationToken cancellationToken) =>
        AskAsync($"SELECT {string.Join(", ", nodes.Select(PrintCall))}", cancellationToken);

    /// <summary>The text of a tree, on this thread: the planner asks for many small ones.</summary>
    public string Print(JsonObject node) => Ask($"SELECT {PrintCall(node)}");

    /// <summary>The text of an expression without its alias, on this thread.</summary>
    public string PrintExpression(JsonObject expression) => Print(new JsonObject
    {
        ["type"] = "SELECT_NODE",
        ["modifiers"] = new JsonArray(),
        ["cte_map"] = new JsonObject { ["map"] = new JsonArray() },
        ["select_list"] = new JsonArray(expression.WithoutLocations().WithAlias("")),
        ["from_table"] = new JsonObject { ["type"] = "EMPTY" },
        ["aggregate_handling"] = "STANDARD_HANDLING",
    })["SELECT ".Length..];

    /// <summary>The tree of a SELECT that the planner wrote, on this thread.</summary>
    /// <exception cref="CannotSplitException">DuckDB does not parse it.</exception>
    public JsonObject ParseGenerated(string sql)
    {
        try
        {
            var result = JsonNode.Parse(Ask($"SELECT json_serialize_sql({SqlText.Literal(sql)})"), null, ReadOptions)!;
            return result["statements"] is JsonArray and [var only] ? Detach(only!["node"]!.AsObject())
                : throw new CannotSplitException("DuckDB cannot parse the SQL that it generates for this query");
        }
        catch (JsonException)
        {
            throw new CannotSplitException("its stages would be nested too deeply");
        }
    }

    private static string PrintCall(JsonObject node) => "json_deserialize_sql("
        + SqlText.Literal($$"""{"error":false,"statements":[{"node":{{node.ToJsonString(WriteOptions)}},"named_param_map":[]}]}""") + ")";

    private string Ask(string sql) => PlanColumn.WithLocalNames(sql, AskNow);

    private string AskNow(string sql) => (Known(sql) ?? Remember(sql, session.ReadStrings(sql)))[0];

    private async Task<IReadOnlyList<string>> AskAsync(string sql, CancellationToken cancellationToken) =>
        Known(sql) ?? Remember(sql, await session.RunAsync(sql, Texts, cancellationToken));

    private static IReadOnlyList<string> Texts(DbDataReader reader) =>
        reader.Read() ? [.. Enumerable.Range(0, reader.FieldCount).Select(reader.GetString)] : [];

    /// <summary>The answer to a statement that reads no table, if it was given lately.</summary>
    public static IReadOnlyList<string>? Known(string sql) => s_known.Get<IReadOnlyList<string>>(sql);

    public static IReadOnlyList<string> Remember(string sql, IReadOnlyList<string> texts) =>
        s_known.Set(sql, texts, new MemoryCacheEntryOptions
        {
            Size = sql.Length + texts.Sum(t => t.Length),
            SlidingExpiration = TimeSpan.FromMinutes(10),
        });

    /// <summary>The texts of expressions, without their aliases.</summary>
    public async Task<IReadOnlyList<string>> PrintExpressionsAsync(IReadOnlyCollection<JsonObject> expressions, CancellationToken cancellationToken)
    {
        if (expressions.Count == 0)
        {
            return [];
        }

        var template = await ParseAsync("SELECT 1", cancellationToken);
        var texts = await PrintAsync([.. expressions.Select(e =>
        {
            var select = template.Copy();
            select["select_list"] = new JsonArray(e.Copy().WithAlias(""));
            return select;
        })], cancellationToken);
        return [.. texts.Select(t => t["SELECT ".Length..])];
    }

    /// <summary>Spark, BigQuery and MySQL write names so.</summary>
    public static SqlException Backticks(SqlPosition? position) => new(SqlErrorKind.Syntax, "Quote identifiers with double quotes, not backticks: \"region\", not `region`.", position);

    private static JsonObject Detach(JsonObject node)
    {
        node.Parent!.AsObject().Remove("node");
        return node;
    }

    private static string Sentence(string hint) => hint.Length == 0 ? "" : $".{hint}";

    private static SqlException Fault(string sql, JsonObject result)
    {
        using var document = JsonDocument.Parse(result.ToJsonString());
        var error = DuckDbError.From(document.RootElement, "error_type", "error_message");
        var position = error.Position is { } offset ? SqlPosition.FromByteOffset(sql, offset) : null;
        return error.Type switch
        {
            "not implemented" => new SqlException(SqlErrorKind.Forbidden,
                "Only SELECT is allowed, and in a batch query also one statement that changes a table or a view."
                + (SqlTokens.Contains(sql, "PIVOT") ? " PIVOT's values cannot come from a subquery: list them, or leave out IN." : "")),
            "serialization" => new SqlException(SqlErrorKind.Forbidden, $"The query uses a type that cannot be checked: {error.Message}"),
            _ when error.Message.Contains("depth", StringComparison.OrdinalIgnoreCase) || error.Message.Contains("stack", StringComparison.OrdinalIgnoreCase) =>
                new SqlException(SqlErrorKind.TooLarge, $"The query is nested too deeply: {error.Message}", position),
            // The parser's own stack is full.
            _ when error.Message.StartsWith("memory exhausted", StringComparison.Ordinal) =>
                new SqlException(SqlErrorKind.TooLarge, "The query is nested too deeply. Remove parentheses, or use WITH.", position),
            _ when error.Message.Contains('`', StringComparison.Ordinal) => Backticks(position),
            _ => new SqlException(SqlErrorKind.Syntax, $"Invalid SQL: {error.Message}{Sentence(SparkDialect.SyntaxHint(sql))}", position),
        };
    }
}
