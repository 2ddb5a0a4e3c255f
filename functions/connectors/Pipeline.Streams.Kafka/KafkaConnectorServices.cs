using Microsoft.Extensions.DependencyInjection;
using Pipeline.Streams.Kafka;

namespace Pipeline.Streams;

/// <summary>Registers the Kafka connector.</summary>
internal static class KafkaConnectorServices
{
    /// <summary>Adds Kafka sources and sinks, and schema registries. librdkafka is loaded when a topic is first used.</summary>
    public static IServiceCollection AddKafka(this IServiceCollection services) => services
        .AddSingleton<KafkaClusters>()
        .AddSingleton<IKafkaLog, KafkaLog>()
        .AddSingleton<IStreamSinkKind, KafkaSinkKind>()
        .AddSingleton<SchemaRegistries>()
        .AddSingleton<ISchemaRegistries>(provider => provider.GetRequiredService<SchemaRegistries>());
}
