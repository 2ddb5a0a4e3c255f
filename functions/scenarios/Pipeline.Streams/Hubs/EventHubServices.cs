using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Pipeline.Streams;

/// <summary>Registers what sends events.</summary>
internal static class EventHubServices
{
    /// <summary>The setting with the connection of the app's event hubs.</summary>
    public const string ConnectionName = "EventHubsConnection";

    /// <summary>
    /// Registers <see cref="IEventHubSender"/> for the namespace that the setting <see cref="ConnectionName"/> names. It is read, and
    /// connected to, at the first use.
    /// </summary>
    public static IServiceCollection AddEventHubSender(this IServiceCollection services, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configuration);
        services.TryAddSingleton<IEventHubSender>(_ => new EventHubSender(() => EventHubConnectionSettings.Read(configuration, ConnectionName)));
        return services;
    }
}
