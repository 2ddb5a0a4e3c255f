using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Erases what a job's documents hold of a person besides her identifier: the constants of SQL, and file statistics.</summary>
internal sealed class JobDocuments(IObjectStore store, JobService jobs)
{
    // The field of a batch plan that names the files of a small write.
    private const string WrittenRows = "writtenRows";

    // Specs are stored as they were sent.
    private static readonly JsonDocumentOptions s_lenient = new()
    {
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
    };

    /// <summary>Erases them from a file of <see cref="JobFiles.Container"/>.</summary>
    /// <returns>False if a spec keeps its other values.</returns>
    public async Task<bool> TryEraseAsync(ObjectInfo file, DataSubject subject, CancellationToken ct)
    {
        if (!file.Path.EndsWith(".json", StringComparison.Ordinal) || await ReadAsync(file, ct) is not { } document) return true;
        var namesSubject = SubjectJson.Names(document, subject);
        var original = document.DeepClone();
        switch (file.Path.Split('/'))
        {
            case [var id, _] when file.Path == JobFiles.Spec(id) && namesSubject && document is JsonObject spec:
                EraseSpec(spec, subject, isInherited: false);
                if (!JsonNode.DeepEquals(original, spec) && !IsReadable(spec)) return false;
                break;
            case [_, _, "plan.json" or "outline.json"] when namesSubject && document is JsonObject plan && plan.ContainsKey("finalSql"):
                plan.Remove(WrittenRows);
                ErasePlan(plan, subject);
                break;
            case [var id, var run, "plan.json"] when document is JsonObject plan && plan[WrittenRows] is { } written:
                if (!await HasCommittedAsync(id, run, ct)) return true;
                EraseBounds(written);
                break;
            case [_, _, "plan.json"] when namesSubject && document is JsonObject workflow && workflow["jobs"] is JsonArray steps:
                foreach (var step in steps.OfType<JsonObject>()) EraseSpec(step, subject, isInherited: false);
                break;
            case [var id, var run, _, _]:
                EraseBounds(document);
                // A running job still has to commit them.
                if (!namesSubject && !JsonNode.DeepEquals(original, document) && !await HasCommittedAsync(id, run, ct)) return true;
                break;
        }

        if (!JsonNode.DeepEquals(original, document)) await ReplaceAsync(file, document, ct);
        return true;
    }

    // A workflow hands its parameters to its steps.
    private static void EraseSpec(JsonObject job, DataSubject subject, bool isInherited)
    {
        Nesting.EnsureStack();
        var lines = Leaves(job["query"]).Select(JobNode.TextOf).ToList();
        var sql = string.Join('\n', lines);
        var isNamed = isInherited || SubjectText.Names(sql, subject)
            || SubjectJson.Names(job["parameters"], subject) || SubjectJson.Names(job["forEach"], subject);
        if (isNamed)
        {
            if (lines.Count > 0) job["query"] = ErasedSql.Of(sql);
            foreach (var value in Leaves(job["parameters"])) value.ReplaceWith(DataSubject.Blank);
        }

        var steps = (job["steps"] as JsonObject ?? []).Select(step => step.Value).Append((job["backfill"] as JsonObject)?["job"]);
        foreach (var step in steps.OfType<JsonObject>()) EraseSpec(step, subject, isNamed);
    }

    // What is left is no valid SQL, so a task that still reads the plan fails instead of writing blanks.
    private static void ErasePlan(JsonObject plan, DataSubject subject)
    {
        foreach (var value in Leaves(plan))
        {
            if (JobNode.TextOf(value) is { } text && (text.Contains('\'', StringComparison.Ordinal) || SubjectText.Names(text, subject)))
                value.ReplaceWith(DataSubject.Blank);
        }
    }

    // Nothing shows whose values a file's minimum and maximum are.
    private static void EraseBounds(JsonNode document)
    {
        foreach (var value in Leaves(document).Where(leaf => leaf.Parent is JsonObject && leaf.GetPropertyName() is "Stats" or "stats"))
        {
            if (DeltaStatistics.Rows(JobNode.TextOf(value)) is { } rows)
                value.ReplaceWith(new JsonObject { ["numRecords"] = rows }.ToJsonString());
        }
    }

    private static List<JsonValue> Leaves(JsonNode? node)
    {
        Nesting.EnsureStack();
        return node switch
        {
            JsonObject fields => [.. fields.SelectMany(field => Leaves(field.Value))],
            JsonArray items => [.. items.SelectMany(Leaves)],
            JsonValue value => [value],
            _ => [],
        };
    }

    // Policies need to know from a spec what its job read and wrote.
    private bool IsReadable(JsonObject spec)
    {
        try
        {
            jobs.Use(JsonSerializer.SerializeToUtf8Bytes(spec, StoredJson.Options), "");
            return true;
        }
        catch (SpecException)
        {
            return false;
        }
    }

    private async Task<bool> HasCommittedAsync(string id, string run, CancellationToken ct) =>
        await store.FindAsync(JobFiles.Results, JobFiles.Summary(id, run), ct) is not null;

    private async Task<JsonNode?> ReadAsync(ObjectInfo file, CancellationToken ct)
    {
        try
        {
            return await store.TryReadAllAsync(file.Container, file.Path, ct) is { } json ? JsonNode.Parse(json, null, s_lenient) : null;
        }
        catch (JsonException)
        {
            return null; // It is searched as text.
        }
    }

    private async Task ReplaceAsync(ObjectInfo file, JsonNode document, CancellationToken ct)
    {
        try
        {
            using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(document, StoredJson.Options));
            await store.WriteAsync(file.Container, file.Path, json, WriteCondition.IfMatch(file.ETag), ct);
        }
        catch (ConditionFailedException)
        {
            // The task is retried, unless the job was deleted.
            if (await store.FindAsync(file.Container, file.Path, ct) is not null)
                throw new StorageException($"'{file.Path}' changed while it was being erased.") { IsTransient = true };
        }
    }
}
