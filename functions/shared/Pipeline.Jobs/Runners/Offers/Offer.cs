using System.Text.Json.Serialization;
using Pipeline.Sql;

namespace Pipeline.Jobs;

/// <summary>A task from when it is offered until its orchestration has its result. The blob is only written conditionally.</summary>
/// <param name="Task">The task.</param>
/// <param name="Owner">The job's owner; null for the app.</param>
/// <param name="Subjects">What the job reads and writes.</param>
/// <param name="Queues">The pools in whose queues it has waited.</param>
/// <param name="OfferedAt">When it was first offered. It keeps that position in the queues.</param>
internal sealed record Offer(
    OfferedTask Task, Identity? Owner, IReadOnlyList<string> Subjects, IReadOnlyList<string> Queues, DateTimeOffset OfferedAt)
{
    /// <summary>On pools, how many leases of one task may be lost, or end in a failure that is not the program's.</summary>
    public const int MaxFailures = 10;

    /// <summary>Null while it waits.</summary>
    public OfferLease? Lease { get; init; }

    /// <summary>How many of its leases have ended.</summary>
    public int Round { get; init; }

    public int Failures { get; init; }

    /// <summary>Whether it is dropped, instead of offered again, if its lease ends without a result.</summary>
    public bool IsWithdrawn { get; init; }

    /// <summary>The version of the blob that it was read from.</summary>
    [JsonIgnore]
    public string ETag { get; init; } = "";
}

/// <summary>A runner's right to a task.</summary>
/// <param name="Pool">The runner's pool.</param>
/// <param name="PoolHash">The hash of the pool's token at that time. The lease ends with that token.</param>
/// <param name="Runner">The runner's name.</param>
/// <param name="SecretHash">The hash of the secret in the task's token.</param>
/// <param name="ExpiresAt">When the lease ends, unless it is renewed.</param>
internal sealed record OfferLease(string Pool, string PoolHash, string Runner, string SecretHash, DateTimeOffset ExpiresAt)
{
    /// <summary>The task fails if this lease expires and it has then failed so often.</summary>
    public int MaxFailures { get; init; } = Offer.MaxFailures;

    public override string ToString() => Pool == OfferQueues.Members ? $"member {Runner}" : $"runner {Runner} of pool {Pool}";
}
