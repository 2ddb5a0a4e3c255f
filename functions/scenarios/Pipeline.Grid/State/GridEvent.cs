using System.Text.Json.Serialization;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Units;

namespace Pipeline.Grid.State;

/// <summary>A thing that has happened, as the log keeps it. Applying it takes no decision, no clock and no chance.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "e")]
[JsonDerivedType(typeof(HostRegistered), "host")]
[JsonDerivedType(typeof(HostSeen), "seen")]
[JsonDerivedType(typeof(HostBanned), "banned")]
[JsonDerivedType(typeof(HostsForgotten), "forgotten")]
[JsonDerivedType(typeof(JobOpened), "job")]
[JsonDerivedType(typeof(UnitsAdded), "units")]
[JsonDerivedType(typeof(ResultsAdded), "more")]
[JsonDerivedType(typeof(UnitReplicated), "replicate")]
[JsonDerivedType(typeof(ResultSent), "sent")]
[JsonDerivedType(typeof(ResultReported), "report")]
[JsonDerivedType(typeof(ResultEnded), "ended")]
[JsonDerivedType(typeof(UnitJudged), "judged")]
[JsonDerivedType(typeof(UnitFailed), "failed")]
[JsonDerivedType(typeof(UnitsAssimilated), "assimilated")]
[JsonDerivedType(typeof(UnitRetired), "retired")]
[JsonDerivedType(typeof(JobClosed), "closed")]
[JsonDerivedType(typeof(UnitsReleased), "released")]
[JsonDerivedType(typeof(UnitDoubted), "doubted")]
[JsonDerivedType(typeof(HostDistrusted), "distrusted")]
[JsonDerivedType(typeof(HostsReviewed), "reviewed")]
[JsonDerivedType(typeof(VolunteerBanned), "volunteerBanned")]
[JsonDerivedType(typeof(JobAudited), "audited")]
internal abstract record GridEvent;

internal sealed record HostRegistered(HostKey Host, HostFacts Facts, DateTimeOffset At) : GridEvent;

internal sealed record HostSeen(string HostId, DateTimeOffset At) : GridEvent;

internal sealed record HostBanned(string HostId, bool Banned) : GridEvent;

/// <summary>Hosts that nothing was ever heard of worth keeping.</summary>
internal sealed record HostsForgotten(IReadOnlyList<string> HostIds) : GridEvent;

internal sealed record JobOpened(JobSetup Job) : GridEvent;

/// <summary>A page of units, with the shared files that it is the first to name.</summary>
internal sealed record UnitsAdded(string JobId, int Page, IReadOnlyList<SharedFile> Files, IReadOnlyList<UnitSetup> Units) : GridEvent;

internal sealed record ResultsAdded(string JobId, int Unit, int Count) : GridEvent;

/// <summary>One result is not enough for this unit: a full quorum is wanted.</summary>
internal sealed record UnitReplicated(string JobId, int Unit) : GridEvent;

internal sealed record ResultSent(string JobId, int Unit, int Ordinal, string HostId, DateTimeOffset At, DateTimeOffset Deadline) : GridEvent;

internal sealed record ResultReported(
    string JobId, int Unit, int Ordinal, bool Success, double CpuSeconds, double ElapsedSeconds, long Claim, string? Sha256, long Bytes, DateTimeOffset At,
    string? Error = null, byte[]? Content = null) : GridEvent;

/// <summary>A result that is over without a report.</summary>
internal sealed record ResultEnded(string JobId, int Unit, int Ordinal, ResultOutcome Outcome) : GridEvent;

internal sealed record UnitJudged(
    string JobId, int Unit, IReadOnlyList<Verdict> Verdicts, int? Canonical, long Grant, DateTimeOffset At = default) : GridEvent;

internal sealed record UnitFailed(string JobId, int Unit, UnitError Error) : GridEvent;

internal sealed record UnitsAssimilated(string JobId, IReadOnlyList<int> Units, DateTimeOffset At = default) : GridEvent;

/// <summary>Nothing can happen to the unit any more: it is counted, and kept no longer.</summary>
internal sealed record UnitRetired(string JobId, int Unit) : GridEvent;

/// <summary>The job has ended or was aborted; its units are gone.</summary>
internal sealed record JobClosed(string JobId) : GridEvent;

/// <summary>The job's trial grows to so many units, or ends for null.</summary>
internal sealed record UnitsReleased(string JobId, int? Count) : GridEvent;

/// <summary>A distrusted host would have decided the unit alone, so the unit needs at least two results that agree.</summary>
internal sealed record UnitDoubted(string JobId, int Unit) : GridEvent;

/// <summary>The open jobs must audit what a host has decided. <paramref name="CaughtAt"/> is null for a ban.</summary>
internal sealed record HostDistrusted(string HostId, DateTimeOffset? CaughtAt) : GridEvent;

/// <summary>The ended jobs have been searched for what some caught hosts decided alone.</summary>
internal sealed record HostsReviewed(IReadOnlyList<string> HostIds) : GridEvent;

/// <summary>Applies to the hosts that the volunteer registers from now on. The known hosts get events of their own.</summary>
internal sealed record VolunteerBanned(string VolunteerId, bool Banned) : GridEvent;

/// <summary>A round of an audit has ended, and registers units in the place of withdrawn ones.</summary>
internal sealed record JobAudited(string JobId, int Requests, bool HasBacklog, IReadOnlyList<UnitSetup> Replacements) : GridEvent;
