using Microsoft.Extensions.Configuration;

namespace Pipeline.Streams;

/// <summary>How long an input partition buffers events before it runs the query and commits the output.</summary>
internal sealed record BatchInterval(TimeSpan Value)
{
    /// <summary>The setting.</summary>
    public const string Setting = "PipelineStreamBatchInterval";

    // Every tick commits what is buffered.
    private static readonly TimeSpan Max = TimeSpan.FromSeconds(1);

    /// <summary>Reads the setting.</summary>
    /// <exception cref="InvalidOperationException">It is invalid.</exception>
    public static BatchInterval Read(IConfiguration configuration) =>
        configuration[Setting] is not { Length: > 0 } text ? new(CommitPace.MinStepInterval)
        : Duration.TryParse(text, out var interval) && interval >= CommitPace.MinStepInterval && interval <= Max ? new(interval)
        : throw new InvalidOperationException($"The setting {Setting} is '{text}'; it must be a duration from 50ms to 1s.");
}
