using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Registers the app's side of runners. Each scenario adds its <see cref="IRunnerTaskKind"/>s.</summary>
internal static class RunnerServices
{
    public static IServiceCollection AddRunners(this IServiceCollection services) => services
        .AddSingleton<PoolStore>()
        .AddSingleton<IErasureStep>(provider => provider.GetRequiredService<PoolStore>())
        .AddSingleton<PoolRules>()
        .AddSingleton<PoolPlacement>()
        .AddSingleton<RunnerPresence>()
        .AddSingleton<PoolViewer>()
        .AddSingleton<WaitingGangs>()
        .AddSingleton<IJobRemains>(provider => provider.GetRequiredService<WaitingGangs>())
        .AddSingleton<OfferQueues>()
        .AddSingleton<OfferStore>()
        .AddSingleton<IJobRemains>(provider => provider.GetRequiredService<OfferStore>())
        .AddSingleton<OfferLog>()
        .AddSingleton<RunnerTaskKinds>()
        .AddSingleton(CreatePacing)
        .AddSingleton<RunnerDispatcher>()
        .AddSingleton<TaskLeases>()
        .AddSingleton<TaskObjects>()
        .AddSingleton<RunnerRequests>();

    private static RunnerPacing CreatePacing(IServiceProvider provider)
    {
        var store = provider.GetRequiredService<IObjectStore>();
        var isBilled = provider.GetService<IConfiguration>() is { } configuration && FlexPlan.IsInUse(configuration);
        var signer = store.AccountOf(RunnerFiles.Container) as ISignedReads;
        return new RunnerPacing(provider.GetRequiredService<OfferQueues>(), isBilled, signer, provider.GetRequiredService<TimeProvider>());
    }
}
