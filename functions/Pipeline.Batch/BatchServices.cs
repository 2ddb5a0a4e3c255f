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
            Reader = provider.GetRequiredService<PlanningQueries>(),
            Catalog = new Lazy<CatalogReader>(provider.GetRequiredService<CatalogReader>),
            Slots = provider.GetService<TaskPlacement>() is { } placement
                ? new ClusterSlots(placement, provider.GetRequiredService<TimeProvider>()) : null,
        })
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
        .AddSingleton<BatchTaskRunner>()
        .AddSingleton(provider => new QueryCache(
            QueryCache.SizeOf(provider.GetService<IConfiguration>()), provider.GetRequiredService<TimeProvider>()))
        .AddSingleton(provider => new DirectQueries(
            provider.GetRequiredService<BatchPlanner>(), provider.GetRequiredService<BatchInputs>(),
            provider.GetRequiredService<TimeProvider>())
        {
            Cache = provider.GetRequiredService<QueryCache>(),
            Results = provider.GetService<JobResultReader>(),
        });
}
