using Microsoft.Extensions.DependencyInjection;

namespace Pipeline.Streams;

/// <summary>Registers the sink that matches limit orders.</summary>
internal static class OrderBookServices
{
    /// <summary>Adds the sink kind <c>orders</c>.</summary>
    public static IServiceCollection AddOrderBookSink(this IServiceCollection services) => services
        .AddSingleton<BookStore>()
        .AddSingleton(new SinkStateContainer(BookStore.Container))
        .AddSingleton<IStreamSinkKind, OrderSinkKind>();
}
