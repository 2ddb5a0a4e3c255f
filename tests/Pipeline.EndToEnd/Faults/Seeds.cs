using System.Globalization;

namespace Pipeline.EndToEnd.Faults;

/// <summary>The seed of a test's random choices, always the same unless PIPELINE_SEED gives another.</summary>
internal static class Seeds
{
    /// <summary>Gives the seed, and writes it down.</summary>
    /// <param name="output">The test's output.</param>
    /// <param name="place">Which case of the test it is: each makes other choices.</param>
    public static int Next(ITestOutputHelper output, int place = 0)
    {
        var seed = TestTier.Seed(2001);
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"PIPELINE_SEED={seed}"));
        return unchecked(seed + (place * 7919));
    }
}
