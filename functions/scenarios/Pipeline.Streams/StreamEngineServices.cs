using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Registers the stream engine.</summary>
internal static class StreamEngineServices
{
    /// <summary>Adds the engine's services, without the built-in applications.</summary>
    public static IServiceCollection AddStreamEngine(this IServiceCollection services, IConfiguration configuration)
    {
        services.TryAddSingleton<IRowScorers, NoRowScorers>();
        var hasPump = HubPump.IsEnabled(configuration);
        return services
            .AddEventHubSender(configuration)
            .AddStreamSinks(configuration)
            .AddSingleton<HubSlots>()
            .AddSingleton<Quarantine>()
            .AddSingleton<EventHubLog>()
            .AddSingleton<ILogFollower>(provider => provider.GetRequiredService<EventHubLog>())
            .AddSingleton<IPartitionLog>(provider => new SourceLogs(
                provider.GetRequiredService<EventHubLog>(), provider.GetRequiredService<HubSlots>(), provider.GetService<IKafkaLog>(),
                provider.GetService<IHubNamespace>())
            {
                Views = new ViewLogs(provider.GetRequiredService<ViewTables>()),
            })
            .AddSingleton<Changelog>()
            .AddSingleton<ChangelogStore>()
            .AddSingleton<ChangeSignals>()
            .AddSingleton<ViewFollowers>()
            .AddSingleton<ViewHeads>()
            .AddSingleton<ViewRouter>()
            .AddSingleton<ViewTables>()
            .AddSingleton<StepPlanner>()
            .AddSingleton<ViewSubscriptions>()
            .AddSingleton<SubscriberPace>()
            .AddSingleton<ViewInputPlanner>()
            .AddSingleton<LookupChanges>()
            .AddSingleton<SourceSetup>()
            .AddSingleton(provider => new HubService(
                provider.GetRequiredService<HubSlots>(), provider.GetRequiredService<IPartitionLog>(),
                provider.GetRequiredService<DefinitionStore>(),
                provider.GetRequiredService<IEventHubSender>(), provider.GetService<IHubNamespace>())
            {
                Posts = provider.GetRequiredService<HubPosts>(),
            })
            .AddSingleton<HubPosts>()
            .AddSingleton<HubSources>()
            .AddSingleton<PostReceipts>()
            .AddSingleton<PostSender>()
            .AddSingleton<IShuffleChannel, ShuffleChannel>()
            .AddSingleton<DefinitionStore>()
            .AddSingleton<IModelUsers, ScoringStreams>()
            .AddSingleton<IDataUses, StreamUses>()
            .AddSingleton<StateSubjects>()
            .AddSingleton<ISubjectKeeper, StreamSubjects>()
            .AddSingleton<StateStore>()
            .AddSingleton<StateCompactor>()
            .AddSingleton<BacklogSlots>()
            .AddSingleton(_ => MemoryBudget.Read(configuration))
            .AddSingleton<SenderTasks>()
            .AddSingleton(BatchInterval.Read(configuration))
            .AddSingleton<ReferenceTables>()
            .AddSingleton<StreamCompiler>()
            .AddSingleton<ISpecKinds, StreamSpecKind>()
            .AddSingleton<StreamCatalog>()
            .AddSingleton<WorkerServices>()
            .AddSingleton<GenerationEnd>()
            .AddSingleton<StreamChanges>()
            .AddSingleton<StreamGenerations>()
            .AddSingleton<InputHandover>()
            .AddSingleton<LateCorrections>()
            .AddSingleton<MissingEvents>()
            .AddSingleton<DeadLetterService>()
            .AddSingleton<LogMove>()
            .AddSingleton<StaleRowGuard>()
            .AddSingleton<PartitionLeases>()
            .AddSingleton(new StreamOptions { ScalesToZero = FlexPlan.IsInUse(configuration), InRounds = hasPump })
            .AddSingleton<InvocationGate>()
            .AddSingleton<IPartitionOwnership>(provider => provider.GetService<Topology>() is { IsSingleProcess: false }
                ? provider.GetRequiredService<PartitionLeases>()
                : new SoleOwnership())
            .AddSingleton(provider => new StreamRuntime(
                provider.GetRequiredService<StreamCatalog>(), provider.GetRequiredService<WorkerServices>(),
                provider.GetRequiredService<IPartitionOwnership>(), provider.GetRequiredService<StreamGenerations>(),
                provider.GetRequiredService<LateCorrections>(),
                runtime => hasPump ? ActivatorUtilities.CreateInstance<HubPump>(provider, runtime) : null))
            .AddSingleton<PartStore>()
            .AddSingleton<SourcePlanner>()
            .AddSingleton<StreamStatements>()
            .AddSingleton(provider => new Lazy<IStreamStatements>(provider.GetRequiredService<StreamStatements>))
            .AddSingleton<HubProbe>()
            .AddSingleton<StreamStatusReader>()
            .AddSingleton(provider => new StreamService(
                provider.GetRequiredService<DefinitionStore>(), provider.GetRequiredService<StreamCompiler>(), provider.GetRequiredService<StreamCatalog>(),
                provider.GetRequiredService<StateStore>(), provider.GetRequiredService<SinkStates>(), provider.GetRequiredService<IPartitionLog>(),
                provider.GetRequiredService<StreamGenerations>(), provider.GetRequiredService<GenerationEnd>(),
                provider.GetRequiredService<StreamChanges>(), provider.GetRequiredService<StreamRuntime>(),
                provider.GetRequiredService<Quarantine>(), provider.GetRequiredService<TimeProvider>(),
                provider.GetRequiredService<SourceSetup>(), provider.GetRequiredService<LogMove>(),
                provider.GetRequiredService<StreamStatusReader>(), provider.GetRequiredService<StaleRowGuard>(),
                provider.GetRequiredService<DeadLetterService>()))
            .AddSingleton(provider => new LiveQueries(
                provider.GetRequiredService<HubSlots>(), provider.GetRequiredService<DefinitionStore>(), provider.GetRequiredService<IPartitionLog>(),
                provider.GetRequiredService<PseudonymKeys>(), provider.GetRequiredService<TimeProvider>())
            {
                Registries = provider.GetService<ISchemaRegistries>(),
                Local = provider.GetService<IHubNamespace>(),
                Parts = provider.GetRequiredService<PartStore>(),
            })
            .AddSingleton(provider => new StreamWindows(
                provider.GetRequiredService<DefinitionStore>(), provider.GetRequiredService<StreamCatalog>(), provider.GetRequiredService<StateStore>()));
    }
}
