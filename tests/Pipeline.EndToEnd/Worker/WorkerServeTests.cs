using System.Globalization;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Worker;

/// <summary>The command <c>serve --worker</c>: two processes that end together.</summary>
public sealed class WorkerServeTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("pipeline-worker-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Serve_CtrlC_EndsTheWorkerToo()
    {
        Requires.That(OperatingSystem.IsLinux(), "This test looks for processes below /proc.");
        await using var app = await ServedApp.StartAsync(_folder, "--worker", OfficialWorker.Folder);
        var worker = ChildOf(app.Command.ProcessId);

        app.Command.Interrupt();

        (await app.Command.EndAsync()).Expect(0);
        Assert.False(Directory.Exists(worker));
    }

    [Fact]
    public async Task Serve_Killed_LeavesNoWorkerBehind()
    {
        Requires.That(OperatingSystem.IsLinux(), "This test looks for processes below /proc.");
        await using var app = await ServedApp.StartAsync(_folder, "--worker", OfficialWorker.Folder);
        var worker = ChildOf(app.Command.ProcessId);

        using (var process = System.Diagnostics.Process.GetProcessById(app.Command.ProcessId)) process.Kill();

        await Poll.ValueAsync(() => Directory.Exists(worker), lives => !lives);
    }

    [Fact]
    public async Task Serve_FolderWithoutAnApp_SaysWhatToDo()
    {
        var outcome = (await PipelineCommand.RunAsync(_folder, "serve", "--port", "0", "--worker", "nothing")).Expect(7);
        Assert.Contains("dotnet publish functions/Pipeline.Azure --output", outcome.Error, StringComparison.Ordinal);
    }

    private static string ChildOf(int processId) => Directory.GetDirectories(string.Create(CultureInfo.InvariantCulture, $"/proc/{processId}/task"))
        .SelectMany(thread => File.ReadAllText(Path.Combine(thread, "children")).Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .Select(child => $"/proc/{child}")
        .Single();
}
