using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Claims in one object, so that a decision and its claim are atomic.</summary>
internal sealed class ClaimTable(IObjectStore store, TimeProvider time, string path)
{
    // All refused tasks of a job store the same claim. Within this time, one write stands for all.
    private static readonly TimeSpan s_minRewriteInterval = TimeSpan.FromSeconds(3);

    private readonly LedgerDocument<List<SlotClaim>> _document = new(store, path);

    /// <summary>The claims that have not expired.</summary>
    public async Task<List<SlotClaim>> ReadAsync(CancellationToken ct) => Current((await _document.ReadAsync(ct)).Value);

    /// <summary>Lets a function change the claims, and stores them if it did. It runs again if another instance was first.</summary>
    public async Task<T> UpdateAsync<T>(Func<List<SlotClaim>, T> change, CancellationToken ct)
    {
        while (true)
        {
            var (stored, unchanged) = await _document.ReadAsync(ct);
            var before = Current(stored);
            List<SlotClaim> after = [.. before];
            var result = change(after);
            if (before.ToHashSet().SetEquals(after) || await _document.TryWriteAsync(after, unchanged, ct) is not null)
                return result;
        }
    }

    /// <summary>Stores or renews a claim.</summary>
    public Task PutAsync(SlotClaim claim, CancellationToken ct) => UpdateAsync(claims => Replace(claims, claim.IsOfSameTask, claim), ct);

    public Task RemoveAsync(Predicate<SlotClaim> match, CancellationToken ct) => UpdateAsync(claims => claims.RemoveAll(match), ct);

    /// <summary>Within an update, puts a claim in the place of outdated ones.</summary>
    /// <returns>The claim as it is stored.</returns>
    public SlotClaim Replace(List<SlotClaim> claims, Predicate<SlotClaim> isOutdated, SlotClaim claim)
    {
        var renewed = claim with { Renewed = time.GetUtcNow() };
        var stored = claims.Find(other => IsRecentCopy(other, renewed)) ?? renewed;
        claims.RemoveAll(isOutdated);
        claims.Add(stored);
        return stored;
    }

    private static bool IsRecentCopy(SlotClaim stored, SlotClaim claim) =>
        stored with { Since = claim.Since, Renewed = claim.Renewed } == claim
        && (claim.Renewed - stored.Renewed).Duration() < s_minRewriteInterval
        && Math.Abs(claim.Since - stored.Since) < s_minRewriteInterval.TotalMilliseconds;

    private List<SlotClaim> Current(List<SlotClaim>? stored)
    {
        var now = time.GetUtcNow();
        return stored?.FindAll(claim => claim is { Share: not null } && !claim.HasExpired(now)) ?? [];
    }
}
