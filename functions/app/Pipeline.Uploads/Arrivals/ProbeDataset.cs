using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Pipeline.Jobs;

namespace Pipeline.Uploads;

/// <summary>The temporary dataset with which <c>doctor</c> tests that an upload is noticed.</summary>
/// <remarks>On Azure, a sweep of it would hide that notifications are lost. Elsewhere there may be none, so the sweep is tested.</remarks>
internal static partial class ProbeDataset
{
    public static string CreateName() => $"doctor-probe-{Guid.NewGuid().ToString("N")[..8]}";

    public static bool IsSkipped(string dataset, IConfiguration configuration) =>
        Name().IsMatch(dataset) && FlexPlan.IsInUse(configuration);

    [GeneratedRegex("^doctor-probe-[0-9a-f]{8}$")]
    private static partial Regex Name();
}
