using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace Pipeline.Api;

/// <summary>Registers what tells about the API.</summary>
internal static class ApiDocsServices
{
    public static IServiceCollection AddApiDocs(this IServiceCollection services, IReadOnlyList<Assembly> modules) => services
        .AddSingleton<SpecSchemas>()
        .AddSingleton(provider => new ApiDescription(provider.GetRequiredService<SpecSchemas>(), modules));
}
