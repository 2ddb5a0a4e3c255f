using Microsoft.Extensions.Configuration;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Reads settings that say how long something is kept.</summary>
internal static class RetentionSetting
{
    private static readonly TimeSpan s_longest = TimeSpan.FromDays(36_500);

    /// <summary>The time; null where the setting is not there.</summary>
    /// <exception cref="StorageException">It makes no sense.</exception>
    public static TimeSpan? Read(IConfiguration configuration, string setting)
    {
        if (configuration[setting] is not { Length: > 0 } text)
            return null;
        return Duration.TryParse(text, out var retention) && retention >= TimeSpan.FromDays(1) && retention <= s_longest
            ? retention
            : throw new StorageException($"The setting {setting} is '{text}'; it must be a duration of at least one day, such as 90d.");
    }
}
