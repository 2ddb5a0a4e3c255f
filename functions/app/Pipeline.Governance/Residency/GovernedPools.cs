using BitFaster.Caching.Lru;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Holds pools of runners to their users and to the policies of data, and records what they get.</summary>
internal sealed class GovernedPools(PolicyStore policies, GrantStore grants, Principals principals, AuditLog audit, TimeProvider time)
    : PoolRules
{
    private const int MaxDetailLength = 1_500;

    // A job's thousand tasks on one runner are one decision.
    private static readonly TimeSpan s_oneDecision = TimeSpan.FromHours(1);

    private readonly ClassicLru<(string Job, string Detail), long> _recorded = new(capacity: 1_000);

    public override string NormalizeRegion(string region) =>
        Region.Normalise(region) ?? throw new SpecException("/region", "A region has a name such as westeurope.");

    public override async Task<string> ResolveUserAsync(string name, CancellationToken ct) =>
        await principals.ResolveAsync(name, await grants.ReadAsync(ct), ct);

    public override async Task<DataPolicyException?> FindDenialAsync(
        RunnerPool pool, Identity? user, IEnumerable<string> subjects, CancellationToken ct)
    {
        if (user is not null && !await MayUseAsync(pool, user, ct))
        {
            return new DataPolicyException(UsersRule,
                $"{user.Name} may not run jobs on pool {pool.Name}. An operator can allow that with 'pipeline pools update --user'.");
        }
        foreach (var subject in subjects)
        {
            var found = await policies.FindAsync(subject, fresh: false, ct);
            if (found.Fault is { } error)
                return new DataPolicyException(ResidencyJudge.Unreadable, $"the policy of {subject} cannot be read: {error}.");
            if (found.Policy is { } policy && !policy.Regions.Contains(pool.Region))
            {
                var where = pool.Region is null ? "has no region" : $"is in {pool.Region}";
                return new DataPolicyException(pool.Region is null ? ResidencyJudge.UnknownRegion : ResidencyJudge.Read,
                    $"{subject} may be processed only in {policy}, but pool {pool.Name} {where}. Use a pool in one of those regions.");
            }
        }
        return null;
    }

    public override async Task RecordAsync(Offer offer, string detail, string? deniedBy, CancellationToken ct)
    {
        var key = (offer.Task.JobId, Detail: detail[..Math.Min(detail.Length, MaxDetailLength)]);
        if (_recorded.TryGet(key, out var at) && time.GetElapsedTime(at) < s_oneDecision)
            return;
        var (who, job) = (offer.Owner?.Name ?? "the app", DataFlow.OfJob(key.JobId));
        await audit.AppendAsync(new AuditEntry(who, job, "read", deniedBy is null, deniedBy, offer.Subjects, key.Detail), ct);
        _recorded.AddOrUpdate(key, time.GetTimestamp());
    }

    private async Task<bool> MayUseAsync(RunnerPool pool, Identity stored, CancellationToken ct)
    {
        var user = (await grants.GetAsync(ct)).WithGroups(await principals.RefreshAsync(stored, ct));
        return user.IsOperator || pool.Users.Any(name => name == Grant.Public || user.ActsAs(name));
    }
}
