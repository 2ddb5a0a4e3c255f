using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Commands;

/// <summary>Debian's LAMMPS, GROMACS and samtools, from the commands that their users would type first.</summary>
[Trait("Tier", "Long")]
public sealed class RealProgramTests
{
    [Theory]
    [InlineData("lmp", "lammps.sh")]
    [InlineData("gmx", "gromacs.sh")]
    [InlineData("samtools", "samtools.sh")]
    public async Task Exec_FromTheFirstNaturalCommand_GivesWhatTheProgramGivesDirectly(string program, string script)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The programs are Debian's packages.");
        Requires.That(File.Exists($"/usr/bin/{program}"), "Install Debian's packages lammps, gromacs and samtools.");
        var folder = Directory.CreateTempSubdirectory("pipeline-programs-");
        var path = Path.Combine(Repository.Root, "tests/Pipeline.EndToEnd/Commands", script);
        var variables = new Dictionary<string, string> { ["Pipeline__EventHubs__Port"] = "0", ["Pipeline__EventHubs__KafkaPort"] = "0" };
        try
        {
            await using var shell =
                HostProcess.Start(["bash", path, .. HostProcess.Command("Pipeline.Embedded")], folder.FullName, variables);
            Assert.True(await shell.Ended == 0, shell.Said);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
