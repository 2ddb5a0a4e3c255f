using Pipeline.Commands;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commands;

public sealed class ProcessScopeTests : IDisposable
{
    private static readonly Dictionary<string, string> s_none = [];

    private readonly TemporaryFolder _folder = new();

    public ProcessScopeTests() => Assert.SkipUnless(OperatingSystem.IsLinux(), "They test how Linux supervises programs.");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Start_Signals_AreNeitherBlockedNorIgnored()
    {
        using var scope = new ProcessScope(s_none);
        using var process = scope.Start(["grep", "^Sig[BI]", "/proc/self/status"], _folder.Path, output: Stdio.File(_folder["out"]));

        await process.WaitForExitAsync();

        Assert.Matches(@"^SigBlk:\s0+\nSigIgn:\s0+\n$", await File.ReadAllTextAsync(_folder["out"]));
    }

    [Theory]
    [InlineData("exit 7", 7)]
    [InlineData("#!/bin/sh\nkill -PIPE $$", 141)]
    [InlineData("#!/bin/sh\nkill -KILL 0", 137)]
    [InlineData("#!/no/interpreter\n", 127)]
    public async Task ExitCode_OfAScript_IsWhatAShellReports(string script, int expected)
    {
        foreach (var throughShell in (bool[])[false, true])
        {
            using var scope = new ProcessScope(s_none) { ReportsThroughShell = throughShell };
            using var writer = scope.Start(["sh", "-c", "printf %s \"$0\" > script; chmod +x script", script], _folder.Path);
            await writer.WaitForExitAsync();
            using var process = scope.Start(["./script"], _folder.Path);

            Assert.False(await scope.WaitAsync(process, default));
            Assert.Equal(expected, process.ExitCode);
        }
    }

    [Fact]
    public async Task Stop_AProgramBehindAShell_LetsItSaveItsState()
    {
        const string Program = "trap 'sleep 0.2; echo state > saved; exit' TERM; echo ready; while :; do sleep 0.1; done";
        using var scope = new ProcessScope(s_none) { GracePeriod = TimeSpan.FromMinutes(3) };
        using var process = scope.Start(["sh", "-c", "sh -c \"$0\"; true", Program], _folder.Path);
        await process.StandardOutput.ReadExactlyAsync(new byte[1]);

        Assert.True(await scope.WaitAsync(process, new CancellationToken(canceled: true)));

        Assert.Equal("state\n", await File.ReadAllTextAsync(_folder["saved"]));
    }

    [Fact]
    public async Task Stop_AProgramThatIgnoresTheSignal_KillsIt()
    {
        using var scope = new ProcessScope(s_none) { GracePeriod = TimeSpan.FromMilliseconds(100) };
        using var process = scope.Start(["sh", "-c", "trap '' TERM; echo ready; sleep 600"], _folder.Path);
        await process.StandardOutput.ReadExactlyAsync(new byte[1]);

        await scope.WaitAsync(process, new CancellationToken(canceled: true));

        Assert.Equal(137, process.ExitCode);
    }

    [Fact]
    public async Task Usage_OfTwoChildren_IsTheirSum_WithoutTheAppsMemory()
    {
        // Each fills a buffer, and blocks on the pipe.
        const string Child = "dd if=/dev/zero bs=20M count=1";
        using var scope = new ProcessScope(s_none);
        using var process = scope.Start(["sh", "-c", $"{Child} & {Child}; wait"], _folder.Path);

        var sampled = await Poll.ValueAsync(() => MemorySampler.Sample(process.Id), bytes => bytes >= 40 << 20);
        await process.StandardOutput.CopyToAsync(Stream.Null);
        await scope.WaitAsync(process, default);

        Assert.InRange(sampled, 40 << 20, 70 << 20);
        Assert.Null(process.Usage.PeakMemory);
        Assert.True(scope.TakeUsage().CpuSeconds > 0);
        Assert.Null(scope.TakeUsage().CpuSeconds);
    }
}
