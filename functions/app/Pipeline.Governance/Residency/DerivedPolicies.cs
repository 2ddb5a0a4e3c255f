using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Carries a change of a policy on to what was made of the data before.</summary>
internal sealed class DerivedPolicies(PolicyStore policies, Lineage lineage)
{
    /// <summary>What changes with a policy: each thing with the policy that it gets, null for none.</summary>
    /// <param name="subject">Whose policy changes.</param>
    /// <param name="before">The policy that it had.</param>
    /// <param name="after">The one that it gets.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<IReadOnlyList<PolicyChange>> FindAsync(string subject, ResidencyPolicy? before, ResidencyPolicy? after, CancellationToken cancellationToken)
    {
        var graph = await lineage.ReadAsync(cancellationToken);
        var known = new Dictionary<string, (ResidencyPolicy? Before, ResidencyPolicy? After)>(StringComparer.Ordinal) { [subject] = (before, after) };
        var changes = new List<PolicyChange>();
        foreach (var name in graph.DerivedFrom([subject]))
        {
            if (name == subject || name.StartsWith(DerivationGraph.External, StringComparison.Ordinal))
                continue;
            var found = await policies.FindAsync(name, fresh: true, cancellationToken);
            if (found.Fault is not null)
                continue; // It allows nothing, and somebody has to correct it.
            var (inherited, inherits) = ((ResidencyPolicy?)null, (ResidencyPolicy?)null);
            foreach (var source in graph.SourcesOf(name))
            {
                if (!known.TryGetValue(source, out var policy))
                {
                    var own = (await policies.FindAsync(source, fresh: false, cancellationToken)).Policy;
                    known[source] = policy = (own, own);
                }
                (inherited, inherits) = (Common(inherited, policy.Before), Common(inherits, policy.After));
            }
            var next = Next(found.Policy, inherited, inherits);
            known[name] = (found.Policy, next);
            if (next?.ToString() != found.Policy?.ToString() && (next is null || await IsThereAsync(name, cancellationToken)))
                changes.Add(new PolicyChange(name, next));
        }
        return changes;
    }

    // What it had inherited, it inherits anew. What somebody has chosen stays, as far as the data may be there.
    private static ResidencyPolicy? Next(ResidencyPolicy? own, ResidencyPolicy? inherited, ResidencyPolicy? inherits) =>
        own?.ToString() == inherited?.ToString() ? inherits
        : own is null || inherits is null ? own ?? inherits
        : own.Regions.Intersect(inherits.Regions, StringComparer.Ordinal).ToList() is { Count: > 0 } both ? ResidencyPolicy.Of(both)
        : inherits;

    private static ResidencyPolicy? Common(ResidencyPolicy? one, ResidencyPolicy? other) =>
        one is null ? other : other is null ? one : ResidencyPolicy.Of(one.Regions.Intersect(other.Regions, StringComparer.Ordinal));

    // A job's result may have been deleted, or never been written. A schedule lies beside its folder, and a hub's events elsewhere: they are there.
    private async Task<bool> IsThereAsync(string name, CancellationToken cancellationToken) =>
        name.StartsWith("schedules/", StringComparison.Ordinal) || DataUse.IsHub(name) || await policies.HoldsDataAsync(name, cancellationToken);
}

/// <summary>A policy that changes with another.</summary>
/// <param name="Subject">Whose it is.</param>
/// <param name="Policy">The policy that it gets; null for none.</param>
internal sealed record PolicyChange(string Subject, ResidencyPolicy? Policy);
