namespace Pipeline.EndToEnd.Faults;

/// <summary>How often a crash test kills its host: twice, four times in the long run, or with PIPELINE_KILLS=all at every point.</summary>
internal static class Kills
{
    /// <summary>Whether this run takes every kill point.</summary>
    public static bool All { get; } = Environment.GetEnvironmentVariable("PIPELINE_KILLS") == "all";

    /// <summary>The number of kills in this run.</summary>
    /// <param name="all">The number of kill points.</param>
    public static int Of(int all) => All ? all : TestTier.Count(gate: 2, inLongRun: 4);
}
