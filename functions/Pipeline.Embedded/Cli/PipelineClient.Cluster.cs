using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli;

internal sealed partial class PipelineClient
{
    /// <summary>The members of the cluster.</summary>
    public Task<ClusterView> GetClusterAsync(CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, "api/cluster", null, CliJson.Default.ClusterView, cancellationToken);

    /// <summary>Starts empty event hubs on a member, and resumes the streams there.</summary>
    public Task<HubMove> MoveHubsAsync(string member, CancellationToken cancellationToken) => SendAsync(
        HttpMethod.Post, $"api/cluster/members/{Segment(member, "member's name")}/move-hubs", null, CliJson.Default.HubMove,
        cancellationToken);

    /// <summary>A job's newest tasks, with the members that ran them.</summary>
    public Task<MemberTaskList> ListJobTasksAsync(string id, int? top, CancellationToken cancellationToken) => SendAsync(
        HttpMethod.Get,
        $"api/jobs/{Segment(id, "job's id")}/tasks{Query(("top", top?.ToString(CultureInfo.InvariantCulture)))}",
        null,
        CliJson.Default.MemberTaskList,
        cancellationToken);
}
