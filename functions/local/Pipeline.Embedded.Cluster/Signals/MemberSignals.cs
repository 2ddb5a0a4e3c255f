using System.Globalization;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cluster;

/// <summary>Hints between members that something in storage is worth a poll now, such as a queue that has got a message.</summary>
/// <remarks>
/// A signal is only the number of a topic's hash bucket, so it reveals nothing, and may wake a waiter in vain. It may also be lost.
/// Waiters therefore still poll, only less often.
/// </remarks>
internal sealed class MemberSignals : IEndSignals
{
    private const int Buckets = 4096;

    private readonly TaskCompletionSource?[] _waiting = new TaskCompletionSource?[Buckets];
    private volatile bool _hearsAllMembers;

    /// <summary>Gets each signal of this member, to send it to the others.</summary>
    public event Action<ushort>? Published;

    /// <summary>Whether every running member sends its signals to this one.</summary>
    public bool HearsAllMembers
    {
        get => _hearsAllMembers;
        set => _hearsAllMembers = value;
    }

    /// <summary>Completes with the next signal for a topic. Call it before the poll, so that no signal falls between the two.</summary>
    public Task NextAsync(string topic)
    {
        var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return (Interlocked.CompareExchange(ref _waiting[BucketOf(topic)], created, null) ?? created).Task;
    }

    public Task? NextEndAsync(string instanceId) => HearsAllMembers ? NextAsync(instanceId) : null;

    /// <summary>Wakes the waiters for a topic on all members.</summary>
    public void Publish(string topic)
    {
        var bucket = BucketOf(topic);
        Wake(bucket);
        Published?.Invoke(bucket);
    }

    /// <summary>Wakes this member's waiters for a signal.</summary>
    public void Wake(int bucket) => Interlocked.Exchange(ref _waiting[bucket % Buckets], null)?.SetResult();

    /// <summary>Wakes all of this member's waiters, because signals may have been missed.</summary>
    public void WakeAll()
    {
        for (var bucket = 0; bucket < Buckets; bucket++) Wake(bucket);
    }

    private static ushort BucketOf(string topic) =>
        (ushort)(ushort.Parse(Fingerprint.Of(topic).AsSpan(0, 4), NumberStyles.HexNumber, CultureInfo.InvariantCulture) % Buckets);
}
