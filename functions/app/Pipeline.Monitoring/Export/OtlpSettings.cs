using Microsoft.Extensions.Configuration;

namespace Pipeline.Monitoring;

/// <summary>Which signals the standard <c>OTEL_…</c> settings export by OTLP.</summary>
/// <param name="Traces">Whether traces are exported.</param>
/// <param name="Metrics">Whether metrics are exported.</param>
/// <param name="Logs">Whether logs are exported.</param>
internal sealed record OtlpSettings(bool Traces, bool Metrics, bool Logs)
{
    private const string Prefix = "OTEL_";

    public bool IsEnabled => Traces || Metrics || Logs;

    /// <summary>Whether any exporter takes spans: OTLP or Application Insights.</summary>
    public bool HasTraceExporter { get; private init; }

    /// <exception cref="InvalidOperationException">An endpoint is no URL.</exception>
    public static OtlpSettings Read(IConfiguration configuration)
    {
        var traces = Exports("TRACES");
        // On Azure, the Functions host exports the worker's logs with its own.
        var logs = Exports("LOGS") && string.IsNullOrEmpty(configuration["WEBSITE_SITE_NAME"]);
        return new OtlpSettings(traces, Exports("METRICS"), logs)
        {
            HasTraceExporter = traces || !string.IsNullOrEmpty(configuration["APPLICATIONINSIGHTS_CONNECTION_STRING"]),
        };

        bool Exports(string signal) => !Is("SDK_DISABLED", "true") && !Is($"{signal}_EXPORTER", "none")
            && (HasUrl($"EXPORTER_OTLP_{signal}_ENDPOINT") || HasUrl("EXPORTER_OTLP_ENDPOINT") || Is($"{signal}_EXPORTER", "otlp"));

        bool Is(string name, string value) => string.Equals(configuration[Prefix + name], value, StringComparison.OrdinalIgnoreCase);

        // The exporter would silently fall back to localhost.
        bool HasUrl(string name) => configuration[Prefix + name] is { Length: > 0 } text
            && (Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
                ? true
                : throw new InvalidOperationException($"The setting {Prefix}{name} must be a URL such as http://localhost:4317."));
    }
}
