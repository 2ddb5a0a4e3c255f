using System.Text.Json.Nodes;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Gives the datasets and models that a workflow writes a prefix, also where its steps read them.</summary>
internal static class OutputPrefix
{
    private const string Pointer = "/outputPrefix";

    // The fields that name what a job writes and reads, beside its tables; with and without their shorthands.
    private static readonly string[] s_outputs = ["output", "output/dataset", "output/model"];
    private static readonly string[] s_datasetInputs = ["dataset", "data/dataset", "data/validation/dataset", "input", "input/dataset"];
    private static readonly string[] s_modelInputs = ["model", "model/from", "score", "score/model"];

    /// <summary>Renames them in a spec whose <c>tables</c> are complete.</summary>
    public static void Apply(JsonObject workflow, string prefix)
    {
        NameModels(workflow);
        var jobs = JobNode.AllIn(workflow).ToList();
        var (datasets, models) = (new HashSet<string>(), new HashSet<string>());
        foreach (var job in jobs)
        {
            if (job.Statement is SchemaStatement schema && !SchemaNames.IsTemporary(schema.Schema) && !SchemaNames.IsPublic(schema.Schema))
                job.Json["query"] = (schema with { Schema = prefix + schema.Schema }).ToSql();
            if (job.Statement?.Stream?.Kind is StreamPartKind.ViewSink or StreamPartKind.QuerySink)
                throw new SpecException(Pointer,
                    $"What the sink '{job.Statement.Target}' writes gets no prefix. Run it without that step.");
            if (job.Statement is UntargetedStatement) continue;
            var renamed = job.Statement is CatalogStatement { Renames: true } rename ? rename.NewName : null;
            foreach (var table in new[] { job.Statement?.Target, renamed }.OfType<string>().Where(name => !SchemaNames.IsTemporary(name)))
            {
                datasets.Add(job.DatasetOf(table));
                if (!job.Maps(table) && (job.Json["tables"] ??= new JsonObject()) is JsonObject tables) tables[table] = table;
            }

            var outputs = JobNode.TextOf(job.Json["kind"]) == "training" ? models : datasets;
            var output = job.Json["output"];
            if (JobNode.TextOf(output is JsonObject full ? full["dataset"] ?? full["model"] : output) is { } name) outputs.Add(name);
            foreach (var path in s_outputs) Rename(job.Json, path, prefix, outputs.Contains);
        }

        foreach (var job in jobs)
        {
            if (job.Statement is not AccessStatement { On: var on } access) continue;
            var isRenamed = on.Type switch
            {
                SecurableType.Table => datasets.Contains(on.Name),
                SecurableType.Model => models.Contains(on.Name),
                SecurableType.Schema => !SchemaNames.IsPublic(on.Name),
                _ => false,
            };
            job.Json["query"] = isRenamed ? (access with { On = on with { Name = prefix + on.Name } }).ToSql()
                : throw new SpecException("/prefix", $"A step would change the grants of the real {on}. Run it without that step.");
        }

        foreach (var job in jobs.Select(job => job.Json))
        {
            foreach (var (name, table) in (job["tables"] as JsonObject ?? []).ToList())
                Rename(job["tables"], table is JsonObject ? [name, "dataset"] : [name], prefix, datasets.Contains);
            foreach (var path in s_datasetInputs) Rename(job, path, prefix, datasets.Contains);
            // A training's "model" is a network.
            foreach (var path in s_modelInputs.Where(path => path != "model" || JobNode.TextOf(job["kind"]) != "training"))
                Rename(job, path, prefix, name => models.Contains(name.Split('@')[0]));
            var evaluated = job["models"] as JsonArray ?? [];
            for (var i = 0; i < evaluated.Count; i++)
            {
                if (JobNode.TextOf(evaluated[i]) is { } model && models.Contains(model.Split('/')[0])) evaluated[i] = prefix + model;
            }
        }
    }

    /// <summary>Checks that the renamed workflow leaves the real outputs alone, and reads none of them.</summary>
    /// <exception cref="SpecException">It does not.</exception>
    public static void Verify(WorkflowGraph original, WorkflowGraph renamed)
    {
        var use = original.Use("");
        var real = use.Outputs.Except(use.OutputDatasets.Where(SchemaNames.IsTemporary).Select(DataUse.Dataset)).ToList();
        foreach (var job in renamed.Jobs)
        {
            if (job.Use.Inputs.Concat(job.Use.Outputs).Intersect(real).FirstOrDefault() is { } missed && !job.IsFaulty)
            {
                throw new SpecException(Pointer, $"Step '{job.Step.Name}' would still use {missed}. "
                    + "Write that name in the same way in every step, as a table or as an output.");
            }
        }

        if (FindSink(renamed) is { } sink)
            throw new SpecException(
                Pointer, $"Step '{sink.Name}' writes to a database or a file, which gets no prefix. Leave it out with \"select\".");
    }

    private static WorkflowStep? FindSink(WorkflowGraph graph)
    {
        Nesting.EnsureStack();
        return graph.Jobs
            .Select(job => job.Nested is { } nested ? FindSink(nested)
                : job.Step.Job.TryGetProperty("sink", out _) || (job.Step.Kind == "batch" && job.Use.LeavesBy.Count > 0) ? job.Step : null)
            .FirstOrDefault(step => step is not null);
    }

    // By default, a model is named after its job, and that after its step.
    private static void NameModels(JsonObject workflow)
    {
        Nesting.EnsureStack();
        foreach (var (name, value) in workflow["steps"] as JsonObject ?? [])
        {
            if (value is not JsonObject step) continue;
            NameModels(step);
            if (JobNode.TextOf(step["kind"]) == "training")
                step["output"] ??= JobNode.TextOf(step["name"]) ?? (step["forEach"] is null ? name : $"{name}-${{index}}");
        }
    }

    private static void Rename(JsonNode job, string path, string prefix, Func<string, bool> isOutput) =>
        Rename(job, path.Split('/'), prefix, isOutput);

    private static void Rename(JsonNode? parent, string[] path, string prefix, Func<string, bool> isOutput)
    {
        Nesting.EnsureStack();
        if (parent is not JsonObject fields) return;
        if (path.Length > 1) Rename(fields[path[0]], path[1..], prefix, isOutput);
        else if (JobNode.TextOf(fields[path[0]]) is { } name && isOutput(name)) fields[path[0]] = prefix + name;
    }
}
