using Pipeline.Grid.Assimilation;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Splitting;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Grid.Auditing;

/// <summary>Takes the doubtful rows out of a running job's files and table, and has their units computed again.</summary>
/// <remarks>
/// Each step of a round can be repeated, also by a task that is late:
/// <list type="number">
/// <item>The round waits until all doubtful units are in parts. No more can follow, as the validator believes none of their hosts.</item>
/// <item>It marks those units as withdrawn in the reports of their parts.</item>
/// <item>It deletes their rows, which the id of the canonical result identifies, from the parts and from the table.</item>
/// <item>A commit ends the round, and registers each withdrawn unit again under a higher number.</item>
/// </list>
/// </remarks>
internal sealed class Auditor(GridShards shards, UnitPages pages, ColumnMatches rows)
{
    // They are in one commit, and in memory together.
    private const int MaxReplacementsPerRound = 4_000;

    /// <summary>Runs the rounds that are due.</summary>
    /// <returns>Whether doubtful units wait for their part, which the job must then write at once.</returns>
    public async Task<bool> AuditAsync(JobRun run, GridShape shape, CancellationToken ct)
    {
        var all = await shards.AllAsync(ct);
        var needsPart = false;
        foreach (var (index, shard) in all.Index())
        {
            if (await shard.ExecuteAsync(t => Round.Of(t, run, index, all.Count), ct) is not { } round) continue;
            needsPart |= round.NeedsPart;
            if (round.NeedsPart) continue;
            var withdrawn = await WithdrawAsync(run, shape, round, ct);
            var replacements = await ReplaceAsync(run, round, withdrawn.Take(MaxReplacementsPerRound), ct);
            var audited = new JobAudited(run.JobId, round.Audit.Requests, withdrawn.Count > replacements.Count, replacements);
            await shard.ExecuteAsync(t => Commit(t, run, round, audited), ct);
        }

        return needsPart;
    }

    /// <summary>The size of a job's result after its audits.</summary>
    public async Task<Correction> CorrectionAsync(JobRun run, int recomputed, CancellationToken ct)
    {
        var parts = await pages.ReadPartsAsync(run, ct);
        return new Correction(recomputed, parts.Sum(part => part.Rows), parts.Sum(part => part.Bytes));
    }

    private static bool Commit(GridTransaction transaction, JobRun run, Round round, JobAudited audited)
    {
        if (JobCommands.Find(transaction, run.JobId, run.Run)?.Audit.Rounds != round.Audit.Rounds) return false;
        transaction.Emit(audited);
        return true;
    }

    private static PartReport Withdraw(PartReport part, Func<Provenance, bool> isDoubtful)
    {
        List<Provenance> marked = [.. part.Provenances!.Select(one => isDoubtful(one) ? one with { IsWithdrawn = true } : one)];
        return part with { Provenances = marked, Rows = marked.Where(one => !one.IsWithdrawn).Sum(one => one.Rows) };
    }

    // Returns the withdrawn units without a replacement.
    private async Task<List<Provenance>> WithdrawAsync(JobRun run, GridShape shape, Round round, CancellationToken ct)
    {
        // Read after the live units: a unit leaves the state only once its part is written.
        var parts = await pages.ReadPartsAsync(run, ct);
        var known = parts.SelectMany(part => part.Units ?? []).Concat(round.LiveUnits).ToHashSet();
        var withdrawn = new List<Provenance>();
        foreach (var (number, stored) in parts.Index().Where(part => part.Item.Provenances is not null))
        {
            var part = stored.Provenances!.Any(IsNewlyDoubtful)
                ? await pages.UpdatePartAsync(run, number, latest => Withdraw(latest, IsNewlyDoubtful), ct) : stored;
            var open = part.Provenances!
                .Where(one => one.IsWithdrawn && round.Owns(one) && !known.Contains(one.Unit + round.Stride)).ToList();
            withdrawn.AddRange(open);
            if (open.Count == 0 || !round.Audit.IsRequested) continue;
            var file = await rows.DeleteFromFileAsync(JobFiles.Results, part.File!, Provenance.ResultColumn, IdsOf(open), ct);
            await pages.UpdatePartAsync(run, number, latest => latest with { Bytes = file.Length }, ct);
        }

        if (round.Audit.IsRequested && shape.Table is { } table)
            await rows.DeleteAsync(table, Provenance.ResultColumn, IdsOf(withdrawn), ct);
        return withdrawn;

        bool IsNewlyDoubtful(Provenance one) => round.Audit.IsRequested && !one.IsWithdrawn && round.Doubts.Concern(one.Hosts);

        static List<string> IdsOf(List<Provenance> units) => units.ConvertAll(one => one.ResultId);
    }

    private async Task<List<UnitSetup>> ReplaceAsync(JobRun run, Round round, IEnumerable<Provenance> withdrawn, CancellationToken ct)
    {
        var replacements = new List<UnitSetup>();
        foreach (var ofPage in withdrawn.GroupBy(one => one.Unit % round.Stride / Splitter.UnitsPerPage, one => one.Unit))
        {
            var units = (await pages.ReadAsync(run, ofPage.Key, ct)).Units;
            replacements.AddRange(ofPage.Select(number =>
                units[number % round.Stride % Splitter.UnitsPerPage] with { Number = number + round.Stride }));
        }

        return replacements;
    }

    /// <summary>What a round knows of its shard.</summary>
    private sealed record Round(int Shard, int Shards, JobAudit Audit, Doubts Doubts, IReadOnlyList<int> LiveUnits, bool NeedsPart)
    {
        /// <summary>What a replacement adds to a unit's number, so that the number is unused and belongs to the same shard.</summary>
        public int Stride => ((Splitter.MaxUnits / Shards) + 1) * Shards;

        /// <returns>Null if no round is due.</returns>
        public static Round? Of(GridTransaction transaction, JobRun run, int shard, int shards)
        {
            var state = transaction.State;
            if (JobCommands.Find(transaction, run.JobId, run.Run) is not { Audit: { IsOpen: true } audit }) return null;
            var live = state.Index.UnitsOf(run.JobId);
            var awaitsReplacements = live.Any(number =>
                number >= Splitter.MaxUnits && !state.Units.Find(new UnitKey(run.JobId, number))!.IsOver);
            if (!audit.IsRequested && awaitsReplacements) return null;
            var banned = state.Hosts.Rows.Where(host => host.Banned).Select(host => host.Key.HostId);
            var doubts = new Doubts(banned.ToHashSet(), audit.Distrusted.ToHashSet());
            var needsPart = ShardView.Validated(transaction, run.JobId).Units.Exists(unit => doubts.Concern(Provenance.HostsOf(unit)));
            return new Round(shard, shards, audit, doubts, live, needsPart);
        }

        public bool Owns(Provenance provenance) => provenance.Unit % Shards == Shard;
    }
}
