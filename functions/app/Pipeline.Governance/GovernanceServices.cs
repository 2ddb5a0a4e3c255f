using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Registers the rules about data.</summary>
internal static class GovernanceServices
{
    /// <summary>Puts the rules between the store and everybody who uses it; the store must be registered already.</summary>
    /// <exception cref="InvalidOperationException">The app's region is no region, or there is no store.</exception>
    public static IServiceCollection AddGovernance(this IServiceCollection services, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configuration);
        var registered = services.Last(service => service.ServiceType == typeof(IObjectStore));
        services.RemoveAll<IObjectStore>();
        return services
            .AddSingleton(AppRegion.Read(configuration))
            .AddSingleton(provider => new Ungoverned((IObjectStore)(registered.ImplementationInstance ?? registered.ImplementationFactory!(provider))))
            .AddSingleton(provider => new PolicyStore(provider.GetRequiredService<Ungoverned>().Store, provider.GetRequiredService<AppRegion>(), provider.GetRequiredService<TimeProvider>()))
            .AddSingleton(provider => new AuditLog(
                provider.GetRequiredService<Ungoverned>().Store, provider.GetRequiredService<AppRegion>(),
                provider.GetRequiredService<TimeProvider>())
            {
                SealsOnDispose = provider.GetService<Topology>() is { IsSingleProcess: true },
            })
            .Replace(ServiceDescriptor.Singleton<IRequestAudit>(provider => new RequestAudit(
                provider.GetRequiredService<AuditLog>(), provider.GetRequiredService<TimeProvider>(),
                provider.GetService<Topology>() is { IsSingleProcess: true }
                    ? null
                    : new RecentRecords(provider.GetRequiredService<Ungoverned>().Store, provider.GetRequiredService<TimeProvider>()),
                provider.GetRequiredService<PostSums>())))
            .AddSingleton<PostSums>()
            .AddSingleton<ResidencyJudge>()
            .AddSingleton(provider => new ResidencyRules(
                provider.GetRequiredService<PolicyStore>(), provider.GetRequiredService<ResidencyJudge>(), provider.GetRequiredService<AuditLog>(),
                (id, token) => provider.GetRequiredService<JobService>().FindUseAsync(id, token),
                provider.GetRequiredService<TimeProvider>())
            {
                Access = provider.GetRequiredService<GrantedAccess>(),
            })
            .AddGrants(provider => provider.GetRequiredService<Ungoverned>().Store)
            .AddSingleton(provider => new Lineage(provider.GetRequiredService<Ungoverned>().Store, provider.GetServices<IDataUses>()))
            .AddSingleton(provider => new DatasetPolicies(
                provider.GetRequiredService<PolicyStore>(),
                new DerivedPolicies(provider.GetRequiredService<PolicyStore>(), provider.GetRequiredService<Lineage>()),
                provider.GetRequiredService<ResidencyRules>(), provider.GetRequiredService<AppRegion>()))
            .AddSubjects(configuration, provider => provider.GetRequiredService<Ungoverned>().Store)
            .Replace(ServiceDescriptor.Singleton<PoolRules, GovernedPools>())
            .AddQueryHistory()
            .AddReleases(configuration)
            .AddSingleton<IObjectStore>(provider => new GovernedStore(provider.GetRequiredService<Ungoverned>().Store, provider.GetRequiredService<ResidencyRules>()))
            .Replace(ServiceDescriptor.Singleton<IDataPolicy>(provider => provider.GetRequiredService<ResidencyRules>()));
    }

    private static IServiceCollection AddGrants(
        this IServiceCollection services, Func<IServiceProvider, IObjectStore> ungoverned) => services
        .AddSingleton(provider => new GrantStore(ungoverned(provider), provider.GetRequiredService<TimeProvider>()))
        .AddSingleton(provider => new LineageDocuments(
            ungoverned(provider), new(provider.GetServices<IDataUses>), provider.GetRequiredService<TimeProvider>()))
        .AddSingleton(provider => new Principals(provider.GetRequiredService<UserStore>()))
        .AddSingleton(provider => new GrantedAccess(
            provider.GetRequiredService<GrantStore>(), provider.GetRequiredService<LineageDocuments>(),
            new(provider.GetRequiredService<Principals>), new(provider.GetRequiredService<DatasetCatalog>),
            new(provider.GetRequiredService<Lineage>)));

    private static IServiceCollection AddSubjects(
        this IServiceCollection services, IConfiguration configuration, Func<IServiceProvider, IObjectStore> ungoverned) => services
        .AddSingleton(provider => new SubjectVault(ungoverned(provider)))
        .AddSingleton(provider => new SubjectRequests(provider.GetRequiredService<SubjectVault>()))
        .AddSingleton(provider => new SubjectReports(
            provider.GetRequiredService<IObjectStore>(), provider.GetRequiredService<SubjectVault>(), provider.GetRequiredService<Lineage>(), provider.GetRequiredService<ResidencyJudge>(),
            provider.GetRequiredService<AuditLog>(), provider.GetRequiredService<AppRegion>(), provider.GetRequiredService<TimeProvider>())
        {
            Steps = [.. provider.GetServices<IErasureStep>()],
            Versions = new VersionEraser(ungoverned(provider), configuration, provider.GetRequiredService<TimeProvider>()),
        })
        .AddSingleton<IJobKind, SubjectJobKind>()
        .AddSingleton<IJobRemains, SubjectRemains>()
        .AddSingleton<IDataUses, ExportUses>()
        .AddSingleton<ISubjectKeeper, SubjectExports>();

    /// <summary>The store without the rules, which keeps the rules themselves.</summary>
    private sealed record Ungoverned(IObjectStore Store);
}
