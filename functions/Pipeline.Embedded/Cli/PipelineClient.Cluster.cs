using System.Globalization;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli;

internal sealed partial class PipelineClient
{
    /// <summary>The members of the cluster.</summary>
    public Task<ClusterView> GetClusterAsync(CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, "api/cluster", null, CliJson.Default.ClusterView, cancellationToken);

    /// <summary>A job's newest tasks, with the members that ran them.</summary>
    public Task<MemberTaskList> ListJobTasksAsync(string id, int? top, CancellationToken cancellationToken) => SendAsync(
        HttpMethod.Get,
        $"api/jobs/{Segment(id, "job's id")}/tasks{Query(("top", top?.ToString(CultureInfo.InvariantCulture)))}",
        null,
        CliJson.Default.MemberTaskList,
        cancellationToken);
}
