using System.Collections.Concurrent;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cluster;

/// <summary>What to do with a task that was received.</summary>
/// <param name="MayRun">Whether to run it now.</param>
/// <param name="Error">Why it must fail; null if it runs, or is returned to the queue to be judged later.</param>
internal readonly record struct TaskVerdict(bool MayRun, string? Error = null);

/// <summary>
/// Counts the members that died while they ran a task, so that one which kills its process does not kill each member in turn. A first
/// delivery costs no request. From the second on, a blob says who runs the task, until that member has finished or returned it.
/// </summary>
internal sealed class TaskCrashes(ClusterStore store, ClusterDirectory directory, string member, int maxCrashes)
{
    private static readonly string s_process = Guid.NewGuid().ToString("n");

    private readonly ConcurrentDictionary<string, Record> _running = new(StringComparer.Ordinal);

    /// <summary>Decides on a delivery, and records that this member runs it.</summary>
    public async Task<TaskVerdict> AdmitAsync(string message, int deliveries, CancellationToken cancellationToken)
    {
        if (deliveries == 1 || _running.ContainsKey(message))
            return new TaskVerdict(MayRun: true);
        // Without a record, the first delivery was neither finished nor returned.
        var record = await store.ReadAsync<Record>(PathOf(message), cancellationToken) ?? new Record(Crashes: 1);
        if (record.Attempt is { } last && last.Process != s_process)
        {
            // A message also returns when storage was unreachable. A member that lives has sent a heartbeat by the next delivery.
            var now = DateTimeOffset.UtcNow;
            var owner = (await directory.GetAsync(cancellationToken)).Members.FirstOrDefault(one => one.Name == last.Member);
            var isRestarted = owner is null || owner.StartedAt > last.StartedAt;
            var isAlive = !isRestarted && owner!.SeenAt > record.DoubtedAt;
            if (!isRestarted && !isAlive && (record.DoubtedAt is null || owner!.Status != MemberStatus.Down))
            {
                await store.WriteAsync(PathOf(message), record with { DoubtedAt = record.DoubtedAt ?? now }, cancellationToken);
                return new TaskVerdict(MayRun: false);
            }

            // Beside other tasks that had come back, any of them may have been the cause.
            record = new Record(record.Crashes + (isAlive ? 0 : last.IsAlone ? 1 : 0.5));
            if (record.Crashes >= maxCrashes)
            {
                _running[message] = record;
                return new TaskVerdict(false, $"Members died {Math.Floor(record.Crashes)} times while they ran this task, last "
                    + $"{last.Member}. It may crash its process, or use more memory than the machine has.");
            }
        }

        record = record with { Attempt = new Attempt(member, s_process, DateTimeOffset.UtcNow, IsAlone: _running.IsEmpty) };
        foreach (var (other, own) in _running.Where(one => one.Value.Attempt?.IsAlone == true))
        {
            if (own with { Attempt = own.Attempt! with { IsAlone = false } } is var shared && _running.TryUpdate(other, shared, own))
                await store.WriteAsync(PathOf(other), shared, cancellationToken);
        }

        await store.WriteAsync(PathOf(message), record, cancellationToken);
        _running[message] = record;
        return new TaskVerdict(MayRun: true);
    }

    /// <summary>Forgets a task whose result was sent.</summary>
    public Task CompleteAsync(string message) =>
        _running.TryRemove(message, out _) ? store.DeleteAsync(PathOf(message), CancellationToken.None) : Task.CompletedTask;

    /// <summary>Records that this member returns an admitted task alive.</summary>
    public Task ReturnAsync(string message, CancellationToken cancellationToken) => store.WriteAsync(
        PathOf(message), new Record(_running.TryRemove(message, out var record) ? record.Crashes : 0), cancellationToken);

    private static string PathOf(string message) => $"deliveries/{message}.json";

    private sealed record Record(double Crashes, Attempt? Attempt = null, DateTimeOffset? DoubtedAt = null);

    private sealed record Attempt(string Member, string Process, DateTimeOffset StartedAt, bool IsAlone);
}
