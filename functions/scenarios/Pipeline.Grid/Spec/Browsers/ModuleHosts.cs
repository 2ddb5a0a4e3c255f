using Pipeline.Grid.Applications.Modules;
using Pipeline.Grid.Spec;
using Pipeline.Grid.Splitting;
using Pipeline.Storage;

namespace Pipeline.Grid.Browsers;

/// <summary>Says in a job's plan which hosts can run the job.</summary>
internal static class ModuleHosts
{
    /// <summary>The advice for a module whose stack lies above its data.</summary>
    public const string UnsafeStack = "the module's stack lies above its data, so a stack overflow gives wrong rows instead of an error: "
        + "link it with -Wl,--stack-first";

    /// <param name="spec">The job, with the version that it would get.</param>
    /// <param name="size">The size of its units.</param>
    /// <param name="allowsBrowsers">The operator's setting.</param>
    /// <param name="store">Where the module is.</param>
    /// <param name="ct">Stops the reading.</param>
    /// <exception cref="SpecException">No host can run the module.</exception>
    public static async Task<List<string>> DescribeAsync(
        GridSpec spec, JobSize size, bool allowsBrowsers, IObjectStore store, CancellationToken ct)
    {
        List<string> lines =
            [Browsers(await BrowserRules.ObstacleAsync(spec, store, ct) ?? BrowserRules.Obstacle(size), size, allowsBrowsers)];
        if (spec.Application is not ModuleApplication)
            return lines;
        var parameters = ModuleParameters.Read(spec.Source, []);
        var outline = ModuleOutline.Read(await store.ReadAllAsync(DatasetFolders.Container, parameters.Module, ct));
        if (outline.Obstacle(size.MemoryBytes) is { } obstacle)
            throw new SpecException("/parameters/module", obstacle);
        lines.Add($"native clients can run it if they have version {spec.Application.Version} of wasm, and offer "
            + $"{ByteSize.Format(size.MemoryBytes)} of memory and {ByteSize.Format(size.DiskBytes)} of disk");
        if (spec.Source.File is not null)
            lines.Add(parameters.Records.Describe());
        if (outline.HasStackAboveData)
            lines.Add(UnsafeStack);
        return lines;
    }

    private static string Browsers(string? obstacle, JobSize size, bool allowsBrowsers)
    {
        if (obstacle is not null)
            return $"browsers get none of its work: {obstacle}";
        return allowsBrowsers
            ? $"browsers can run it, on devices with {ByteSize.Format(2 * size.MemoryBytes)} of memory for each core that computes"
            : "browsers get none of its work until PipelineGridBrowsers is true";
    }
}
