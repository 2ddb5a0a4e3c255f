namespace Pipeline.Jobs;

/// <summary>The jobs that an analyst's large queries become. Their ids end with a hash of the caller, who may cancel only those.</summary>
internal static class AnalystJobs
{
    /// <summary>The id for a query of the current caller; null if the caller may start any job.</summary>
    public static string? NewId(DateTimeOffset now) => Suffix is { } suffix ? JobId.New(now) + suffix : null;

    /// <summary>Whether the current caller may query, but not change anything.</summary>
    public static bool IsAnalyst => Caller.Current?.Has(Role.Submitter) == false;

    private static string? Suffix => IsAnalyst ? $"-{Fingerprint.Of([Caller.Current!.Name])[..8]}" : null;

    /// <exception cref="SpecException">The caller is an analyst, and the job is not theirs.</exception>
    public static void EnsureOwn(string id)
    {
        if (Suffix is { } suffix && !id.EndsWith(suffix, StringComparison.Ordinal))
            throw Forbidden("", "Cancelling the jobs of others");
    }

    /// <summary>The error for what an analyst may not do.</summary>
    public static SpecException Forbidden(string pointer, string what) => new(
        pointer, $"{what} requires the role Submitter; you have Analyst. Ask the app's operator for it.", ProblemTypes.Forbidden);
}
