using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Training;

namespace Pipeline.DataLineage;

/// <summary>The lineage of an app's data.</summary>
public sealed class LineageFunctions(
    DatasetCatalog datasets, ModelStore models, StreamService streams, JobService jobs, ScheduleService schedules)
{
    /// <summary>Lists datasets, views, streams and models with their inputs, how fresh each is, and what has failed.</summary>
    [Function("GetLineage")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(LineageView))]
    public async Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/lineage")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var graph = new LineageGraph();
        var catalog = datasets.ForStatement();
        await new StoredLineage(catalog, models, streams).AddToAsync(graph, cancellationToken);
        await new JobLineage(jobs, schedules, client).AddToAsync(graph, cancellationToken);
        graph.AddFreshness(await new FreshnessMonitor(datasets, schedules.Time).ReadAsync(cancellationToken));
        graph.Retain([.. await datasets.Access.FilterAsync(graph.Ids, id => id, cancellationToken)]);
        var health = new TableHealth(catalog);
        var nodes =
            await Concurrent.SelectAsync(graph.ToView().Nodes, node => WithHealthAsync(node, health, cancellationToken), cancellationToken);
        return Responses.Ok(new LineageView(nodes));
    }

    // The lineage has the more exact reason for being stale or having failed.
    private static async Task<LineageNode> WithHealthAsync(LineageNode node, TableHealth health, CancellationToken ct)
    {
        if (node.Id != DataUse.Dataset(node.Name) || node is { State: LineageState.Missing } or { Kind: "external" }) return node;
        if (await health.FindThroughViewsAsync(node.Name, ct) is not { Count: > 0 } issues) return node;
        var state = Enum.Parse<LineageState>($"{HealthIssue.StateOf(node.Name, issues)}");
        node = node with { Warnings = await health.DescribeAsync(issues, ct) };
        var isKnown = node.State == state || node.State is LineageState.Failed or LineageState.Running;
        return isKnown ? node : node with { State = state, Detail = node.Warnings[0] };
    }
}
