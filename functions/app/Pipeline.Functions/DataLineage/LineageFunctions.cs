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
        var scheduled = (await schedules.ListAsync(client, cancellationToken)).Schedules;
        await new JobLineage(jobs, schedules, datasets.Store, client).AddToAsync(graph, scheduled, cancellationToken);
        graph.AddFreshness(await new FreshnessMonitor(datasets, schedules.Time).ReadAsync(cancellationToken));
        graph.Retain([.. await datasets.Access.FilterAsync(graph.Ids, id => id, cancellationToken)]);
        var health = new LineageHealth(catalog, schedules.Time);
        var nodes =
            await Concurrent.SelectAsync(graph.ToView().Nodes, node => health.AddToAsync(node, cancellationToken), cancellationToken);
        return Responses.Ok(new LineageView(nodes) { Schedules = scheduled });
    }
}
