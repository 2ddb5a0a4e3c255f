namespace Pipeline.Sql;

/// <summary>
/// Collects what the binder cannot model. A job then runs in one task, so its binding ends at the first gap. A stream's plan depends on
/// the kind of gap, so its binding goes on, with a placeholder where a part is missing, as a compiler does after an error.
/// </summary>
internal sealed class PlanGaps(bool isForStream)
{
    public const string Misprinted = "the SQL that DuckDB generates differs from this query";
    public const string TooComplex = "it is too complex";

    /// <summary>Why the SELECT that is being bound must run as one statement; null if it can be split.</summary>
    public string? WhyNotSplit { get; set; }

    /// <summary>Why the plan has placeholders, and so must not be used; null if it has none.</summary>
    public string? WhyNoPlan { get; private set; }

    public bool IsForStream => isForStream;

    public bool HasPlaceholders => WhyNoPlan is not null;

    public static string Unsupported(string what) => $"the planner does not support {what}";

    /// <exception cref="CannotSplitException">The query is that of a job.</exception>
    public void PreventSplit(string reason) => WhyNotSplit = Accept(reason);

    /// <exception cref="CannotSplitException">The query is that of a job.</exception>
    public void PreventPlan(string reason) => WhyNoPlan ??= Accept(reason);

    /// <summary>Prevents the plan, and returns what stands for the missing part.</summary>
    /// <exception cref="CannotSplitException">The query is that of a job.</exception>
    public T Placeholder<T>(T placeholder, string reason)
    {
        PreventPlan(reason);
        return placeholder;
    }

    private string Accept(string reason) => isForStream ? reason : throw new CannotSplitException(reason);
}
