using System.Text.Json.Nodes;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Turns the refresh of a view that reads other materialized views into a workflow that refreshes those first.</summary>
internal sealed class StackedRefresh(BatchExpander views, ViewStatement refresh)
{
    private readonly List<JsonObject> _steps = [];
    private readonly HashSet<string> _seen = [];

    /// <summary>Changes the job's spec, unless the view reads no others.</summary>
    public async Task ExpandAsync(JsonObject job, CancellationToken ct)
    {
        await AddAsync(refresh.Target, ct);
        if (_steps.Count < 2) return;
        foreach (var step in _steps.Where(_ => job["options"] is not null)) step["options"] = job["options"]!.DeepClone();
        if (job["checks"] is { } checks) _steps[^1]["checks"] = checks.DeepClone();
        foreach (var field in (string[])["query", "tables", "options", "checks"]) job.Remove(field);
        job["kind"] = WorkflowSpec.Kind;
        job["steps"] = new JsonObject(_steps.Select((step, i) => KeyValuePair.Create(StepName((string)step["name"]!, i), (JsonNode?)step)));
    }

    private async Task AddAsync(string view, CancellationToken ct)
    {
        Nesting.EnsureStack();
        if (!_seen.Add(view) || await views.FindMaterializedAsync(view, ct) is not { } state) return;
        foreach (var source in state.Sources) await AddAsync(source.Dataset, ct);
        _steps.Add(new JsonObject
        {
            ["name"] = view,
            ["tables"] = new JsonObject(state.Inputs().Select(input => KeyValuePair.Create(input.Key, (JsonNode?)input.Value))),
            ["query"] = $"REFRESH MATERIALIZED VIEW {SqlText.Name(view)}{(refresh.Action == ViewAction.RefreshFull ? " FULL" : "")}",
        });
    }

    private static string StepName(string view, int index) =>
        $"v{SqlText.Number(index + 1)}_{new string([.. view.Take(32).Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_')])}";
}
