using System.Diagnostics;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Platforms;

/// <summary>Runs Windows programs with the Wine of <c>.ci/install-wine</c>. It has Windows' sharing rules, and ignores case.</summary>
public sealed class Wine : IDisposable
{
    private const string Variable = "PIPELINE_TEST_WINE";

    private static readonly string? s_folder = Environment.GetEnvironmentVariable(Variable);
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(10);

    private readonly Lazy<Process> _session = new(StartSession);

    /// <summary>The script that runs a Windows program. It skips the test if there is none.</summary>
    internal string Launcher
    {
        get
        {
            Assert.SkipUnless(OperatingSystem.IsLinux(), "Wine stands in for Windows on Linux.");
            Requires.That(File.Exists(Script), $"This test needs the folder of .ci/install-wine in {Variable}.");
            _ = _session.Value;
            return Script;
        }
    }

    /// <summary>The command line that <c>dotnet run</c> starts on Windows.</summary>
    internal string[] BuiltApp
    {
        get
        {
            // The copy beside the tests is compiled for Linux.
            var output = Path.GetRelativePath(Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd"), AppContext.BaseDirectory);
            return [Launcher, "dotnet", Path.Combine(Repository.Root, "functions", "Pipeline.Embedded", output, "Pipeline.Embedded.dll")];
        }
    }

    private static string Script => Path.Combine(s_folder ?? "", "wine");

    public void Dispose()
    {
        if (!_session.IsValueCreated) return;
        _session.Value.StandardInput.Close();
        _session.Value.Dispose();
    }

    /// <summary>Starts the app's command in a folder.</summary>
    internal PipelineCommand Start(string folder, params string[] args) =>
        PipelineCommand.Start(new ProcessStartInfo(Launcher, [.. BuiltApp[1..], .. args]) { WorkingDirectory = folder });

    /// <summary>Runs the app's command, which must succeed, and returns its output.</summary>
    internal async Task<string> RunAsync(string folder, params string[] args)
    {
        await using var command = Start(folder, args);
        return (await command.EndAsync(s_timeout)).Expect(0).Out;
    }

    // Wine's services inherit the pipes of its first program, whose output would then never end. This one exits when its input closes.
    private static Process StartSession()
    {
        var start = new ProcessStartInfo(Script, ["cmd", "/c", "echo ready& set /p line="])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        var session = Process.Start(start)!;
        Assert.Equal("ready", session.StandardOutput.ReadLine());
        return session;
    }
}
