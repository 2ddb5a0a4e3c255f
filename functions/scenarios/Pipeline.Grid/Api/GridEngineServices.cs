using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Applications.Modules;
using Pipeline.Grid.Assimilation;
using Pipeline.Grid.Auditing;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Splitting;
using Pipeline.Grid.Validation;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Grid;

/// <summary>Registers the grid engine.</summary>
internal static class GridEngineServices
{
    /// <summary>Adds the engine's services, without the built-in applications.</summary>
    /// <param name="services">The services.</param>
    /// <param name="configuration">The app's settings; see <see cref="GridSettings"/>.</param>
    public static IServiceCollection AddGridEngine(this IServiceCollection services, IConfiguration configuration) => services
        .AddSingleton(_ => GridSettings.Read(configuration))
        .AddSingleton<GridWakeups>()
        .AddSingleton<GridShards>()
        .AddSingleton<IGridScheduler, GridScheduler>()
        .AddSingleton<IJobKind, GridJobKind>()
        .AddSingleton<Splitter>()
        .AddSingleton<UnitPages>()
        .AddSingleton<ResultFiles>()
        .AddSingleton<UnitValidator>()
        .AddSingleton<Assimilator>()
        .AddSingleton<OutputTable>()
        .AddSingleton<ColumnMatches>()
        .AddSingleton<Auditor>()
        .AddSingleton<TableFlags>()
        .AddSingleton<EndedJobs>()
        .AddSingleton<IRowReviewer>(provider => provider.GetRequiredService<EndedJobs>())
        .AddSingleton<GridStepper>()
        .AddSingleton<ValidatedResults>()
        .AddSingleton<IPartialResults>(provider => provider.GetRequiredService<ValidatedResults>())
        .AddSingleton<GridSweeper>()
        .AddSingleton<IJobRemains>(provider => provider.GetRequiredService<GridSweeper>())
        .AddSingleton(provider => new GridEngine(
            provider.GetRequiredService<JobSpecs>(),
            provider.GetServices<IGridApplication>(),
            provider.GetRequiredService<GridShards>(),
            provider.GetRequiredService<GridSettings>(),
            provider.GetRequiredService<GridStepper>(),
            provider.GetRequiredService<Splitter>(),
            provider.GetRequiredService<UnitPages>(),
            provider.GetRequiredService<UnitValidator>(),
            provider.GetRequiredService<Assimilator>(),
            provider.GetRequiredService<GridSweeper>(),
            provider.GetRequiredService<OutputTable>()))
        .AddSingleton<INamedFileFormat, ModuleFile>()
        .AddGridApi();
}
