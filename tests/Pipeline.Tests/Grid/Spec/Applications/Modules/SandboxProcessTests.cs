using System.Diagnostics;
using Pipeline.Embedded.Volunteer.Sandbox;
using Pipeline.Embedded.Volunteer.Sandbox.Isolation;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Applications.Modules;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Modules;

/// <summary>The child process in which a module runs.</summary>
[Trait("Tier", "Full")]
public sealed class SandboxProcessTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Step_BetweenTwo_TheProcessIsStopped_AndHasNoneOfTheClientsVariables()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test reads /proc.");
        using var run = OpenUntilItHangs();

        await Poll.ValueAsync(() => File.ReadAllText($"/proc/{run.ProcessId}/status"), status =>
            status.Contains("T (stopped)", StringComparison.Ordinal));

        Assert.NotEqual(Environment.ProcessId, run.ProcessId);
        Assert.DoesNotContain("PIPELINE_TEST", File.ReadAllText($"/proc/{run.ProcessId}/environ"), StringComparison.Ordinal);
    }

    [Fact]
    public void Dispose_OfARunningModule_EndsItsProcess_AndDeletesItsFiles()
    {
        var run = OpenUntilItHangs();
        var id = run.ProcessId!.Value;
        Assert.NotEmpty(Directory.GetFiles(_folder["scratch"]));

        run.Dispose();

        Assert.Throws<ArgumentException>(() => Process.GetProcessById(id));
        Assert.False(Directory.Exists(_folder["scratch"]));
    }

    [Fact]
    public void Step_AfterTheProcessWasKilled_FailsTheTaskAlone_AndKeepsTheCheckpoint()
    {
        using var run = OpenUntilItHangs();
        var saved = run.Checkpoint().ToArray();

        using (var process = Process.GetProcessById(run.ProcessId!.Value))
            process.Kill();

        var error = Assert.Throws<InvalidDataException>(() => Modules.Run(run));
        Assert.StartsWith("The module's process on this host ended with code ", error.Message, StringComparison.Ordinal);
        Assert.NotEmpty(saved);
        Assert.Equal(saved, run.Checkpoint().ToArray());
        Assert.Equal("9\t19\t52\n", Modules.Run(Modules.Open(Modules.Collatz, "1 10")));
    }

    [Fact]
    public void SelfTest_RunsAModule() => Assert.EndsWith("runs a module", WasmSandbox.SelfTest(), StringComparison.Ordinal);

    // The module has written a file and a checkpoint, and then spins.
    private IsolatedRun OpenUntilItHangs()
    {
        var unit = new ModuleUnit("m/files.wasm", ["put left 1", "count 1"], [ModuleColumn.Line], 120) { Files = new([], "state", null) };
        var payload = new UnitPayload("u1", default, new Dictionary<string, string>()) { ScratchFolder = _folder["scratch"] };
        var run = (IsolatedRun)new WasmSandbox().Open(Modules.Files, unit, payload);
        while (run.FractionDone < 0.5)
            Assert.False(run.Step(CancellationToken.None));
        return run;
    }
}
