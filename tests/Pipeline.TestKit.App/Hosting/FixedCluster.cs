using Pipeline.Jobs;

namespace Pipeline.Tests.Hosting;

/// <summary>A cluster whose members never change.</summary>
internal sealed class FixedCluster(ClusterView view) : IClusterDirectory
{
    public Task<ClusterView> GetAsync(CancellationToken cancellationToken) => Task.FromResult(view);

    public Task<MemberTaskList> ListTasksAsync(string jobId, int top, CancellationToken ct) => throw new NotSupportedException();

    public Task MoveHubsAsync(string member, CancellationToken cancellationToken) => throw new NotSupportedException();
}
