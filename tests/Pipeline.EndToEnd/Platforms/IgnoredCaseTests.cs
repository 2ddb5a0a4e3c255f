using System.Diagnostics;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Platforms;

/// <summary>The Linux build with its scratch files on a file system that ignores case, as a Mac's does.</summary>
[Trait("Tier", "Long")]
public sealed class IgnoredCaseTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task PartitionedWrites_OfValuesInThreeCases_KeepEachValuesRows()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess && File.Exists("/dev/fuse"), "Mounting needs root and Linux's FUSE.");
        Requires.That(File.Exists("/usr/bin/lowntfs-3g") || File.Exists("/bin/lowntfs-3g"), "This test needs Debian's ntfs-3g.");
        await ShellAsync("mkdir scratch && truncate -s 300M disk && mkntfs -FQq disk && lowntfs-3g -o ignore_case disk scratch >log 2>&1");
        try
        {
            const string City = "['Paris', 'paris', 'PARIS'][range % 3 + 1]";
            await File.WriteAllTextAsync(_folder["more.csv"], "id,city\n2000,Paris\n2001,pariS\n");
            await RunAsync("query", $"create table t partitioned by (city) as select range as id, {City} as city from range(999)");
            await RunAsync("upload", "more.csv", "t");
            await RunAsync("query", $"merge into t using (select range + 990 as id, {City} as city from range(30)) s using (id) "
                + "when not matched then insert");

            var rows = await RunAsync("query", "select city, count(*) n, sum(id % 3) s from t group by 1 order by 1", "--output", "csv");

            Assert.Equal("city,n,s\nPARIS,340,680\nParis,341,2\npariS,1,0\nparis,340,340\n", rows);
        }
        finally
        {
            await ShellAsync("umount scratch");
        }
    }

    private async Task<string> RunAsync(params string[] args)
    {
        await using var command = PipelineCommand.Start(_folder.Path, args, variables: [("TMPDIR", _folder["scratch"])]);
        return (await command.EndAsync()).Expect(0).Out;
    }

    private async Task ShellAsync(string script)
    {
        await using var shell = PipelineCommand.Start(new ProcessStartInfo("sh", ["-c", script]) { WorkingDirectory = _folder.Path });
        (await shell.EndAsync()).Expect(0);
    }
}
