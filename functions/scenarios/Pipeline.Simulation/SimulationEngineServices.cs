using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Simulation.Planning;
using Pipeline.Simulation.Running;

namespace Pipeline.Simulation;

/// <summary>Registers the simulation engine.</summary>
internal static class SimulationEngineServices
{
    /// <summary>Adds the engine's services, without the built-in applications.</summary>
    public static IServiceCollection AddSimulationEngine(this IServiceCollection services) => services
        .AddSingleton<IJobKind, SimulationJobKind>()
        .AddSingleton<WarmStates<RankGroup>>()
        .AddSingleton<CheckpointStore>()
        .AddSingleton<LegRunner>()
        .AddSingleton<Publisher>()
        .AddSingleton<LeadHost>()
        .AddSingleton<FigureReader>()
        .AddSingleton<RunPlanner>()
        .AddSingleton(provider => new Lazy<JobDatasets>(() => ActivatorUtilities.CreateInstance<JobDatasets>(provider)))
        .AddSingleton(provider => new SimulationEngine(
            provider.GetRequiredService<RunPlanner>(),
            provider.GetRequiredService<LegRunner>(),
            provider.GetRequiredService<Publisher>(),
            provider.GetRequiredService<FigureReader>(),
            provider.GetRequiredService<LeadHost>(),
            provider.GetService<InstanceCapacity>()));
}
