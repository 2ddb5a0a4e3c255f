using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Simulation.Running;
using Pipeline.Storage;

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
        .AddSingleton(provider => new SimulationEngine(
            provider.GetRequiredService<JobSpecs>(),
            provider.GetServices<ProgramDefinition>(),
            provider.GetRequiredService<IObjectStore>(),
            provider.GetRequiredService<CheckpointStore>(),
            provider.GetRequiredService<LegRunner>(),
            provider.GetRequiredService<Publisher>(),
            provider.GetRequiredService<FigureReader>(),
            provider.GetRequiredService<LeadHost>(),
            provider.GetService<Topology>()));
}
