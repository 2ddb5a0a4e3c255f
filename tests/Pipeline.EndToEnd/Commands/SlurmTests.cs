using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Commands;

/// <summary>The sample batch script under a real Slurm, whose daemons run in namespaces that end with the test.</summary>
[Trait("Tier", "Long")]
public sealed class SlurmTests
{
    private static readonly string[] s_isolated = ["unshare", "--net", "--uts", "--pid", "--mount-proc", "--kill-child", "bash"];

    [Fact]
    public async Task BatchScript_OnTwoNodes_StartsRunnersThatShareAGang()
    {
        using var programs = await NativePrograms.BuildAsync();
        Requires.That(File.Exists("/usr/sbin/slurmctld"), "This test needs Debian's slurmctld, slurmd and slurm-client.");
        await using (var probe = HostProcess.Start([.. s_isolated, "-c", "ip link set lo up"], programs["."]))
            Assert.SkipWhen(await probe.Ended != 0, $"Slurm needs root, and namespaces of its own: {probe.Said}");
        var expected = await programs.ExpectedRodAsync("12", "50");
        var script = Path.Combine(Repository.Root, "tests/Pipeline.EndToEnd/Commands/slurm.sh");
        var batch = Path.Combine(Repository.Root, "samples/programs/runners.sbatch");

        await using var cluster = HostProcess.Start(
            [.. s_isolated, script, batch, .. HostProcess.Command("Pipeline.Embedded")], programs["."], programs.Variables);

        Assert.True(await cluster.Ended.WaitAsync(TimeSpan.FromMinutes(10)) == 0, cluster.Said);
        Assert.Equal(expected, await File.ReadAllTextAsync(programs["rod.csv"]));
        Assert.Contains("host 1: ended.", cluster.Said, StringComparison.Ordinal);
        // The runners have left their pool when Slurm cancelled their job.
        Assert.Contains("operators,0,0,0", cluster.Said, StringComparison.Ordinal);
    }
}
