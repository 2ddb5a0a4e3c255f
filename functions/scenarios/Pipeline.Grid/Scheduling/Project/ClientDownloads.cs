using Microsoft.Extensions.Configuration;

namespace Pipeline.Grid.Joining;

/// <summary>A link to the native client.</summary>
/// <param name="Label">The link's text.</param>
/// <param name="Url">Where the operator hosts the file.</param>
/// <param name="FitsVisitor">Whether it is for the visitor's operating system.</param>
internal sealed record ClientDownload(string Label, Uri Url, bool FitsVisitor);

/// <summary>The builds of the native client that the operator offers.</summary>
internal sealed class ClientDownloads(IConfiguration configuration)
{
    private const string PlatformsSetting = "PipelineGridDownloadPlatforms";
    private const string PlatformPlaceholder = "{platform}";
    private const string ExtensionPlaceholder = "{extension}";

    // A user agent does not tell the processor: every Mac claims Intel. So a visitor is offered each build for the system.
    private static readonly Platform[] s_platforms =
    [
        new("win-x64", VisitorSystem.Windows, "Windows (x64)"),
        new("win-arm64", VisitorSystem.Windows, "Windows (Arm)"),
        new("osx-arm64", VisitorSystem.MacOS, "macOS (Apple silicon)"),
        new("osx-x64", VisitorSystem.MacOS, "macOS (Intel)"),
        new("linux-x64", VisitorSystem.Linux, "Linux (x64)"),
        new("linux-arm64", VisitorSystem.Linux, "Linux (Arm)"),
    ];

    private readonly string _template = configuration["PipelineGridDownloadUrl"] ?? "";
    private readonly Platform[] _offered = ReadPlatforms(configuration);

    /// <exception cref="InvalidOperationException">The settings name an unknown platform.</exception>
    public static void Check(IConfiguration configuration) => ReadPlatforms(configuration);

    /// <summary>All links; none unless the setting is an HTTP address.</summary>
    public IEnumerable<ClientDownload> For(VisitorSystem visitor)
    {
        if (!_template.Contains(PlatformPlaceholder, StringComparison.Ordinal))
            return Link("pipeline-volunteer", _template, fitsVisitor: true);
        return _offered.SelectMany(platform => Link($"for {platform.Label}", AddressOf(platform), platform.System == visitor));
    }

    private string AddressOf(Platform platform) => _template
        .Replace(PlatformPlaceholder, platform.Id, StringComparison.Ordinal)
        .Replace(ExtensionPlaceholder, platform.System == VisitorSystem.Windows ? ".exe" : "", StringComparison.Ordinal);

    private static ClientDownload[] Link(string label, string address, bool fitsVisitor) =>
        Uri.TryCreate(address, UriKind.Absolute, out var url) && url.Scheme is "https" or "http"
            ? [new ClientDownload($"Download {label}", url, fitsVisitor)]
            : [];

    private static Platform[] ReadPlatforms(IConfiguration configuration) => configuration[PlatformsSetting] is { Length: > 0 } list
        ? [.. list.Split(',', StringSplitOptions.TrimEntries).Select(FindPlatform)]
        : s_platforms;

    private static Platform FindPlatform(string id) => Array.Find(s_platforms, platform => platform.Id == id)
        ?? throw new InvalidOperationException(
            $"The setting {PlatformsSetting} has '{id}'. Choose from: {string.Join(", ", s_platforms.Select(platform => platform.Id))}.");

    private sealed record Platform(string Id, VisitorSystem System, string Label);
}
