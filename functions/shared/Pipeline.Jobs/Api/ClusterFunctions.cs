using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Pipeline.Jobs;

/// <summary>The HTTP API of a cluster's members.</summary>
public sealed class ClusterFunctions(JobService jobs, IServiceProvider services)
{
    private const int DefaultTop = 100;
    private const int MaxTop = 10_000;

    private readonly IClusterDirectory? _cluster = services.GetService<IClusterDirectory>();

    /// <summary>Lists the members of the cluster with their roles, versions and running tasks.</summary>
    [Function("GetCluster")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(ClusterView))]
    public async Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/cluster")] HttpRequest request,
        CancellationToken cancellationToken) =>
            Responses.Ok(_cluster is null ? new ClusterView([], []) : await _cluster.GetAsync(cancellationToken));

    /// <summary>Lists the tasks of a job with the cluster member that ran each.</summary>
    [Function("ListJobTasks")]
    [RequiresRole(Role.Reader)]
    [Query("top", "Maximum number of tasks.", 1, MaxTop, DefaultTop)]
    [Answers(200, typeof(MemberTaskList))]
    public async Task<IActionResult> ListTasksAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/jobs/{id}/tasks")] HttpRequest request,
        string id,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var top = Responses.Top(request.Query, DefaultTop, MaxTop);
        await jobs.GetAsync(client, id, cancellationToken);
        return Responses.Ok(_cluster is null ? new MemberTaskList([], false) : await _cluster.ListTasksAsync(id, top, cancellationToken));
    }
}
