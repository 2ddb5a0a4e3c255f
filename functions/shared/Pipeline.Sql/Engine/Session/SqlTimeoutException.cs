namespace Pipeline.Sql;

/// <summary>A statement ran longer than its session allows and was interrupted.</summary>
public sealed class SqlTimeoutException(TimeSpan limit)
    : Exception($"The query timed out after {limit.TotalSeconds:0.###} s. Filter earlier, or raise the timeout."), ICodedError
{
    /// <summary>The limit.</summary>
    public TimeSpan Limit { get; } = limit;

    string ICodedError.Code => ErrorCodes.Timeout;
}
