using Microsoft.Extensions.DependencyInjection;
using Pipeline.Grid.Applications.Alignment;
using Pipeline.Grid.Applications.Modules;
using Pipeline.Grid.Applications.Signal;

namespace Pipeline.Grid.Applications;

/// <summary>Registers the applications that server and volunteers have built in.</summary>
internal static class GridApplications
{
    /// <summary>Adds the applications. One of one's own is added as an <see cref="IGridApplication"/>, on the server and in the client.</summary>
    public static IServiceCollection AddGridApplications(this IServiceCollection services) => services
        .AddSingleton<IGridApplication, AlignmentApplication>()
        .AddSingleton<IGridApplication, SignalApplication>()
        .AddSingleton<IGridApplication>(provider => new ModuleApplication(provider.GetService<IModuleSandbox>()))
        .AddSingleton<IGridApplication>(provider =>
            new ModuleApplication(provider.GetService<IModuleSandbox>()) { Version = ModuleApplication.FilesVersion })
        .AddSingleton<IGridApplication>(provider =>
            new ModuleApplication(provider.GetService<IModuleSandbox>()) { Version = ModuleApplication.OutputsVersion })
        .AddSingleton<IGridApplication>(provider =>
            new ModuleApplication(provider.GetService<IModuleSandbox>()) { Version = ModuleApplication.ClockVersion })
        .AddSingleton<IGridApplication>(provider =>
            new ModuleApplication(provider.GetService<IModuleSandbox>()) { Version = ModuleApplication.PipesVersion });

    /// <summary>The same applications, for a program without services.</summary>
    internal static IGridApplication[] BuiltIn(IModuleSandbox sandbox) =>
    [
        new AlignmentApplication(),
        new SignalApplication(),
        new ModuleApplication(sandbox),
        new ModuleApplication(sandbox) { Version = ModuleApplication.FilesVersion },
        new ModuleApplication(sandbox) { Version = ModuleApplication.OutputsVersion },
        new ModuleApplication(sandbox) { Version = ModuleApplication.ClockVersion },
        new ModuleApplication(sandbox) { Version = ModuleApplication.PipesVersion },
    ];
}
