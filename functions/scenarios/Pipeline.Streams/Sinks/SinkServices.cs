using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Registers where streams' results go.</summary>
internal static class SinkServices
{
    /// <summary>Adds the kinds of sinks.</summary>
    public static IServiceCollection AddStreamSinks(this IServiceCollection services, IConfiguration configuration) => services
        .AddSingleton<IDatasetWriters, StreamDatasets>()
        .AddSingleton(provider => new DatasetSinkServices(
            provider.GetRequiredService<IObjectStore>(), provider.GetRequiredService<TableCommitter>(), provider.GetRequiredService<FooterReader>(), provider.GetRequiredService<ParquetFetcher>(),
            provider.GetRequiredService<TimeProvider>(), DatasetSinkServices.IntervalOf(configuration))
        {
            Working = provider.GetRequiredService<WorkingPartitions>(),
        })
        .AddSingleton<WorkingPartitions>()
        .AddSingleton(WebhookAddresses.Read(configuration))
        .AddSingleton(provider => new WebhookClient(provider.GetRequiredService<TimeProvider>(), provider.GetRequiredService<WebhookAddresses>()))
        .AddSingleton<AlertStore>()
        .AddSingleton(new SinkStateContainer(AlertStore.Container))
        .AddSingleton<SinkStates>()
        .AddSingleton<HubSenders>()
        .AddSingleton<WebhookSinkKind>()
        .AddSingleton<DatasetSinkKind>()
        .AddSingleton<HubSinkKind>()
        .AddSingleton<IStreamSinkKind>(provider => provider.GetRequiredService<DatasetSinkKind>())
        .AddSingleton<IStreamSinkKind>(provider => provider.GetRequiredService<WebhookSinkKind>())
        .AddSingleton<IStreamSinkKind>(provider => provider.GetRequiredService<HubSinkKind>())
        .AddSingleton<IStreamSinkKind, AlertSinkKind>();
}
