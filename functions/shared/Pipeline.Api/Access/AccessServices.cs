using Microsoft.Azure.Functions.Worker;
using Microsoft.Azure.Functions.Worker.Core.FunctionMetadata;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Pipeline.Api;

/// <summary>Puts the middleware in front of the app's HTTP functions.</summary>
internal static class AccessServices
{
    /// <summary>Adds the middleware, and keeps secrets out of the logs; whoever has volunteers registers an <see cref="IVolunteerTokens"/>.</summary>
    /// <param name="builder">The worker's builder.</param>
    /// <param name="configuration">The settings; those about roles are checked here.</param>
    /// <exception cref="InvalidOperationException">A setting is not what it should be.</exception>
    public static IFunctionsWorkerApplicationBuilder UseAccess(this IFunctionsWorkerApplicationBuilder builder, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(builder);
        AccessSettings.Read(configuration);
        builder.Services.TryAddSingleton<IVolunteerTokens, NoVolunteers>();
        builder.Services.TryAddSingleton<IRequestAudit, NoAudit>();
        builder.Services.AddKnownKeys();
        builder.Services.AddSingleton<Callers>();
        builder.Services.AddSingleton<IFunctionMetadataTransformer, OwnSignIn>();
        builder.Services.ScrubLogs();
        // Activities run by the thousand in a second; only requests go through it.
        builder.UseWhen<AccessMiddleware>(AccessRule.Concerns).UseWhen<ProblemMiddleware>(AccessRule.Concerns)
            .UseWhen<AuditMiddleware>(AccessRule.Concerns).UseWhen<GrantMiddleware>(AccessRule.Concerns);
        _ = UploadGate.LimitOf(configuration); // An invalid setting fails the start, not the first upload.
        return builder.UseWhen<UploadGate>(UploadGate.Concerns);
    }

    /// <summary>Adds what tells whose a key is. Where there is a store, people have keys of their own.</summary>
    internal static IServiceCollection AddKnownKeys(this IServiceCollection services) => services
        .AddSingleton(provider => AccessSettings.Read(provider.GetRequiredService<IConfiguration>()))
        .AddSingleton(provider => new KnownKeys(provider.GetRequiredService<AccessSettings>(), provider.GetService<UserStore>()));

    /// <summary>Adds people with keys of their own; the store must be registered too.</summary>
    internal static IServiceCollection AddUsers(this IServiceCollection services) => services
        .AddSingleton<UserStore>()
        .AddSingleton(provider => new UserKeys(provider.GetRequiredService<AccessSettings>(), provider.GetRequiredService<UserStore>(), provider.GetRequiredService<TimeProvider>()));
}
