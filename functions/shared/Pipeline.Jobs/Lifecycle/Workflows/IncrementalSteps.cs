using System.Text.Json;
using System.Text.Json.Nodes;

namespace Pipeline.Jobs;

/// <summary>What workflows and backfills must know of incremental tables, whose position outlives a run.</summary>
internal static class IncrementalSteps
{
    /// <summary>Marks the incremental tables of a step, also of nested steps, as this workflow's. Steps' names are not unique.</summary>
    public static void Claim(JsonObject step, string workflow)
    {
        Nesting.EnsureStack();
        foreach (var table in (step["tables"] as JsonObject ?? []).Select(table => table.Value).OfType<JsonObject>())
        {
            if (table["incremental"]?.GetValueKind() == JsonValueKind.True) table["workflow"] ??= Fingerprint.Of(workflow);
        }
        foreach (var nested in (step["steps"] as JsonObject ?? []).Select(nested => nested.Value).OfType<JsonObject>())
            Claim(nested, $"{workflow}/{step["name"]}");
    }

    /// <summary>Rejects a backfill whose first run would take the new rows of all dates.</summary>
    /// <param name="run">The spec as of one date.</param>
    /// <param name="next">The spec as of another.</param>
    /// <exception cref="SpecException">A job's query depends on the date, but its position does not.</exception>
    public static void EnsureCanBackfill(JobSpec run, JobSpec next)
    {
        foreach (var (job, other) in JobsOf(run).Zip(JobsOf(next)))
        {
            var (now, later) = (JsonObject.Create(job.Document)!, JsonObject.Create(other.Document)!);
            var table = (now["tables"] as JsonObject ?? []).FirstOrDefault(table => IsIncremental(table.Value)).Key;
            if (table is null || Same("parameters") || !Same("output")) continue;
            if (!JsonNode.DeepEquals(now["tables"]![table], later["tables"]?[table])) continue;
            throw new SpecException("", $"'{job.Name}' uses the date and reads table '{table}' incrementally, so the first run would "
                + "take all new rows and leave none for the other dates. Remove \"incremental\" for the backfill.");

            bool Same(string field) => JsonNode.DeepEquals(now[field], later[field]);
        }
    }

    private static bool IsIncremental(JsonNode? table) =>
        (table as JsonObject)?["incremental"]?.GetValueKind() is JsonValueKind.True or JsonValueKind.String;

    // Errors in steps are reported when the run is validated.
    private static IEnumerable<JobSpec> JobsOf(JobSpec spec) => spec.Kind != WorkflowSpec.Kind ? [spec]
        : WorkflowSpec.Read(spec, []).Steps.SelectMany(step => JobsOf(new JobSpec(step.Kind, step.Name, null, step.Job)));
}
