using System.Text.Json.Serialization;

namespace Pipeline.Jobs.Exchange;

/// <summary>
/// Which transport an orchestration gives its next tasks. One failure may be a killed instance. After two in a row, blobs carry the
/// messages for a minute of work, and for twice as long after each further one.
/// </summary>
/// <param name="Preferred">The transport while it works.</param>
internal sealed record TransportChoice(string Preferred)
{
    private const double FirstFallbackSeconds = 60;
    private const int MaxDoublings = 6;

    /// <summary>How often it has failed in a row.</summary>
    public int Failures { get; init; }

    /// <summary>The seconds of work until it is tried again.</summary>
    public double FallbackSeconds { get; init; }

    /// <summary>Why blobs have been used although the app has a faster transport; null if they have not.</summary>
    public string? Fault { get; init; }

    [JsonIgnore]
    public string Current => FallbackSeconds > 0 ? BlobTransport.TransportName : Preferred;

    [JsonIgnore]
    public string? Warning => Fault is null ? null : $"Messages went through blobs, which is slower. {Fault}";

    /// <summary>The words for a transport in plans and notes.</summary>
    public static string Describe(string name) => name switch
    {
        "direct" => "direct connections",
        "redis" => "Redis",
        _ => name,
    };

    public TransportChoice AfterSuccess(double seconds) =>
        FallbackSeconds > 0 ? this with { FallbackSeconds = FallbackSeconds - seconds } : this with { Failures = 0 };

    public TransportChoice AfterFailure(string reason) => Failures == 0 ? this with { Failures = 1 } : this with
    {
        Failures = Failures + 1,
        FallbackSeconds = FirstFallbackSeconds * (1 << Math.Min(Failures - 1, MaxDoublings)),
        Fault = reason,
    };
}
