namespace Pipeline.Grid.Units;

/// <summary>One instance of a work unit.</summary>
internal sealed record UnitResult(int Ordinal)
{
    public ServerState State { get; init; }
    public ResultOutcome Outcome { get; init; }
    public ValidateState Validate { get; init; }
    public string? HostId { get; init; }
    public string? VolunteerId { get; init; }
    public DateTimeOffset SentAt { get; init; }
    public DateTimeOffset Deadline { get; init; }
    public double CpuSeconds { get; init; }

    /// <summary>The credit for its measured time, in millionths; for comparison with others only.</summary>
    public long Claim { get; init; }

    public string? Sha256 { get; init; }
    public long Bytes { get; init; }

    /// <summary>The result, if it came in its report and so has no file.</summary>
    public byte[]? Content { get; init; }

    /// <summary>Why it failed, in the host's words.</summary>
    public string? Error { get; init; }

    /// <summary>Whether its failure counts as the program's, and so costs its host no quota.</summary>
    public bool IsExcused { get; init; }

    public bool IsSuccess => State == ServerState.Over && Outcome == ResultOutcome.Success;

    /// <summary>A success that the validator has yet to look at, or could not decide on.</summary>
    public bool IsCandidate => IsSuccess && Validate is ValidateState.Initial or ValidateState.Inconclusive;
}
