using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Registers the query history.</summary>
internal static class QueryHistoryServices
{
    public static IServiceCollection AddQueryHistory(this IServiceCollection services) => services
        .AddSingleton<ErasureFence>()
        .AddSingleton<QueryBuffer>()
        .AddSingleton<QueryHistory>()
        .AddSingleton<IQueryHistory>(provider => provider.GetRequiredService<QueryHistory>())
        .AddSingleton<ISubjectKeeper, QuerySubjects>();
}
