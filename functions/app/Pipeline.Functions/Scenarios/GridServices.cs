using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Grid.Applications;

namespace Pipeline.Grid;

/// <summary>Registers the grid scenario.</summary>
internal static class GridServices
{
    /// <summary>Adds the engine and the built-in applications.</summary>
    /// <param name="services">The services.</param>
    /// <param name="configuration">The app's settings; see <see cref="GridSettings"/>.</param>
    public static IServiceCollection AddGrid(this IServiceCollection services, IConfiguration configuration) =>
        services.AddGridEngine(configuration).AddGridApplications();
}
