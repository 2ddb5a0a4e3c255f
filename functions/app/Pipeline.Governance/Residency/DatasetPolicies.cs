using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Shows and changes the policies of datasets.</summary>
public sealed class DatasetPolicies
{
    private const int MostShown = 1_000;

    private readonly PolicyStore _store;
    private readonly DerivedPolicies _derived;
    private readonly ResidencyRules _rules;
    private readonly AppRegion _region;

    internal DatasetPolicies(PolicyStore store, DerivedPolicies derived, ResidencyRules rules, AppRegion region) => (_store, _derived, _rules, _region) = (store, derived, rules, region);

    /// <summary>The policy of a dataset; null where it has none.</summary>
    /// <exception cref="DataPolicyException">It cannot be read.</exception>
    internal async Task<ResidencyPolicy?> FindAsync(string dataset, CancellationToken cancellationToken)
    {
        var found = await FindingAsync(dataset, cancellationToken);
        return found.Fault is { } fault ? throw new DataPolicyException(ResidencyJudge.Unreadable, $"{ResidencyPolicy.FileName} of dataset '{dataset}' cannot be read: {fault}.") : found.Policy;
    }

    /// <summary>Gives a dataset a policy, in the place of the one that it has, or takes it away; what was made of the dataset follows. The change is kept in
    /// the audit log before it counts.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="policy">The policy; null for none.</param>
    /// <param name="takesUnknown">Whether regions are meant as they are written, though they look misspelt.</param>
    /// <param name="isTrial">Whether only to say what would change.</param>
    /// <param name="cancellationToken">Gives up; the same call goes on with what is left.</param>
    /// <exception cref="SpecException">A region is probably misspelt.</exception>
    /// <exception cref="ConflictException">Somebody else changed it at the same time.</exception>
    internal async Task<PolicyChangeView> SetAsync(string dataset, ResidencyPolicy? policy, bool takesUnknown, bool isTrial, CancellationToken cancellationToken)
    {
        var warning = policy is null ? null : Region.Check(policy.Regions, _region.Name, takesUnknown);
        var subject = DataUse.Dataset(dataset);
        var found = await FindingAsync(dataset, cancellationToken);
        var derived = await _derived.FindAsync(subject, found.Policy, policy, cancellationToken);
        if (!isTrial)
        {
            var before = found.Policy?.ToString() ?? (found.Fault is null ? "anywhere" : "an unreadable policy");
            await _rules.RecordAsync("policy", [subject], $"from {before} to {policy?.ToString() ?? "anywhere"}", cancellationToken);
            await WriteAsync(dataset, policy, found.ETag, cancellationToken);
            await FollowAsync(subject, derived, cancellationToken);
        }
        return new PolicyChangeView(policy?.Regions ?? [], derived.Count == 0 ? null : [.. derived.Select(d => d.Subject).Order(StringComparer.Ordinal).Take(MostShown)], derived.Count, warning);
    }

    private async Task FollowAsync(string subject, IReadOnlyList<PolicyChange> derived, CancellationToken cancellationToken)
    {
        // A record has a limited length.
        foreach (var some in derived.GroupBy(d => d.Policy?.ToString() ?? "anywhere").SelectMany(same => same.Chunk(MostShown).Select(chunk => (Policy: same.Key, Changes: chunk))))
            await _rules.RecordAsync("inherit", [.. some.Changes.Select(c => c.Subject)],
                $"to {some.Policy}, inherited from {subject}", cancellationToken);
        foreach (var change in derived)
        {
            if (change.Policy is { } policy)
                await _store.WriteAsync(change.Subject, policy, WriteCondition.None, cancellationToken);
            else
                await _store.DeleteAsync(change.Subject, cancellationToken);
        }
    }

    private async Task WriteAsync(string dataset, ResidencyPolicy? policy, string? etag, CancellationToken cancellationToken)
    {
        try
        {
            if (policy is not null)
                await _store.WriteAsync(DataUse.Dataset(dataset), policy, etag is null ? WriteCondition.IfAbsent : WriteCondition.IfMatch(etag), cancellationToken);
            else
                await _store.DeleteAsync(DataUse.Dataset(dataset), cancellationToken);
        }
        catch (ConditionFailedException)
        {
            throw new ConflictException($"The policy of dataset '{dataset}' was modified concurrently. Reload it and try again.");
        }
    }

    private async Task<PolicyFinding> FindingAsync(string dataset, CancellationToken cancellationToken)
    {
        ObjectName.CheckSegment(dataset);
        return await _store.FindAsync(DataUse.Dataset(dataset), fresh: true, cancellationToken);
    }
}
