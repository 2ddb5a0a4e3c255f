namespace Pipeline.Jobs;

/// <summary>How many programs each job ran in each of the <see cref="ProgramShards"/> at a time.</summary>
internal sealed record ProgramSummary(DateTimeOffset At, IReadOnlyList<ProgramSummary.Job> Jobs)
{
    private const string AllPrograms = "programs";

    public static ProgramSummary Of(IReadOnlyList<List<SlotClaim>> shards, DateTimeOffset at) => new(at,
    [
        .. shards.SelectMany(claims => claims).Select(claim => claim.Share).Distinct()
            .Select(share => new Job(share, [.. shards.Select(claims => claims.Count(claim => claim.Share == share))])),
    ]);

    public int CountIn(int shard) => Jobs.Sum(job => job.Programs.ElementAtOrDefault(shard));

    /// <summary>One claim for the programs of each job.</summary>
    /// <param name="except">A shard that the caller has read itself.</param>
    public IEnumerable<SlotClaim> ToClaims(int? except = null) => Jobs
        .Select(job => new SlotClaim(job.Share, AllPrograms, TaskClass.Program, job.Programs.Where((_, shard) => shard != except).Sum(), 0))
        .Where(claim => claim.Width > 0);

    internal sealed record Job(JobShare Share, IReadOnlyList<int> Programs);
}
