using System.Reflection;
using Pipeline.Batch;
using Pipeline.Commands;
using Pipeline.Governance;
using Pipeline.Grid;
using Pipeline.Jobs;
using Pipeline.Monitoring;
using Pipeline.Simulation;
using Pipeline.Streams;
using Pipeline.Training;
using Pipeline.Uploads;

namespace Pipeline;

/// <summary>The assemblies that declare the app's functions. The official worker finds them at build time; the local host and the OpenAPI
/// document use this list.</summary>
internal static class PipelineModules
{
    /// <summary>The assemblies, this one included.</summary>
    public static IReadOnlyList<Assembly> Assemblies { get; } =
    [
        typeof(PipelineApp).Assembly,
        typeof(ApiDocsFunctions).Assembly,
        typeof(JobsFunctions).Assembly,
        typeof(BatchServices).Assembly,
        typeof(StreamEngineServices).Assembly,
        typeof(TrainingServices).Assembly,
        typeof(SimulationEngineServices).Assembly,
        typeof(GridEngineServices).Assembly,
        typeof(CommandServices).Assembly,
        typeof(GovernanceServices).Assembly,
        typeof(UploadServices).Assembly,
        typeof(MonitoringServices).Assembly,
    ];

    /// <summary>Their public types, which include every class with functions.</summary>
    public static IEnumerable<Type> Types => Assemblies.SelectMany(assembly => assembly.GetExportedTypes());
}
