using Microsoft.Extensions.Configuration;
using Pipeline.Grid.Applications.Modules;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Spec;
using Pipeline.Grid.Splitting;
using Pipeline.Storage;

namespace Pipeline.Grid.Browsers;

/// <summary>Decides which jobs go to the hosts that compute on the page <c>/join</c>.</summary>
internal static class BrowserRules
{
    /// <summary>The max memory that a tab offers to a unit: see the page's <c>device.js</c>.</summary>
    public const long MaxMemoryBytes = 1L << 30;

    /// <summary>The disk space that a tab offers to a unit.</summary>
    public const long MaxDiskBytes = 512L << 20;

    private const string Setting = "PipelineGridBrowsers";

    /// <summary>Whether the operator lets browsers compute.</summary>
    /// <exception cref="InvalidOperationException">The setting is not a boolean.</exception>
    public static bool AreAllowed(IConfiguration configuration)
    {
        if (configuration[Setting] is not { Length: > 0 } text)
            return false;
        return bool.TryParse(text, out var allowed)
            ? allowed
            : throw new InvalidOperationException($"The setting {Setting} is '{text}'. It must be true or false.");
    }

    public static bool IsBrowser(HostFacts host) => host.Platform == "browser";

    /// <summary>Whether the page has marked an error as one that other hosts may not have, such as a lack of stack.</summary>
    public static bool IsDeviceFailure(string error) => error.StartsWith("In a browser: ", StringComparison.Ordinal);

    /// <summary>Why a job's largest unit fits in no browser; null if the unit can fit.</summary>
    public static string? Obstacle(JobSize size)
    {
        if (size.MemoryBytes > MaxMemoryBytes)
            return Exceeds(size.MemoryBytes, "memory (memoryBound)", MaxMemoryBytes);
        return size.DiskBytes > MaxDiskBytes ? Exceeds(size.DiskBytes, "disk (diskBound)", MaxDiskBytes) : null;

        static string Exceeds(long needed, string what, long offered) =>
            $"a unit needs {ByteSize.Format(needed)} of {what}, and a tab offers {ByteSize.Format(offered)} at most";
    }

    /// <summary>Why browsers cannot run a job with the native client's results; null if they can.</summary>
    public static async Task<string?> ObstacleAsync(GridSpec spec, IObjectStore store, CancellationToken cancellationToken)
    {
        if (spec.Application is not ModuleApplication)
            return "the application is not a WebAssembly module";
        var parameters = ModuleParameters.Read(spec.Source, []);
        if (parameters.Files?.Checkpoint is not null)
            return "a tab cannot resume from a checkpoint";
        await ModuleApplication.CheckModuleAsync(store, parameters.Module, cancellationToken);
        return PortableModule.Obstacle(await store.ReadAllAsync(DatasetFolders.Container, parameters.Module, cancellationToken));
    }
}
