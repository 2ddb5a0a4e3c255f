using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Azure.Functions.Worker.Core.FunctionMetadata;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Pipeline.Batch;
using Pipeline.Commands;
using Pipeline.Governance;
using Pipeline.Grid;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Migrations;
using Pipeline.Monitoring;
using Pipeline.Redis;
using Pipeline.Simulation;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Training;
using Pipeline.Uploads;

namespace Pipeline;

/// <summary>What every host of the app needs: its services and its middleware.</summary>
public static class PipelineApp
{
    /// <summary>The largest body that a request may have, in bytes: what the Functions host lets through.</summary>
    public const long MaxBodyBytes = 104_857_600;

    /// <summary>Registers every module.</summary>
    /// <param name="builder">The worker's builder, official or embedded.</param>
    /// <param name="configuration">Application settings.</param>
    public static void Configure(IFunctionsWorkerApplicationBuilder builder, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configuration);
        builder.Services.AddSingleton<StoreMigrator>();
        builder.UseWhen<MigrationMiddleware>(MigrationMiddleware.Concerns);
        builder.UseAccess(configuration);
        builder.UseWhen<TaskUserMiddleware>(TaskUserMiddleware.Concerns);
        builder.Services.AddSingleton<IFunctionMetadataTransformer, StreamEventBindings>();
        builder.Services.AddSingleton<IFunctionMetadataTransformer, HubRetryMetadata>();
        AddServices(builder.Services, configuration);
        builder.UseMonitoring(configuration);
    }

    /// <summary>Registers what the functions work with, and nothing of a host.</summary>
    internal static void AddServices(IServiceCollection services, IConfiguration configuration)
    {
        SpillLimit.Configure(configuration);
        HostMemory.Configure(configuration);
        services.TryAddSingleton(InstanceMemory.Shared);
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton(Topology.Distributed);
        // The worker has a web server of its own behind the host's, and that one would refuse uploads above 30 MB.
        services.Configure<KestrelServerOptions>(kestrel => kestrel.Limits.MaxRequestBodySize = MaxBodyBytes);
        services.AddPipelineStorage(configuration);
        services.AddJobs();
        services.AddUploads(configuration);
        services.AddBatch();
        services.AddStreams(configuration);
        Postgres.PostgresDatabases.Register(services, configuration);
        services.AddSingleton<IBuckets, S3.S3Buckets>();
        AddRedis(services, configuration);
        services.AddSimulation();
        services.AddTraining();
        services.AddGrid(configuration);
        services.AddCommands();
        services.AddGovernance(configuration);
        services.AddWorkflows();
        services.AddApiDocs(PipelineModules.Assemblies);
        services.AddUsers();
        services.AddSingleton<Timers.MinuteTasks>();
        services.AddSingleton<Timers.Maintenance>();
    }

    private static void AddRedis(IServiceCollection services, IConfiguration configuration)
    {
        if (string.IsNullOrEmpty(configuration[RedisTransport.Setting])) return;
        var isInAppRegion = AppRegion.Read(configuration).Name is { } region
            && region == Region.Normalise(configuration[RedisTransport.RegionSetting] ?? "");
        services.AddSingleton<IExchangeTransport>(
            app => RedisTransport.Create(configuration, isInAppRegion, app.GetRequiredService<TimeProvider>()));
    }
}
