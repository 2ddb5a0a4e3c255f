using Microsoft.Azure.Functions.Worker;
using Microsoft.Azure.Functions.Worker.Middleware;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Monitoring;

/// <summary>Registers monitoring.</summary>
internal static class MonitoringServices
{
    /// <summary>The container of stream histories, cursors and the health probe.</summary>
    public const string Container = "monitoring";

    /// <summary>Adds the services, and the middleware that observes tasks.</summary>
    /// <exception cref="InvalidOperationException">A setting is invalid.</exception>
    public static void UseMonitoring(this IFunctionsWorkerApplicationBuilder builder, IConfiguration configuration)
    {
        var otlp = OtlpSettings.Read(configuration);
        builder.Services
            .AddMetrics()
            .AddSingleton(otlp)
            .AddSingleton(NotificationSettings.Read(configuration))
            .AddSingleton<HealthProbe>()
            .AddSingleton<JobQueries>()
            .AddSingleton<StreamStates>()
            .AddSingleton<AppMetrics>()
            .AddSingleton<TaskMetrics>()
            .AddSingleton<PrometheusEndpoint>()
            .AddSingleton<StreamHistoryStore>()
            .AddSingleton<NotificationOutbox>()
            .AddSingleton<IDriftNotifier, NotificationOutbox>()
            .AddSingleton<IUnloadedFileNotifier, NotificationOutbox>()
            .AddSingleton<Notifier>()
            .AddSingleton<Sampler>()
            .AddHostedService<StandbyNotifier>()
            .AddSingleton<JobTraces>()
            .AddSingleton<JobLogStore>()
            .AddSingleton<JobLogWriter>()
            .AddHostedService(provider => provider.GetRequiredService<JobLogWriter>())
            .AddSingleton<ILoggerProvider, TaskLoggerProvider>()
            .AddSingleton<IJobObserver, JobObserver>();
        if (otlp.IsEnabled)
            OtlpExport.Add(builder.Services, otlp);
        if (otlp.Traces)
            builder.UseMiddleware<RequestTraceMiddleware>();
        builder.UseWhen<TaskMiddleware>(TaskUserMiddleware.Concerns);
    }

    private sealed class TaskMiddleware(IJobObserver observer) : IFunctionsWorkerMiddleware
    {
        public async Task Invoke(FunctionContext context, FunctionExecutionDelegate next)
        {
            JobTask.SetObserver(observer);
            await next(context);
        }
    }
}
