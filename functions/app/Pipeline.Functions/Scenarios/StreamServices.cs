using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Applications.PricePatterns;

namespace Pipeline.Streams;

/// <summary>Registers the streaming scenario.</summary>
internal static class StreamServices
{
    /// <summary>Adds the engine and the built-in sinks and process functions.</summary>
    public static IServiceCollection AddStreams(this IServiceCollection services, IConfiguration configuration) =>
        services.AddStreamEngine(configuration).AddKafka().AddOrderBookSink().AddProcessFunction(VShape.Name, new VShape());
}
