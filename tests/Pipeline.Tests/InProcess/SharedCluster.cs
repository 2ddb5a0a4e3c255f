namespace Pipeline.Tests.InProcess;

/// <summary>A cluster for all tests of a class, which use names of their own.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    internal TestCluster Cluster { get; private set; } = null!;

    /// <summary>The user <c>analyst</c>, who has no grants at first.</summary>
    internal ClusterSession Analyst { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Cluster = await TestCluster.StartAsync(seed: 1, hosts: 2);
        Analyst = new ClusterSession(Cluster, await Cluster.AddUserAsync("analyst", "analyst"));
    }

    public async ValueTask DisposeAsync() => await Cluster.DisposeAsync();
}
