using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Logs;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Pipeline.Monitoring;

/// <summary>Exports traces, metrics and logs by OTLP. The exporter reads its endpoints, protocol and headers itself.</summary>
internal static class OtlpExport
{
    // Not inlined: the libraries load only where they are used.
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void Add(IServiceCollection services, OtlpSettings settings)
    {
        var telemetry = services.AddOpenTelemetry()
            // The user's OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES come last, and win.
            .ConfigureResource(resource => resource
                .AddService("pipeline", serviceInstanceId: JobLogWriter.Instance)
                .AddEnvironmentVariableDetector())
            .WithLogging(configureBuilder: null, options => options.IncludeFormattedMessage = true);
        telemetry.UseOtlpExporter();
        if (settings.Traces)
        {
            // Health checks, scrapes and the dashboard's polling would outnumber all other spans.
            telemetry.WithTracing(tracing => tracing
                .AddSource(JobTraces.SourceName)
                .AddAspNetCoreInstrumentation(options => options.Filter = http => !HttpMethods.IsGet(http.Request.Method)));
        }
        if (settings.Metrics)
            telemetry.WithMetrics(metrics => metrics.AddMeter(AppMetrics.ExportedMeters));
        // Rules for a provider win over all others.
        if (!settings.Logs)
            services.AddLogging(logging => logging.AddFilter<OpenTelemetryLoggerProvider>(null, LogLevel.None));
    }
}
