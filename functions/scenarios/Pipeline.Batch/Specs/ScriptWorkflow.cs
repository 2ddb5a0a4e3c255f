using System.Text.Json.Nodes;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Turns a job whose SQL has several statements into a workflow that runs them in order, and drops its temporary tables.</summary>
internal static class ScriptWorkflow
{
    private const string StepName = "statement";

    private static readonly string[] s_ofEach = ["options", SqlSession.SearchPathField, SqlSession.IdField];
    private static readonly string[] s_ofLast = ["output", "sink", "score", "apply", "checks"];

    /// <summary>Changes the job's spec.</summary>
    /// <exception cref="SpecException">A statement is invalid or not supported.</exception>
    public static async Task ExpandAsync(JobNode script, CancellationToken ct)
    {
        var job = script.Json;
        var pointer = SpecNames.PointerOf(job);
        var statements = Parse(script, $"{pointer}/query");
        var ownsSession = job[SqlSession.IdField] is null && statements.Exists(one => SqlSession.NeedsId(StatementParser.Parse(one.Text)));
        if (ownsSession && pointer.Contains("/backfill/job", StringComparison.Ordinal))
            throw new SpecException($"{pointer}/query", "The runs of a backfill would share their temporary tables. Use WITH instead.");
        if (ownsSession) job[SqlSession.IdField] = SqlSession.NewId();

        var steps = new JsonObject();
        foreach (var (index, statement) in statements.Index())
            Append(steps, await StepAsync(job, statement, isLast: index == statements.Count - 1, ct), statement);
        if (ownsSession) Append(steps, await StepAsync(job, new ScriptStatement(SqlSession.Discard, 1, null), isLast: false, ct));
        foreach (var field in (string[])["query", "tables", .. s_ofEach, .. s_ofLast]) job.Remove(field);
        if (job.Parent is { Parent: not null } parent && parent.GetPropertyName() == "steps") PassParameters(script, steps);
        job["kind"] = WorkflowSpec.Kind;
        job["steps"] = steps;
    }

    /// <summary>Whether two steps were made of one script.</summary>
    public static bool AreOfOneScript(JobNode one, JobNode other) =>
        one.Json.Parent == other.Json.Parent && one.Json.GetPropertyName().StartsWith(StepName, StringComparison.Ordinal);

    private static List<ScriptStatement> Parse(JobNode script, string pointer)
    {
        if (JobNode.TextOf(script.Json["kind"]) == WorkflowSpec.Check) throw new SpecException(pointer, "A check is one SELECT.");
        if (script.Json["distribute"] is not null) throw new SpecException(pointer, "Only one SELECT can be distributed, not a script.");
        if (script.Json["tables"] is not (null or JsonObject)) throw new SpecException(pointer, "The job's 'tables' must be an object.");
        try
        {
            var statements = SqlScript.Parse(script.Script!);
            var isTooLarge = statements.Count >= WorkflowSpec.MaxJobs || statements.Sum(one => (long)one.Line) > SpecJson.MaxBytes;
            return isTooLarge ? throw WorkflowSpec.TooLarge(pointer) : statements;
        }
        catch (SqlException e)
        {
            throw new SpecException(pointer, e);
        }
    }

    private static async Task<JsonObject> StepAsync(JsonObject job, ScriptStatement statement, bool isLast, CancellationToken ct)
    {
        var step = new JsonObject { ["query"] = statement.InPlace };
        foreach (var field in s_ofEach.Concat(isLast ? s_ofLast : []).Where(job.ContainsKey)) step[field] = job[field]?.DeepClone();
        new SqlSession(statement.SearchPath).WriteTo(step);

        // A step must not open what it does not use, which may not exist at its time.
        var node = new JobNode(step);
        var read = (await node.TablesAsync(ct)).ToHashSet(StringComparer.OrdinalIgnoreCase);
        string?[] written = [node.Statement?.Target, node.Statement is CatalogStatement { Renames: true } rename ? rename.NewName : null];
        var tables = (job["tables"] as JsonObject ?? []).Where(table => read.Contains(table.Key)
            || (written.Contains(table.Key, StringComparer.OrdinalIgnoreCase) && JobNode.TextOf(table.Value) != table.Key));
        step["tables"] = new JsonObject(tables.Select(table => KeyValuePair.Create(table.Key, table.Value?.DeepClone())));
        return step;
    }

    private static void Append(JsonObject steps, JsonObject step, ScriptStatement? statement = null)
    {
        if (steps.Count > 0) step["after"] = new JsonArray(steps.GetAt(steps.Count - 1).Key);
        if (statement?.Block is { } block) step[TransactionStep.Field] = new TransactionStep(block, statement.Control).ToJson();
        steps[StepName + SqlText.Number(steps.Count + 1)] = step;
    }

    // A workflow within another has parameters of its own.
    private static void PassParameters(JobNode script, JsonObject steps)
    {
        if ((script.Json["parameters"] ??= new JsonObject()) is not JsonObject own) return;
        var fields = steps.SelectMany(step => step.Value!.AsObject()).Where(field => field.Key != "query");
        var placeholders = fields.SelectMany(field => StepTemplate.PlaceholdersOf(field.Value?.ToJsonString() ?? ""));
        foreach (var name in StepTemplate.ParametersOf(script.Script!).Concat(placeholders))
        {
            if (!own.Any(parameter => SqlNames.Same(parameter.Key, name))) own[name] = $"${{{name}}}";
        }
    }
}
