using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Registers the batch room.</summary>
public static class BatchServices
{
    /// <summary>Adds the services of this room.</summary>
    public static IServiceCollection AddBatch(this IServiceCollection services) => services
        .AddSingleton<IJobKind, BatchJobKind>()
        .AddSingleton<IJobKind, ScoringJobKind>()
        .AddSingleton<IJobRemains, BatchRemains>()
        .AddSingleton(provider => AzurePrices.Read(provider.GetService<IConfiguration>()))
        .AddSingleton<ISpecExpander, BatchExpander>()
        .AddSingleton<IStepBinder, StepBinder>()
        .AddSingleton<PlanningQueries>()
        .AddSingleton<CatalogReader>()
        .AddSingleton(provider => new BatchPlanner(
            provider.GetRequiredService<DatasetCatalog>(), provider.GetRequiredService<QueryPlanner>(),
            provider.GetRequiredService<BatchScoring>(), provider.GetRequiredService<BatchPublisher>())
        {
            Disk = TaskDisk.Of(provider.GetService<IConfiguration>()),
            Memory = MemoryOf(provider),
            Functions = provider.GetRequiredService<FunctionRunner>(),
            Topology = provider.GetService<Topology>() ?? Topology.Distributed,
            Reader = provider.GetRequiredService<PlanningQueries>(),
            Catalog = new Lazy<CatalogReader>(provider.GetRequiredService<CatalogReader>),
            Slots = provider.GetService<TaskPlacement>() is { } placement
                ? new ClusterSlots(placement, provider.GetRequiredService<TimeProvider>()) : null,
        })
        .AddSingleton(provider => new ChunkCache(TableCacheSize.Of(provider.GetService<IConfiguration>())))
        .AddSingleton<BatchInputs>()
        .AddSingleton(provider =>
        {
            var publisher = ActivatorUtilities.CreateInstance<BatchPublisher>(provider);
            publisher.CompactionOptions = provider.GetService<CompactionOptions>() ?? publisher.CompactionOptions;
            publisher.Streams = provider.GetService<Lazy<IStreamStatements>>();
            publisher.Schedules = new Lazy<TableScheduleWriter>(provider.GetRequiredService<TableScheduleWriter>);
            return publisher;
        })
        .AddSingleton<OutputFiles>()
        .AddSingleton<PartitionedOutput>()
        .AddSingleton<SortedResult>()
        .AddSingleton<ShuffleStore>()
        .AddSingleton<PartitionLayouts>()
        .AddSingleton(provider =>
            new BatchScoring(provider.GetRequiredService<IRowScorers>()) { Notifier = provider.GetService<IDriftNotifier>() })
        .AddSingleton(QueryPlanner.Create)
        .AddSingleton<DividedTask>()
        .AddSingleton<IInlineRunner>(provider => new InlineStatements(
            ActivatorUtilities.CreateInstance<BatchActivities>(provider), provider.GetRequiredService<TimeProvider>()))
        .AddSingleton<FunctionRunner>()
        .AddSingleton(provider =>
        {
            var runner = ActivatorUtilities.CreateInstance<BatchTaskRunner>(provider);
            runner.Writer.Functions = provider.GetRequiredService<FunctionRunner>();
            runner.Sessions.Memory = MemoryOf(provider);
            return runner;
        })
        .AddSingleton(provider => MemoryOf(provider).Track(new QueryCache(
            QueryCache.SizeOf(provider.GetService<IConfiguration>()), provider.GetRequiredService<TimeProvider>())))
        .AddSingleton(provider => new DirectQueries(
            provider.GetRequiredService<BatchPlanner>(), provider.GetRequiredService<BatchInputs>(),
            provider.GetRequiredService<TimeProvider>())
        {
            Memory = new(QueryMemory.DefaultLimit, provider.GetRequiredService<TimeProvider>()) { Instance = MemoryOf(provider) },
            Cache = provider.GetRequiredService<QueryCache>(),
            Results = provider.GetService<JobResultReader>(),
        });

    /// <summary>Adds a function that a batch job applies to each group or batch of its query's rows.</summary>
    /// <param name="services">The app's services.</param>
    /// <param name="name">Its name in a spec's <c>apply</c>.</param>
    /// <param name="function">
    /// A lambda or method whose first parameter is an <see cref="IReadOnlyList{T}"/> or <see cref="IEnumerable{T}"/> of records, which is
    /// valid until its results have been read. Other parameters get services, or the task's <see cref="CancellationToken"/>. It returns a
    /// sequence of records, a task of one, or an <see cref="IAsyncEnumerable{T}"/>. Tasks call it in parallel, and may run twice.
    /// </param>
    /// <exception cref="ArgumentException">The name is taken, the function has another signature, or SQL has no such types.</exception>
    public static IServiceCollection AddBatchFunction(this IServiceCollection services, string name, Delegate function)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(function);
        if (services.Any(service => service.ImplementationInstance is BatchFunction other && SqlNames.Same(other.Name, name)))
            throw new ArgumentException($"The app already has a batch function '{name}'. Choose another name.", nameof(name));
        try
        {
            return services.AddSingleton(new BatchFunction(name, function));
        }
        catch (NotSupportedException e)
        {
            throw new ArgumentException($"The batch function '{name}' is not valid. {e.Message}", nameof(function), e);
        }
    }

    private static InstanceMemory MemoryOf(IServiceProvider provider) => provider.GetService<InstanceMemory>() ?? InstanceMemory.Shared;
}
