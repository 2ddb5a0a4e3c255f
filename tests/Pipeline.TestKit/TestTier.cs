using System.Globalization;

namespace Pipeline.TestKit;

/// <summary>How thorough this run is: <c>PIPELINE_TESTS</c> is <c>full</c> in the gate, and <c>long</c> in the long run.</summary>
internal static class TestTier
{
    private static readonly string? s_name = Environment.GetEnvironmentVariable("PIPELINE_TESTS");

    /// <summary>Whether this is the long run, which draws all cases.</summary>
    public static bool IsLong => s_name == "long";

    /// <summary>Whether this is the quick tier, which draws only the first few.</summary>
    public static bool IsQuick => s_name is not ("full" or "long");

    /// <summary>The number of cases, rounds or kills in this run.</summary>
    public static int Count(int gate, int inLongRun) => IsLong ? inLongRun : gate;

    /// <summary>The seeds of a theory: those from 1 to <paramref name="count"/> in the long run, and else one of them.</summary>
    public static TheoryData<int> Seeds(int count, int gate) => IsLong ? [.. Enumerable.Range(1, count)] : [gate];

    /// <summary>The seed in <c>PIPELINE_SEED</c>, or else the test's own.</summary>
    public static int Seed(int fallback) =>
        int.TryParse(Environment.GetEnvironmentVariable("PIPELINE_SEED"), CultureInfo.InvariantCulture, out var seed) ? seed : fallback;

    /// <summary>The seed in <c>PIPELINE_SEED</c>, or else today's date, such as 20270104. Over time, the gate then tries many.</summary>
    public static int DailySeed() =>
        Seed(int.Parse(DateTime.UtcNow.ToString("yyyyMMdd", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture));
}
