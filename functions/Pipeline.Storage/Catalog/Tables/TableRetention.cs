using Microsoft.Extensions.Configuration;

namespace Pipeline.Storage;

/// <summary>How long the earlier versions of tables can be read, unless a table says otherwise.</summary>
/// <param name="Time">So long after they were replaced.</param>
public sealed record TableRetention(TimeSpan Time)
{
    /// <summary>The setting.</summary>
    public const string Setting = "PipelineDatasetRetention";

    /// <summary>A week.</summary>
    public static TableRetention Usual { get; } = new(TimeSpan.FromDays(7));

    /// <summary>What is configured.</summary>
    /// <exception cref="StorageException">The setting makes no sense.</exception>
    public static TableRetention Read(IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return configuration[Setting] is not { Length: > 0 } text ? Usual
            : Duration.TryParse(text, out var time) ? new TableRetention(time)
            : throw new StorageException($"The setting {Setting} is '{text}'; it must be a duration such as 7d.");
    }
}
