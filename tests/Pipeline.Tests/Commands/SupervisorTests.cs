using Pipeline.Commands;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commands;

/// <summary>
/// How Windows and macOS end a program's descendants; Linux runs the code of macOS. All descendants hold the program's output open, so
/// its end shows that they are gone.
/// </summary>
public sealed class SupervisorTests : IDisposable
{
    private const string OwnSession = "perl -MPOSIX -e 'setsid; $SIG{TERM} = q(IGNORE); syswrite STDOUT, qq(ready\\n); sleep 600'";
    private const string WindowsSleep = "ping -n 600 127.0.0.1";

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    private readonly TemporaryFolder _folder = new();

    public SupervisorTests() =>
        Assert.SkipUnless(OperatingSystem.IsWindows() || File.Exists(ProcessTable.Program), $"{ProcessTable.Program} is not installed.");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Stop_AProgramWithAnOrphanAndAGrandchild_KillsAll()
    {
        using var scope = Scope(TimeSpan.FromMilliseconds(100));
        using var process = Start(scope,
            $"(sleep 600 &); {OwnSession} & wait", $"cmd /c start /b {WindowsSleep}& echo ready& cmd /c {WindowsSleep}");
        using var output = await WaitUntilReadyAsync(process);

        Assert.True(await scope.WaitAsync(process, new CancellationToken(canceled: true)));

        await output.ReadToEndAsync().WaitAsync(s_timeout);
    }

    [Fact]
    public async Task KillLeftovers_OfAProgramThatHasExited_KillsItsOrphans()
    {
        using var scope = Scope(TimeSpan.Zero);
        using var process = Start(scope,
            "perl -e 'setpgrp; exit if fork; sleep 600'; echo ready; exit 3", $"start /b {WindowsSleep}& echo ready& exit 3");
        using var output = await WaitUntilReadyAsync(process);
        Assert.False(await scope.WaitAsync(process, default));

        scope.KillLeftovers(process);

        await output.ReadToEndAsync().WaitAsync(s_timeout);
        Assert.Equal(3, process.ExitCode);
    }

    [Fact]
    public async Task Stop_AProgramBehindAShell_LetsItSaveItsState()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no SIGTERM.");
        const string Program = "trap 'sleep 0.2; echo state > saved; exit' TERM; echo ready; while :; do sleep 0.1; done";
        using var scope = Scope(TimeSpan.FromMinutes(3));
        using var process = scope.Start(["sh", "-c", "sh -c \"$0\"; true", Program], _folder.Path);
        using var output = await WaitUntilReadyAsync(process);

        await scope.WaitAsync(process, new CancellationToken(canceled: true));

        Assert.Equal("state\n", await File.ReadAllTextAsync(_folder["saved"]));
    }

    [Fact]
    public async Task Watchdog_WhenItsAppEnds_KillsTheGroupsThatRemain()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows closes the job objects of a process itself.");
        using var scope = Scope(TimeSpan.Zero);
        using IChildProcess removed = Start(scope, "sleep 600", ""), remaining = Start(scope, "sleep 600 & wait", "");
        using (var watchdog = new GroupWatchdog())
        {
            watchdog.Add(removed.Id);
            watchdog.Add(remaining.Id);
            watchdog.Remove(removed.Id);
        }

        await remaining.StandardOutput.CopyToAsync(Stream.Null).WaitAsync(s_timeout);

        Assert.False(removed.HasExited);
    }

    [Fact]
    public async Task Start_WithAPipeAsInput_PassesItOn()
    {
        using var scope = Scope(TimeSpan.Zero);
        using var process = Start(scope, "grep two", "find \"two\"", Stdio.Pipe);
        using var output = new StreamReader(process.StandardOutput);

        await using (var input = process.StandardInput)
            await input.WriteAsync("one\r\ntwo\r\n"u8.ToArray());

        Assert.Equal("two", (await output.ReadToEndAsync().WaitAsync(s_timeout)).Trim());
    }

    private static ProcessScope Scope(TimeSpan gracePeriod) =>
        new(new Dictionary<string, string>()) { Platform = PortableApp.Platform, GracePeriod = gracePeriod };

    private static async Task<StreamReader> WaitUntilReadyAsync(IChildProcess process)
    {
        var output = new StreamReader(process.StandardOutput);
        while (await output.ReadLineAsync().WaitAsync(s_timeout) is { } line)
        {
            if (line.Contains("ready", StringComparison.Ordinal))
                return output;
        }
        throw new InvalidOperationException("The program has ended before it was ready.");
    }

    private IChildProcess Start(ProcessScope scope, string unix, string windows, Stdio? input = null) =>
        scope.Start(OperatingSystem.IsWindows() ? ["cmd", "/c", windows] : ["sh", "-c", unix], _folder.Path, input);
}
