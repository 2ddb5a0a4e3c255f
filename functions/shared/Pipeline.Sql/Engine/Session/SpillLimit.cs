using Microsoft.Extensions.Configuration;

namespace Pipeline.Sql;

/// <summary>
/// How much a session may move to disk unless its options say otherwise. DuckDB leaves a tenth of what is free there. Where the disk has
/// a quota that the system does not show, as on Azure, the setting <c>PipelineSpillLimit</c> says how much a session may take; it is one
/// for the process, as the disk is.
/// </summary>
internal static class SpillLimit
{
    private const string Setting = "PipelineSpillLimit";

    /// <summary>The limit in bytes; null: as much as DuckDB finds free.</summary>
    public static long? Usual { get; set; }

    /// <summary>Takes the setting over, if there is one.</summary>
    /// <exception cref="InvalidOperationException">It is no size.</exception>
    public static void Configure(IConfiguration configuration)
    {
        if (configuration[Setting] is { Length: > 0 } text)
            Usual = ByteSize.TryParse(text, out var bytes) ? bytes : throw new InvalidOperationException($"The setting {Setting} is '{text}'; it must be a size such as 384MB.");
    }
}
