using Microsoft.Extensions.Logging;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Hosting;

namespace Pipeline.EndToEnd.Worker;

/// <summary>The app as Azure runs it, in the official worker, and beside it the same app embedded.</summary>
public sealed class OfficialWorker : IAsyncLifetime
{
    private RunningApp? _app;
    private RunningApp? _embedded;

    /// <summary>The app's folder: built with these tests, for the same configuration.</summary>
    public static string Folder { get; } = Path.Combine(
        Repository.Root, "functions", "Pipeline.Azure", Path.GetRelativePath(Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd"), AppContext.BaseDirectory));

    /// <summary>The app in the worker.</summary>
    public RunningApp App => _app!;

    /// <summary>The app in this process.</summary>
    public RunningApp Embedded => _embedded!;

    /// <summary>What the host of the worker logs.</summary>
    internal LogLines Log { get; } = new();

    /// <inheritdoc/>
    public async ValueTask InitializeAsync()
    {
        // As new deployments have it.
        _app = await RunningApp.StartAsync(settings: new Dictionary<string, string?> { ["PipelineSignIn"] = "app" }, worker: Folder, logging: logging => logging.AddProvider(Log));
        _embedded = await RunningApp.StartAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_app is not null) await _app.DisposeAsync();
        if (_embedded is not null) await _embedded.DisposeAsync();
    }
}
