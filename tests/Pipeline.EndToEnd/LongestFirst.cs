using Pipeline.EndToEnd.Cluster;
using Pipeline.EndToEnd.Cluster.Elastic;
using Pipeline.EndToEnd.Commands;
using Pipeline.EndToEnd.Dashboard;
using Pipeline.EndToEnd.Documentation;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Grid;
using Pipeline.EndToEnd.Install;
using Pipeline.EndToEnd.Samples;
using Pipeline.EndToEnd.Streams;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer(typeof(Pipeline.EndToEnd.LongestFirst))]

namespace Pipeline.EndToEnd;

/// <summary>Begins with the tests that take a minute or more, so that none of them is what all wait for in the end.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] s_long =
    [
        Packages.Collection, nameof(FaultScheduleTests), nameof(ClusterCrashTests), nameof(ClusterJobTests), nameof(RecoveryTests),
        nameof(GangTests), nameof(ElasticTests), nameof(MembershipTests),
        nameof(BatchCrashTests), nameof(CommandsTests), nameof(GridCrashTests), DashboardTests.Name, nameof(StreamCrashTests), nameof(TrainingCrashTests), nameof(FlightsLiveTests), nameof(FullDiskTests),
    ];

    /// <inheritdoc/>
    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections) where T : ITestCollection =>
        [.. testCollections.OrderBy(collection => PlaceOf(collection.TestCollectionDisplayName))];

    // The collection of a single class is named "Test collection for CLASS (id: …)".
    private static int PlaceOf(string collection) =>
        Array.FindIndex(s_long, name => collection == name || collection.Contains($"{name} (", StringComparison.Ordinal)) is >= 0 and var place
            ? place
            : s_long.Length;
}
