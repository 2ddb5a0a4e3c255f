using System.Globalization;
using System.Numerics;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Answers other regions. The exact totals are found by a job of this region's app, whose result stays here and is deleted as soon as the answer is
/// kept. Asked again, it gives the same answer, and takes nothing more of the budget.</summary>
public sealed class ReleaseTotals
{
    // More groups are more than people look at.
    private const int MostGroups = 10_000;

    // A job that failed is not started again before somebody may have seen to it.
    private static readonly TimeSpan s_again = TimeSpan.FromMinutes(1);

    private readonly ReleaseStore _releases;
    private readonly PrivacyBudgets _budgets;
    private readonly ReleaseApprovals _approvals;
    private readonly ResidencyJudge _judge;
    private readonly AuditLog _audit;
    private readonly AppRegion _region;
    private readonly RegionCallers _callers;
    private readonly DiscreteLaplace _noise;
    private readonly JobResultReader _results;
    private readonly TimeProvider _time;

    internal ReleaseTotals(
        ReleaseStore releases, PrivacyBudgets budgets, ReleaseApprovals approvals, ResidencyJudge judge, AuditLog audit, AppRegion region, RegionCallers callers, DiscreteLaplace noise, JobResultReader results,
        TimeProvider time) =>
        (_releases, _budgets, _approvals, _judge, _audit, _region, _callers, _noise, _results, _time) = (releases, budgets, approvals, judge, audit, region, callers, noise, results, time);

    /// <summary>The region that makes a request.</summary>
    /// <param name="key">The key that it has sent.</param>
    /// <exception cref="DataPolicyException">It has no key of a region.</exception>
    internal string RegionOf(string? key) => _callers.Find(key) ?? throw new DataPolicyException(
        "release/caller", $"The request has no key for an authorised region. Send it as Authorization: Bearer KEY; its hash must be in this app's setting {RegionCallers.Setting}__REGION.");

    /// <summary>The totals for a region; null while they are being made.</summary>
    /// <exception cref="NotFoundException">There is no such release.</exception>
    /// <exception cref="DataPolicyException">The region may not have it.</exception>
    /// <exception cref="ConflictException">The budget is spent, or the totals cannot be made.</exception>
    internal async Task<ReleaseAnswer?> AnswerAsync(HubJobs jobs, string name, string to, CancellationToken cancellationToken)
    {
        var release = await _releases.FindAsync(name, cancellationToken) ?? throw new NotFoundException(
            $"There is no release '{name}' here. An operator in this region can approve one with 'pipeline release apply'.");
        var spec = release.Read();
        if (!spec.To.Contains(to, StringComparer.Ordinal))
        {
            await RecordAsync(release, to, "release/region", "refused", cancellationToken);
            throw new DataPolicyException("release/region", $"{name} is released to {string.Join(", ", spec.To)}, but not to {to}.");
        }
        // What is kept was allowed when it was made; the policy may have changed since.
        if (await _judge.JudgeAsync(new DataUse($"release {name}", [DataUse.Dataset(release.Dataset)], []), cancellationToken) is { Rule: { } rule } verdict)
        {
            await RecordAsync(release, to, rule, verdict.Detail, cancellationToken);
            throw new DataPolicyException(rule, verdict.Detail);
        }
        var turn = ReleaseTurn.Of(release, spec.Keep, _time.GetUtcNow());
        if (await _releases.FindAnswerAsync(release, turn, cancellationToken) is { } kept)
        {
            await RecordAsync(release, to, null, "cached result", cancellationToken);
            return kept;
        }
        try
        {
            await _budgets.ChargeAsync(release.Dataset, $"{release.Name}/{release.Revision}/{turn.Number}", spec.Epsilon, cancellationToken);
        }
        catch (ConflictException)
        {
            await RecordAsync(release, to, "release/budget", "budget exhausted", cancellationToken);
            throw;
        }
        var query = await _approvals.ReadAsync(spec, release.Dataset, cancellationToken);
        var id = string.Create(CultureInfo.InvariantCulture, $"release-{release.Name}-{release.Revision}-{turn.Number}");
        if (await ExactAsync(jobs, release, turn, query, spec, id, cancellationToken) is not { } exact)
            return await _releases.FindAnswerAsync(release, turn, cancellationToken);
        var noise = new ReleaseNoise(query, spec, _noise);
        var answer = await _releases.KeepAnswerAsync(
            release, turn, new ReleaseAnswer(release.Name, _region.Name ?? "", turn.From, turn.Until, noise.Columns, ReleaseNoise.GathersOthers(query, spec), noise.Rows(exact)), cancellationToken);
        await RecordAsync(release, to, null, FormattableString.Invariant(
            $"{answer.Rows.Count} groups, {spec.Epsilon} of the budget spent"), cancellationToken);
        await jobs.DeleteAsync(id, cancellationToken);
        return answer;
    }

    // The exact totals; null while they are being found, or if a concurrent request has stored the answer and deleted the job.
    private async Task<IReadOnlyList<ExactTotals>?> ExactAsync(
        HubJobs jobs, Release release, ReleaseTurn turn, MemberQuery query, ReleaseSpec spec, string id,
        CancellationToken cancellationToken)
    {
        if (await jobs.FindAsync(id, cancellationToken) is not { } job)
        {
            if (!await IsAnsweredAsync())
                await jobs.StartAsync(id, ReleaseApprovals.BatchSpec(release.Name, id, query, spec), cancellationToken);
            return null;
        }
        switch (job.Status)
        {
            case JobStatus.Completed:
                if (await ResultAsync(job.Output!) is not { } result)
                    return null;
                return result.RowCount <= MostGroups ? [.. result.Rows.Select(row => Read(row, query.Groups.Count()))]
                    : throw new ConflictException($"Release '{release.Name}' has more than {MostGroups:N0} groups. Its operator can approve a query with coarser grouping.");
            case JobStatus.Failed or JobStatus.Canceled:
                if (job.UpdatedAt < _time.GetUtcNow() - s_again)
                {
                    await jobs.DeleteAsync(id, cancellationToken);
                    return null;
                }
                // Its error may quote data.
                throw new ConflictException($"Cannot compute the totals of '{release.Name}'. Operators in region {_region.Name} can see why in job {id}. It is retried after a minute.");
            default:
                return null;
        }

        async Task<bool> IsAnsweredAsync() => await _releases.FindAnswerAsync(release, turn, cancellationToken) is not null;

        async Task<JobResult?> ResultAsync(JobOutput output)
        {
            try
            {
                return await _results.ReadAsync(output, MostGroups + 1, cancellationToken);
            }
            catch (Exception e) when (e is StorageException or SqlExecutionException or IOException)
            {
                if (await IsAnsweredAsync())
                    return null;
                throw;
            }
        }
    }

    /// <summary>A row of the job.</summary>
    internal static ExactTotals Read(JsonElement row, int groups)
    {
        var values = row.EnumerateArray().ToList();
        return new ExactTotals(
            values[groups].GetBoolean(), values[..groups], values[groups + 1].GetInt64(), [.. values[(groups + 2)..].Select(v => BigInteger.Parse(v.GetString() ?? "0", CultureInfo.InvariantCulture))]);
    }

    private Task RecordAsync(Release release, string to, string? rule, string detail, CancellationToken cancellationToken) =>
        _audit.AppendAsync(new AuditEntry($"region:{to}", $"release {release.Name}", "release", rule is null, rule, [DataUse.Dataset(release.Dataset)], detail), cancellationToken);
}
