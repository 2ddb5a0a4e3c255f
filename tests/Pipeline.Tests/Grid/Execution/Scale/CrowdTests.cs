using System.Text;
using Pipeline.Grid.Scheduling;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Scale;

/// <summary>A job is right although volunteers vanish, lie and report twice, storage is unreliable, and instances are killed.</summary>
[Trait("Tier", "Full")]
public sealed class CrowdTests(ITestOutputHelper output)
{
    // No unit is to fail because it has met only bad volunteers.
    private const string Fields = """, "output": "squares", "delayBound": "2m", "maxSuccessResults": 30, "maxTotalResults": 60""";

    [Theory]
    [InlineData(40, 200, 1)]
    [LongData(1_000, 10_000, 6)]
    public async Task Job_OfAnUnreliableCrowd_HasEachRightRowOnceInItsTable(int count, int units, int kills)
    {
        await using var grid = await GridCluster.StartAsync(instances: TestTier.Count(gate: 2, inLongRun: 4), TestTier.Seed(1));
        var volunteers = await grid.JoinAsync(count);
        foreach (var (number, volunteer) in volunteers.Index()) Misbehave(volunteer, number);
        var job = grid.Cluster.WaitForJobAsync(await grid.SubmitAsync("job", units, Fields));
        grid.Storage.Faults = new StorageFaults(Delayed: 0.05, Failed: TestTier.IsLong ? 0.005 : 0.001, Repeated: 0.05);

        await Task.WhenAll(KillAsync(grid, kills, job), WorkAsync(grid, volunteers, job));

        grid.Storage.Faults = new StorageFaults();
        Assert.Null((await job).Error);
        output.WriteLine(string.Join(", ", (await job).Output!.Statistics));
        Assert.Equal($"{units}:{units}:{units}", await new ClusterSession(grid.Cluster).RunAsync(
            "select count(*), count(distinct unit), count(*) filter (square = unit[2:]::bigint ** 2) from squares"));
        Assert.Distinct(volunteers.SelectMany(volunteer => volunteer.Received.Select(task => task.ResultId).Distinct()));
        var hosts = (await grid.Cluster.AnyHost().Get<IGridScheduler>().HostsAsync(count, default)).ToDictionary(host => host.Host.HostId);
        Assert.InRange(hosts.Values.Sum(host => host.Valid), 2 * units, 3 * units);
        foreach (var (number, volunteer) in volunteers.Index())
        {
            var host = hosts[volunteer.HostId];
            Assert.Distinct(volunteer.Received.DistinctBy(task => task.ResultId).Select(task => task.UnitName));
            Assert.Equal(0, Lies(number) ? host.Credit + host.Valid : host.Invalid);
            Assert.InRange(host.Valid + host.Invalid, 0, volunteer.Received.DistinctBy(task => task.ResultId).Count());
        }
    }

    private static bool Lies(int number) => number % 10 == 0;

    private static bool Vanishes(int number) => number % 10 == 1;

    private static void Misbehave(SimulatedVolunteer volunteer, int number)
    {
        if (Lies(number)) volunteer.Compute = unit => Encoding.ASCII.GetBytes($"{((long)unit * unit) + number + 1}");
        if (Vanishes(number)) volunteer.Compute = _ => null;
        volunteer.ReportsTwice = number % 4 == 0;
        volunteer.Uploads = number % 7 == 0;
    }

    private static async Task WorkAsync(GridCluster grid, SimulatedVolunteer[] volunteers, Task job)
    {
        while (!job.IsCompleted)
        {
            var present = volunteers.Where((volunteer, number) => !Vanishes(number) || volunteer.Received.Count == 0);
            var reported = await Task.WhenAll(present.Select(volunteer => volunteer.WorkAsync(tasks: 2)));
            if (reported.Sum() == 0) await grid.SkipIdleTimeAsync();
        }
    }

    // The write of a killed instance still arrives.
    private static async Task KillAsync(GridCluster grid, int kills, Task job)
    {
        string[] folders = ["grid/00/journals/", "datasets/squares/", "grid/00/log/"];
        for (var kill = 0; kill < kills; kill++)
        {
            var folder = folders[kill % folders.Length];
            using var held = grid.Storage.Hold(
                request => request.Method == "PUT" && request.FullPath.StartsWith(folder, StringComparison.Ordinal),
                skipped: kill == 0 ? 4 : 1);
            Assert.Same(held.Sent, await Task.WhenAny(held.Sent, job));
            await grid.Cluster.RestartAsync(await held.Sent);
        }
    }
}
