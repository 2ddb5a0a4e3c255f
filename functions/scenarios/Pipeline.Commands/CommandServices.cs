using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>Registers command jobs.</summary>
internal static class CommandServices
{
    public static IServiceCollection AddCommands(this IServiceCollection services) => services
        .AddSingleton<IJobKind, CommandJobKind>()
        .AddSingleton(AppPlatform.Current)
        .AddSingleton<ProgramPolicy>()
        .AddSingleton<ProgramAdmission>()
        .AddSingleton<InPlaceAccess>()
        .AddSingleton<SnapshotStore>()
        .AddSingleton<SnapshotRetention>()
        .AddSingleton<IJobRemains, CommandRemains>()
        .AddSingleton<CommandPlanner>()
        .AddSingleton<CommandPreparer>()
        .AddSingleton<InputStager>()
        .AddSingleton<WorkspacePool>()
        .AddSingleton<ArrayRunner>()
        .AddSingleton<GangPlacer>()
        .AddSingleton<GangHost>()
        .AddSingleton<RunnerGangs>()
        .AddSingleton<IRunnerTaskKind, RangeTaskKind>()
        .AddSingleton<IRunnerTaskKind, GangTaskKind>()
        .AddSingleton<DatasetOutput>()
        .AddSingleton<CommandCommitter>();
}
