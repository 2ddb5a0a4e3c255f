using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Registers what releases totals to other regions, and asks for those of others.</summary>
internal static class ReleaseServices
{
    public static IServiceCollection AddReleases(this IServiceCollection services, IConfiguration configuration)
    {
        services.TryAddSingleton(DiscreteLaplace.Secure);
        // A setting that makes no sense is told at the start.
        var apps = RegionApps.Read(configuration);
        return services
            .AddSingleton(RegionCallers.Read(configuration))
            .AddSingleton(_ => apps)
            .AddSingleton<IJobKind, TotalsJobKind>()
            .AddSingleton<ReleaseStore>()
            .AddSingleton<PrivacyBudgets>()
            .AddSingleton(provider => new ReleaseApprovals(
                provider.GetRequiredService<ReleaseStore>(), provider.GetRequiredService<PrivacyBudgets>(), provider.GetRequiredService<ResidencyRules>(),
                provider.GetRequiredService<DatasetCatalog>(), provider.GetRequiredService<JobService>(), provider.GetRequiredService<TimeProvider>()))
            .AddSingleton(provider => new ReleaseTotals(
                provider.GetRequiredService<ReleaseStore>(), provider.GetRequiredService<PrivacyBudgets>(), provider.GetRequiredService<ReleaseApprovals>(), provider.GetRequiredService<ResidencyJudge>(), provider.GetRequiredService<AuditLog>(),
                provider.GetRequiredService<AppRegion>(), provider.GetRequiredService<RegionCallers>(), provider.GetRequiredService<DiscreteLaplace>(), provider.GetRequiredService<JobResultReader>(),
                provider.GetRequiredService<TimeProvider>()));
    }
}
