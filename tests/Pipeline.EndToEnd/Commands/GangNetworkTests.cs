using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Commands;

/// <summary>Gangs on members in network namespaces, which reach each other only at their advertised addresses.</summary>
[Trait("Tier", "Long")]
public sealed class GangNetworkTests
{
    private static readonly string[] s_isolated =
        ["unshare", "--map-root-user", "--net", "--uts", "--pid", "--mount-proc", "--kill-child", "bash"];

    [Fact]
    public async Task Ranks_OfTorchAndMpi_ConnectAtTheAdvertisedAddresses()
    {
        using var programs = await NativePrograms.BuildAsync();
        await NodeTools.InstallAsync();
        await using (var probe = HostProcess.Start([.. s_isolated, "-c", "ip link add type veth"], programs["."]))
            Assert.SkipWhen(await probe.Ended != 0, $"This machine does not permit network namespaces with virtual cables: {probe.Said}");
        var expected = await programs.ExpectedRodAsync("12", "50");
        var script = Path.Combine(Repository.Root, "tests/Pipeline.EndToEnd/Commands/two-hosts.sh");
        var azurite = Path.Combine(NodeTools.Folder, "node_modules/azurite/dist/src/azurite.js");

        await using var hosts = HostProcess.Start(
            [.. s_isolated, script, azurite, .. HostProcess.Command("Pipeline.Embedded")], programs["."], programs.Variables);

        Assert.True(await hosts.Ended.WaitAsync(TimeSpan.FromMinutes(10)) == 0, hosts.Said);
        Assert.Contains("epoch 1 on 2 ranks", hosts.Said, StringComparison.Ordinal);
        Assert.Equal(expected, await File.ReadAllTextAsync(programs["rod.csv"]));
    }
}
