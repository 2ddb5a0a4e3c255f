using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Wire;
using Pipeline.Storage;
using Pipeline.Tests.Grid.Api;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Scale;

/// <summary>What it costs to receive, collect and delete results.</summary>
public sealed class SmallResultTests
{
    [Theory]
    [InlineData(true, 4_097, 0, "Upload the result instead")]
    [InlineData(true, 10, 1, "does not match")]
    [InlineData(false, 10, 0, "has no content")]
    public void Report_WithWrongContent_IsRejected(bool success, int length, byte first, string reason)
    {
        var report = GridHost.Done("r1", new byte[length]) with { Success = success, Content = [first, .. new byte[length - 1]] };

        var error = Assert.Throws<SpecException>(() => WireChecks.Check(new ReportRequest([report])));

        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Fact, Trait("Tier", "Full")]
    public async Task NativeClient_WithSmallResults_UploadsNothing()
    {
        await using var grid = await GridCluster.StartAsync(instances: 1);
        using var folder = new TemporaryFolder();
        using var genome = new MemoryStream(Encoding.ASCII.GetBytes($">g\n{new Random(1).GetString("ACGT", 500)}\n"));
        await grid.Storage.Objects.WriteAsync("datasets", "genes/g.fasta", genome, WriteCondition.None, default);
        var host = grid.Cluster.AnyHost();
        var accepted = await host.SendAsync(HttpMethod.Post, "jobs", """
            { "kind": "grid", "name": "reads", "application": "alignment", "minQuorum": 1,
              "parameters": { "reference": "genes/g.fasta", "readsPerUnit": 2, "reads": { "count": 6, "length": 30 } } }
            """);
        await Poll.UntilAsync(grid.StatisticsAsync, statistics => statistics.Unsent > 0);

        var application = host.Services.GetServices<IGridApplication>().First(one => one.Name == "alignment");
        await using var volunteer = RunningVolunteer.Start(RunningVolunteer.Settings(host.Address, folder.Path), application);

        Assert.Equal(6, (await grid.Cluster.WaitForJobAsync(accepted)).Output!.Rows);
        Assert.DoesNotContain(grid.Storage.TakeRequests(), request => request.Method == "PUT" && IsOfResult(request));
    }

    [Theory, Trait("Tier", "Full")]
    [InlineData("GET")]
    [InlineData("DELETE")]
    public async Task UploadedResults_WhileOneRequestIsLate_AreReadAndDeletedBesideIt(string method)
    {
        await using var grid = await GridCluster.StartAsync(instances: 1);
        var accepted = await grid.SubmitAsync("job", units: 20, """, "minQuorum": 1, "trialUnits": 0""");
        var volunteer = (await grid.JoinAsync(1))[0];
        volunteer.Uploads = true;
        bool Matches(StorageRequest request) => request.Method == method && IsOfResult(request);
        // The validator reads each result once before the assimilator does.
        var earlier = method == "GET" ? 20 : 0;
        using var late = grid.Storage.Hold(Matches, earlier);

        await volunteer.WorkAsync(tasks: 20);

        var served = 0;
        await Poll.ValueAsync(() => served += grid.Storage.TakeRequests().Count(Matches), count => count == earlier + 19);
        late.Release();
        Assert.Equal(20, (await grid.Cluster.WaitForJobAsync(accepted)).Output!.Rows);
    }

    private static bool IsOfResult(StorageRequest request) => request.FullPath.StartsWith("grid/results/", StringComparison.Ordinal);
}
