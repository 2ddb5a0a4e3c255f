using Microsoft.Extensions.DependencyInjection;
using Pipeline.Storage;

namespace Pipeline.Simulation.Programs;

/// <summary>Registers the built-in simulation programs.</summary>
internal static class SimulationPrograms
{
    /// <summary>Adds the programs, and the file format of the matrices that they read.</summary>
    public static IServiceCollection AddSimulationPrograms(this IServiceCollection services) => services
        .AddSingleton<ProgramDefinition, HeatDefinition>()
        .AddSingleton<ProgramDefinition, AdvectionDiffusionDefinition>()
        .AddSingleton<ProgramDefinition, ShallowWaterDefinition>()
        .AddSingleton<ProgramDefinition, MonteCarloDefinition>()
        .AddSingleton<ProgramDefinition, ConjugateGradientDefinition>()
        .AddSingleton<ProgramDefinition, NasEpDefinition>()
        .AddSingleton<ProgramDefinition, NasCgDefinition>()
        .AddSingleton<INamedFileFormat, MatrixMarketFile>();
}
