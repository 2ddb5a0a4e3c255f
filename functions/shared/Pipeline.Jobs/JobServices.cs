using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs.Exchange;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Registers what every job shares.</summary>
internal static class JobServices
{
    /// <summary>Adds the services of this room; each scenario adds its <see cref="IJobKind"/>.</summary>
    public static IServiceCollection AddJobs(this IServiceCollection services) => services
        .AddSingleton(provider => new JobService(
            provider.GetServices<IJobKind>(),
            provider.GetRequiredService<JobSpecs>(),
            provider.GetRequiredService<IObjectStore>(),
            provider.GetRequiredService<IDataPolicy>(),
            provider.GetRequiredService<TimeProvider>())
        {
            Topology = provider.GetService<Topology>() ?? Topology.Distributed,
            Datasets = provider.GetService<DatasetCatalog>(),
            Expander = provider.GetService<ISpecExpander>(),
            InlineRunner = new Lazy<IInlineRunner?>(provider.GetService<IInlineRunner>),
            Observer = provider.GetService<IJobObserver>(),
            Wait = new JobWait(
                provider.GetService<Topology>() ?? Topology.Distributed, provider.GetRequiredService<TimeProvider>(),
                provider.GetService<IEndSignals>()),
            Queue = provider.GetRequiredService<SlotLedger>() is { IsInUse: true } ledger ? ledger : provider.GetService<ITaskQueue>(),
            Owners = new Owners(provider.GetService<UserStore>(), provider.GetService<AccessSettings>(), CreateDirectory(provider)),
        })
        .AddSingleton<JobSpecs>()
        .AddSingleton<ISpecKinds, JobSpecKinds>()
        .AddSingleton<JobPlans>()
        .AddSingleton<TaskPlacement>()
        .AddRunners()
        .AddSingleton<PeerExchange>()
        .AddSingleton<SlotLedger>()
        .AddSingleton<IJobRemains>(provider => provider.GetRequiredService<SlotLedger>())
        .AddSingleton<JobReceipts>()
        .AddSingleton<IDataUses, JobUses>()
        .AddSingleton<IDataUses, ScheduleUses>()
        .AddSingleton<ISubjectKeeper, JobSubjects>()
        .AddSingleton<ScheduleStore>()
        .AddSingleton(provider =>
        {
            var schedules = ActivatorUtilities.CreateInstance<ScheduleService>(provider);
            schedules.Tables = provider.GetService<DatasetCatalog>() is { } datasets ? new TableSchedules(datasets) : null;
            return schedules;
        })
        .AddSingleton<TableScheduleWriter>()
        .AddSingleton<FreshnessMonitor>()
        .AddSingleton<JobResultReader>()
        .AddSingleton<JobFileRetention>()
        .AddTransient<InboxFunctions>();

    /// <summary>Adds the job kind whose steps are jobs of the other kinds.</summary>
    internal static IServiceCollection AddWorkflows(this IServiceCollection services) => services
        .AddSingleton<IJobKind>(provider => ActivatorUtilities.CreateInstance<WorkflowJobKind>(
            provider, new Lazy<JobService>(provider.GetRequiredService<JobService>)));

    private static EntraDirectory? CreateDirectory(IServiceProvider provider) =>
        provider.GetService<AccessSettings>()?.EntraClientId is { } id
            ? EntraDirectory.Create(id, provider.GetRequiredService<TimeProvider>())
            : null;
}
