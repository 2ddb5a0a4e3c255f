using Microsoft.Extensions.DependencyInjection;
using Pipeline.Simulation.Programs;

namespace Pipeline.Simulation;

/// <summary>Registers the simulation scenario.</summary>
internal static class SimulationServices
{
    /// <summary>Adds the engine and the built-in programs. Add your own program as a <see cref="ProgramDefinition"/>.</summary>
    public static IServiceCollection AddSimulation(this IServiceCollection services) =>
        services.AddSimulationEngine().AddSimulationPrograms();
}
