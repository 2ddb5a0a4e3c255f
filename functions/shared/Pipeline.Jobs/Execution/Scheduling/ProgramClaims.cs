namespace Pipeline.Jobs;

/// <summary>The ledger's decision about a program.</summary>
/// <param name="Refusal">Why it must wait; null if it has its claim.</param>
/// <param name="Table">Where its claim is.</param>
/// <param name="Others">The other claims that the decision has seen.</param>
internal sealed record ProgramVerdict(string? Refusal, ClaimTable Table, List<SlotClaim> Others);

/// <summary>Judges a program and stores its claim in one step, with as many requests in a large pool as in a smaller one.</summary>
internal static class ProgramClaims
{
    private const int MaxShardsTried = 3;

    /// <param name="ledger">The ledger.</param>
    /// <param name="pool">Its slots.</param>
    /// <param name="claim">The program's claim.</param>
    /// <param name="isPlaced">Whether a slot was found for it before, so that it is not judged.</param>
    /// <param name="ct">Cancels the decision.</param>
    public static async Task<ProgramVerdict> ClaimProgramAsync(
        this SlotLedger ledger, SlotPool pool, SlotClaim claim, bool isPlaced, CancellationToken ct)
    {
        if (ledger.ShardsOf(pool) is not { } shards)
            return (await TryClaimAsync(ledger.Jobs, [], quotaOf: null)).Verdict;

        var jobs = await ledger.Jobs.ReadAsync(ct);
        var summary = await shards.ReadSummaryAsync(ct);
        var limit = new SlotUsage(pool, [.. jobs, .. summary.ToClaims()]).LimitFor(claim);
        ProgramVerdict? verdict = null;
        foreach (var shard in shards.OrderFor(claim, summary, limit).Take(MaxShardsTried))
        {
            (verdict, var isFull) = await TryClaimAsync(
                shards[shard], [.. jobs, .. summary.ToClaims(except: shard)], total => shards.QuotaOf(shard, total));
            if (!isFull)
                break;
        }
        return verdict!;

        Task<(ProgramVerdict Verdict, bool IsFull)> TryClaimAsync(ClaimTable table, List<SlotClaim> elsewhere, Func<int, int>? quotaOf) =>
            table.UpdateAsync(claims =>
            {
                // The claim of an earlier delivery of the same task is left by an instance that has died.
                claims.RemoveAll(claim.IsOfSameTask);
                List<SlotClaim> others = [.. elsewhere, .. claims];
                var usage = new SlotUsage(pool, others);
                var isFull = !isPlaced && claims.Count >= quotaOf?.Invoke(usage.LimitFor(claim));
                var refusal = isPlaced ? null : usage.JudgeProgram(claim, isFull);
                if (refusal is null)
                    table.Replace(claims, claim.IsOfSameTask, claim);
                return (new ProgramVerdict(refusal, table, others), isFull);
            }, ct);
    }
}
