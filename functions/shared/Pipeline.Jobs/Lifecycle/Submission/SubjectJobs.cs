namespace Pipeline.Jobs;

/// <summary>Reserves the jobs that export or erase a person's data, and so their signed reports, to operators.</summary>
internal static class SubjectJobs
{
    /// <summary>Their kind.</summary>
    public const string Kind = "subject";

    /// <summary>Rejects a request that would start, cancel or delete such a job without the operator role.</summary>
    /// <exception cref="SpecException">The caller lacks the role.</exception>
    public static void Authorize(string? kind)
    {
        if (kind == Kind && Caller.Current is { } caller && !caller.Has(Role.Operator))
        {
            throw new SpecException(
                "", "Starting, cancelling or deleting a job that exports or erases a person's data needs the operator role.",
                ProblemTypes.Forbidden);
        }
    }
}
