using System.Globalization;
using CsCheck;
using Pipeline.TestKit;

namespace Pipeline.Tests.Sql;

/// <summary>
/// Random cases from CsCheck's generators, drawn from one printed seed. The long run draws all of them, the gate the first tenth, and the
/// quick tier the first few. Set PIPELINE_SEED and PIPELINE_ITERATIONS to draw others, and more.
/// </summary>
internal static class RandomRuns
{
    private const int GateShare = 10;
    private const int QuickTierShare = 40;

    // How many times its cases a test may draw until it has seen what it must.
    private const int MaxRounds = 4;

    /// <summary>Checks random cases.</summary>
    /// <param name="gen">The generator.</param>
    /// <param name="iterations">The number of cases in the long run.</param>
    /// <param name="output">The test's output.</param>
    /// <param name="check">Checks a case.</param>
    /// <param name="missing">
    /// What the cases so far have not covered. Beyond the quick tier, more are drawn until that is nothing, and otherwise the test fails.
    /// So the check holds with any seed.
    /// </param>
    public static async Task SampleAsync<T>(
        this Gen<T> gen, int iterations, ITestOutputHelper output, Func<T, Task> check, Func<IEnumerable<string>>? missing = null)
    {
        var seed = (uint)TestTier.Seed(124);
        var share = TestTier.IsQuick ? QuickTierShare : TestTier.Count(gate: GateShare, inLongRun: 1);
        var given = Environment.GetEnvironmentVariable("PIPELINE_ITERATIONS");
        var count = given is null ? (iterations + share - 1) / share : int.Parse(given, CultureInfo.InvariantCulture);
        var uncovered = missing is null || TestTier.IsQuick ? () => [] : missing;
        output.WriteLine($"seed {seed}, {count} cases");
        var random = new PCG(1, seed);
        for (var i = 0; i < count || (i < MaxRounds * iterations && uncovered().Any()); i++)
        {
            var value = gen.Generate(random, null, out _);
            try
            {
                await check(value);
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"case {i} of PIPELINE_SEED={seed}: {e.Message}", e);
            }
        }

        Assert.False(uncovered().Any(), $"No case of PIPELINE_SEED={seed} has covered: {string.Join(", ", uncovered())}");
    }
}
