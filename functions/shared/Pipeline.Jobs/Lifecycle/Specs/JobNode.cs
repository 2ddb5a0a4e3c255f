using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Sql;

namespace Pipeline.Jobs;

/// <summary>The JSON of a job or a step before it is validated. Whatever is wrong with it is left for validation to report.</summary>
internal sealed class JobNode
{
    public JobNode(JsonObject json)
    {
        Json = json;
        JsonNode?[] lines = json["query"] is JsonArray all ? [.. all] : [json["query"]];
        if (TextOf(json["kind"]) is not (null or "batch" or WorkflowSpec.Check) || lines.Any(line => TextOf(line) is null)) return;
        try
        {
            var sql = string.Join('\n', lines.Select(TextOf));
            if (SqlScript.Is(sql)) Script = sql;
            else (Statement, Sql) = (StatementParser.Parse(sql), sql);
        }
        catch (SqlException)
        {
            // It counts as a job without SQL.
        }
    }

    public JsonObject Json { get; }

    /// <summary>The query of a batch job; null for other jobs.</summary>
    public string? Sql { get; }

    /// <summary>Its SQL if that has several statements. It then has no <see cref="Sql"/>.</summary>
    public string? Script { get; }

    /// <summary>The statement that <see cref="Sql"/> is; null for a SELECT.</summary>
    public WriteStatement? Statement { get; }

    /// <summary>Whether it only brings a view up to date.</summary>
    public bool IsRefresh => Statement is ViewStatement { Action: ViewAction.Refresh or ViewAction.CreateOrRefresh }
        or CatalogStatement { Action: CatalogAction.ReplaceView };

    /// <summary>Its COPY TO; null for other jobs.</summary>
    public CopyStatement? Export => Sql is null ? null : StatementParser.Classify(Sql) as CopyStatement;

    /// <summary>Whether it is known to write nothing, or only to append.</summary>
    public bool KeepsAllRows()
    {
        Nesting.EnsureStack();
        var appends = TextOf((Json["output"] as JsonObject)?["mode"]) == "append";
        if (Json["sink"] is not null || (Json["output"] is not null && !appends)) return false;
        if (Script is null) return Sql is null ? appends : Statement is null or InsertStatement { Conflict: null } && Export is null;
        try
        {
            return SqlScript.Parse(Script).TrueForAll(statement => new JobNode(new() { ["query"] = statement.Text }).KeepsAllRows());
        }
        catch (SqlException)
        {
            return false;
        }
    }

    /// <summary>The jobs of a spec: itself, or the steps of a workflow or a backfill at any depth.</summary>
    public static IEnumerable<JobNode> AllIn(JsonObject spec)
    {
        Nesting.EnsureStack();
        return TextOf(spec["kind"]) != WorkflowSpec.Kind ? [new JobNode(spec)]
            : (spec["steps"] as JsonObject ?? []).Select(step => step.Value).Append((spec["backfill"] as JsonObject)?["job"])
                .OfType<JsonObject>().SelectMany(AllIn);
    }

    /// <summary>A string's value; null for anything else.</summary>
    public static string? TextOf(JsonNode? node) => node?.GetValueKind() == JsonValueKind.String ? (string?)node : null;

    /// <summary>The dataset that a value of <c>tables</c> names.</summary>
    public static string? DatasetOf(JsonNode? table) => TextOf(table is JsonObject full ? full["dataset"] : table);

    /// <summary>The dataset behind a table: the one that <c>tables</c> maps it to, or else the one of its name.</summary>
    public string DatasetOf(string table) => DatasetOf(Entry(table).Value) ?? table;

    /// <summary>Whether <c>tables</c> has a name.</summary>
    public bool Maps(string table) => Entry(table).Key is not null;

    /// <summary>The names of the tables that its query reads, and that its checks reference, in each of their spellings.</summary>
    public async Task<IReadOnlyList<string>> TablesAsync(CancellationToken ct)
    {
        if (Sql is null) return [];
        try
        {
            var flat = TableReferences.Flatten(Sql);
            var query = Statement is null ? flat : ChangeQuery.Outline(flat == Sql ? Statement : StatementParser.Parse(flat) ?? Statement);
            var names = await QueryPlanner.SpellingsAsync(
                query, [.. StepTemplate.ParametersOf(query).Select(name => KeyValuePair.Create(name, "NULL"))], ct);
            var output = Statement is null ? DatasetOf(Json["output"]) : DatasetOf(Statement.Target);
            var parents = (Json["checks"] as JsonArray ?? []).Select(TextOf).OfType<string>()
                .Concat((Statement as ViewStatement)?.Checks ?? [])
                .Select(check => DataCheck.Parse(check).Parent);
            return [.. names.Union(parents.OfType<string>().Where(parent => !SqlNames.Same(DatasetOf(parent), output ?? "")))];
        }
        catch (SqlException)
        {
            return [];
        }
    }

    private KeyValuePair<string, JsonNode?> Entry(string table) =>
        (Json["tables"] as JsonObject ?? []).FirstOrDefault(own => SqlNames.Same(own.Key, table));
}
