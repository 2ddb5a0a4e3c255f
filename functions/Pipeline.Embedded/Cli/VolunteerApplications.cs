using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Hosting;
using Pipeline.Embedded.Volunteer.Sandbox;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Applications.Modules;

namespace Pipeline.Embedded.Volunteer;

/// <summary>Finds the applications that a volunteer's program has: those of the app that it would serve.</summary>
internal static class VolunteerApplications
{
    /// <summary>The applications of an app, ready to compute.</summary>
    /// <param name="app">The app. What it adds as an <see cref="IGridApplication"/> is there, too.</param>
    /// <exception cref="CliException">Its settings are wrong.</exception>
    public static IReadOnlyList<IGridApplication> Of(EmbeddedHostOptions app)
    {
        var configuration = new ConfigurationManager();
        try
        {
            HostConfiguration.Fill(configuration, app);
        }
        catch (EmbeddedHostException e)
        {
            throw new CliException(CliFault.CannotStart(e.Message), e);
        }
        var services = new ServiceCollection().AddSingleton<IConfiguration>(configuration).AddSingleton<IModuleSandbox, WasmSandbox>();
        app.Configure(new FunctionsWorkerBuilder(services), configuration);
        using var provider = services.BuildServiceProvider();
        return [.. provider.GetServices<IGridApplication>()];
    }
}
