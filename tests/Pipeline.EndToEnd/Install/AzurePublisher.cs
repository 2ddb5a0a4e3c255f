using System.Diagnostics;

namespace Pipeline.EndToEnd.Install;

/// <summary>Publishes an Azure project with azd's command, <c>dotnet publish PROJECT -c Release --output FOLDER</c>.</summary>
/// <param name="repository">The root of the repository.</param>
internal sealed class AzurePublisher(string repository)
{
    private bool _lacksEventHubsExtension;

    /// <summary>Publishes a project. If the package sources lack the current Event Hubs extension, it takes the oldest.</summary>
    /// <exception cref="InvalidOperationException">Publishing failed.</exception>
    public async Task PublishAsync(string project, string output, IEnumerable<string> options, CancellationToken cancellationToken)
    {
        string[] command = ["publish", project, "-p:Configuration=Release", "--output", output, "-p:RunAnalyzers=false", .. options];
        if (_lacksEventHubsExtension)
        {
            var targets = Path.Combine(repository, "tests", "Pipeline.EndToEnd", "Install", "WithoutEventHubsHost.targets");
            command = [.. command, "-p:EventHubsExtensionVersion=5.1.0", $"-p:CustomAfterMicrosoftCommonTargets={targets}"];
        }
        var (exitCode, log) = await RunAsync(command, cancellationToken);
        if (exitCode == 0)
            return;
        if (_lacksEventHubsExtension || !log.Split('\n').Any(IsMissingExtension))
            throw new InvalidOperationException($"dotnet {string.Join(' ', command)} failed:\n{log}");
        _lacksEventHubsExtension = true;
        await PublishAsync(project, output, options, cancellationToken);
    }

    // NU1101 and NU1102: no source has the package, or its version.
    private static bool IsMissingExtension(string line) =>
        line.Contains("error NU110", StringComparison.Ordinal) && line.Contains("Extensions.EventHubs", StringComparison.Ordinal);

    private async Task<(int ExitCode, string Log)> RunAsync(string[] arguments, CancellationToken cancellationToken)
    {
        var start = new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = repository, RedirectStandardOutput = true };
        // The running compiler server is found through the default temporary folder.
        start.Environment.Remove("TMPDIR");
        // A build node that outlives the command would keep its output open.
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        using var process = Process.Start(start)!;
        await using var kill = cancellationToken.Register(() => process.Kill(entireProcessTree: true));
        var log = await process.StandardOutput.ReadToEndAsync(cancellationToken);
        await process.WaitForExitAsync(cancellationToken);
        return (process.ExitCode, log);
    }
}
