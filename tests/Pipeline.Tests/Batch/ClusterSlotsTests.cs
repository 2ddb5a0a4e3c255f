using System.Text;
using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Tests.Hosting;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch;

/// <summary>In a cluster, the default split follows the slots of its members.</summary>
public sealed class ClusterSlotsTests : IDisposable
{
    private readonly BatchBed _bed = new(over: store => StorageClient.Remote(store));

    public void Dispose() => _bed.Dispose();

    [Fact]
    public async Task Plan_InACluster_IsSplitForTheMembersThatAreUp()
    {
        // 24 MB, which do not compress.
        for (var i = 0; i < 12; i++)
            _bed.Add($"d/{i}.parquet", $"SELECT hash(range + {i} * 250000) >> 1 AS h FROM range(250000)");

        Assert.Equal(6, await TasksAsync("{}"));
        Assert.Equal(2, await TasksAsync("{}", Member(1), Member(1), Member(8, MemberStatus.Down)));
        Assert.Equal(4, await TasksAsync("{}", Member(1), Member(3)));
        Assert.Equal(3, await TasksAsync("""{ "parallelTasks": 3 }""", Member(100)));
        Assert.Equal(8, await TasksAsync("""{ "taskSize": "3MB" }""", Member(1), Member(1)));
    }

    private static ClusterMember Member(int slots, MemberStatus status = MemberStatus.Up) =>
        new("member", status, ["tasks"], [], "1", "http://localhost", slots, default, default, []);

    private async Task<int> TasksAsync(string options, params ClusterMember[] members)
    {
        var planner = new BatchPlanner(
            _bed.Get<DatasetCatalog>(), _bed.Get<QueryPlanner>(), _bed.Get<BatchScoring>(), _bed.Get<BatchPublisher>())
        {
            Slots = new ClusterSlots(new TaskPlacement(cluster: new FixedCluster(new ClusterView(members, []))), TimeProvider.System),
        };
        var spec = $$"""
            { "kind": "batch", "name": "n", "tables": { "d": "d" }, "query": "select max(h % 7) from d", "options": {{options}} }
            """;
        // So small a query is split only after an attempt in one task.
        var read = BatchSpec.Read(JobSpec.Parse(Encoding.UTF8.GetBytes(spec), null)) with { SkipsOneTaskAttempt = true };
        var plan = await planner.PlanAsync(read, "job", default);
        return Assert.Single(plan.Stages).TaskCount;
    }
}
