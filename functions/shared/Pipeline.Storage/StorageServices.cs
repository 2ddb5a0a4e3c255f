using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Pipeline.Storage;

/// <summary>Registers storage with dependency injection.</summary>
internal static class StorageServices
{
    /// <summary>
    /// Registers <see cref="IObjectStore"/> as the configuration says (see <see cref="ObjectStoreFactory"/>), and what works with
    /// datasets over it. Nothing is opened, and no network asked, before its first use.
    /// </summary>
    public static IServiceCollection AddPipelineStorage(this IServiceCollection services, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configuration);
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton(provider => new StorageConnections(configuration, provider.GetService<IBuckets>()));
        services.TryAddSingleton<IObjectStore>(provider => new DeferredCopyStore(new PatientStore(
            new ConnectedStore(
                ObjectStoreFactory.Create(configuration, provider.GetRequiredService<TimeProvider>()),
                provider.GetRequiredService<StorageConnections>()),
            provider.GetRequiredService<TimeProvider>())));
        services.TryAddSingleton<IDataPolicy, NoDataPolicy>();
        services.TryAddSingleton(provider =>
            new FooterReader(provider.GetRequiredService<IObjectStore>(), provider.GetRequiredService<TimeProvider>())
            {
                Chunks = provider.GetService<ChunkCache>() ?? new ChunkCache(ChunkCache.DefaultBytes),
            });
        services.TryAddSingleton(TableRetention.Read(configuration));
        services.TryAddSingleton(provider =>
        {
            var listing = ActivatorUtilities.CreateInstance<DatasetListing>(provider);
            var footers = provider.GetRequiredService<FooterReader>();
            listing.Log.Cache.OnPurge = dataset => footers.EvictBelow($"{dataset}/");
            return listing;
        });
        services.TryAddSingleton(provider => new PseudonymKeys(provider.GetRequiredService<IObjectStore>(), configuration, provider.GetRequiredService<TimeProvider>()));
        services.TryAddSingleton<DatasetPseudonyms>();
        services.TryAddSingleton<PseudonymRewriter>();
        services.TryAddSingleton(provider => new DatasetCatalog(
            provider.GetRequiredService<IObjectStore>(), provider.GetRequiredService<DatasetListing>(),
                provider.GetRequiredService<FooterReader>())
        {
            Databases = provider.GetService<IDatabases>(),
            Notifier = provider.GetService<IUnloadedFileNotifier>(),
            Time = provider.GetRequiredService<TimeProvider>(),
            Connections = provider.GetRequiredService<StorageConnections>(),
        });
        services.TryAddSingleton<TableCommitter>();
        services.TryAddSingleton(provider => new ParquetFetcher(
            provider.GetRequiredService<IObjectStore>(), provider.GetRequiredService<FooterReader>())
        {
            Databases = provider.GetService<IDatabases>(),
        });
        services.TryAddSingleton<DatasetWriter>();
        services.TryAddSingleton<DatasetCompactor>();
        services.TryAddSingleton<DatasetRetention>();
        services.TryAddSingleton<TableEraser>();
        services.TryAddSingleton<SubjectObjects>();
        services.TryAddSingleton<SubjectMentions>();
        services.AddSingleton<ISubjectKeeper, DatasetSubjects>();
        return services;
    }
}
