namespace Pipeline.Grid.Scheduling;

/// <summary>Statistics for a host.</summary>
/// <param name="Host">The host.</param>
/// <param name="Facts">Its self-reported details.</param>
/// <param name="RegisteredAt">When it registered.</param>
/// <param name="LastContactAt">When it last requested work, reported a result or sent a heartbeat.</param>
/// <param name="Banned">Whether it is banned.</param>
/// <param name="Credit">Credit granted for validated work.</param>
/// <param name="InProgress">Results in progress on it.</param>
/// <param name="Valid">Results that were found valid.</param>
/// <param name="Invalid">Results that were found invalid.</param>
/// <param name="Errors">Results that it reported as failed, or whose file was unusable.</param>
/// <param name="NoReply">Results whose deadline passed.</param>
/// <param name="Versions">The same by application version, with reliability and quota.</param>
public sealed record HostStatistics(
    HostKey Host,
    HostFacts Facts,
    DateTimeOffset RegisteredAt,
    DateTimeOffset LastContactAt,
    bool Banned,
    double Credit,
    int InProgress,
    long Valid,
    long Invalid,
    long Errors,
    long NoReply,
    IReadOnlyList<HostVersionStatistics> Versions);
