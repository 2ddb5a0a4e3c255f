using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Pipeline.Monitoring;

/// <summary>OpenTelemetry's Prometheus exporter as the result of a function. It is created by the first scrape.</summary>
internal sealed class PrometheusEndpoint : IActionResult, IDisposable
{
    private readonly MeterProvider _provider;
    private readonly RequestDelegate _scrape;

    public PrometheusEndpoint(IServiceProvider services, IMeterFactory meters)
    {
        _provider = Sdk.CreateMeterProviderBuilder()
            .AddMeter(AppMetrics.ScrapedMeters)
            // Listeners see the meters of every app in the process.
            .AddView(instrument =>
                instrument.Meter.Scope is null || instrument.Meter.Scope == meters ? null : MetricStreamConfiguration.Drop)
            .AddPrometheusExporter(options => options.ScrapeResponseCacheDurationMilliseconds = 0)
            .Build();
        _scrape = new ApplicationBuilder(services)
            .UseOpenTelemetryPrometheusScrapingEndpoint(
                _provider, _ => true, path: null, configureBranchedPipeline: null, optionsName: null)
            .Build();
    }

    public Task ExecuteResultAsync(ActionContext context) => _scrape(context.HttpContext);

    public void Dispose() => _provider.Dispose();
}
