using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Commands;
using Pipeline.Embedded.Hosting;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commands;

/// <summary>An app that runs any program, as on Windows or macOS. On Linux, it takes itself for one on macOS.</summary>
public sealed class PortableApp : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();

    internal static AppPlatform Platform => OperatingSystem.IsWindows() ? AppPlatform.Windows : AppPlatform.MacOS;

    internal EmbeddedHost Host { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Host = await EmbeddedHost.StartAsync(new EmbeddedHostOptions
    {
        Root = _folder.Path,
        Settings = new Dictionary<string, string?> { [ProgramPolicy.RoleSetting] = "submitter" },
        Url = new Uri("http://127.0.0.1:0"),
        Logging = logging => logging.SetMinimumLevel(LogLevel.None),
        ShutdownTimeout = TimeSpan.FromSeconds(1),
        Configure = (builder, configuration) =>
        {
            PipelineApp.Configure(builder, configuration);
            builder.Services.AddSingleton(Platform);
        },
    });

    public async ValueTask DisposeAsync()
    {
        await Host.DisposeAsync();
        _folder.Dispose();
    }
}
