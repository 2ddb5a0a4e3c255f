using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Units;

namespace Pipeline.Grid.State;

// The events that blame hosts, and take the blame back.
internal sealed partial class GridState
{
    private void Apply(HostBanned e)
    {
        var host = Host(e.HostId) with { Banned = e.Banned };
        Set(e.Banned ? host : host with { Versions = [.. host.Versions.Select(version => version with { QuotaShare = 1 })] });
    }

    private void Apply(HostDistrusted e)
    {
        var host = Host(e.HostId);
        if (e.CaughtAt is not null)
            Set(host with { CaughtAt = e.CaughtAt, HasDecidedAlone = false, AwaitsReview = host.AwaitsReview || host.HasDecidedAlone });
        foreach (var job in Jobs.Rows.ToList())
        {
            var isKnown = job.Audit.Distrusted.Contains(e.HostId);
            // A caught host matters only where one host can decide. Banned hosts may also have formed quorums among themselves.
            if (e.CaughtAt is not null && (isKnown || job.Setup.Policy is { Adaptive: null, MinQuorum: > 1 }))
                continue;
            var distrusted = isKnown ? job.Audit.Distrusted : [.. job.Audit.Distrusted, e.HostId];
            Jobs.Set(job.Setup.JobId, job with { Audit = job.Audit with { Distrusted = distrusted, Requests = job.Audit.Requests + 1 } });
        }
    }

    private void Apply(HostsReviewed e)
    {
        foreach (var id in e.HostIds)
            Set(Host(id) with { AwaitsReview = false });
    }

    private void Apply(JobAudited e)
    {
        var (job, count) = (Job(e.JobId), e.Replacements.Count);
        Jobs.Set(e.JobId, job with
        {
            // A replacement counts in the place of the withdrawn unit.
            Retired = job.Retired - new Tally { Units = count, Done = count, Assimilated = count },
            Audit = job.Audit with
            {
                Covered = e.Requests,
                Rounds = job.Audit.Rounds + 1,
                HasBacklog = e.HasBacklog,
                Recomputed = job.Audit.Recomputed + count,
            },
        });
        foreach (var setup in e.Replacements)
            Set(new WorkUnit(e.JobId, setup) { Replicated = true }.WithUnsent(job.Setup.Policy.TargetResults));
    }

    // A failure is charged at once, so that a broken host cannot spoil every unit, and refunded when the program proves to be the cause.
    private void ApplyFailure(ResultReported e)
    {
        var (job, unit) = (Job(e.JobId), Unit(e.JobId, e.Unit));
        if (e.Error is not null)
            Jobs.Set(e.JobId, job with { LastError = e.Error });
        Set(Failed(Host(unit.Results[e.Ordinal].HostId!), job.Setup.Application));
        if (unit.Canonical is not null)
            return;
        var policy = job.Setup.Policy;
        var isAgreed = unit.Results.Count(IsAlike) > 1 || (policy.FailuresMayAgree && Failures.Agree(unit, policy.MinQuorum));
        if (isAgreed || job.ReleasedUnits is not null)
            Set(ExcuseFailures(unit, IsAlike));

        bool IsAlike(UnitResult result) => result.Ordinal == e.Ordinal || Failures.AreAlike(result.Error, e.Error);
    }

    private WorkUnit ExcuseFailures(WorkUnit unit, Func<UnitResult, bool> isExcused)
    {
        foreach (var result in unit.Results.Where(result => result is { Outcome: ResultOutcome.Error, IsExcused: false }).Where(isExcused))
        {
            ChangeQuota(unit, result, DailyQuota.AfterRefund);
            unit = unit.With(result with { IsExcused = true });
        }

        return unit;
    }

    // The unit has a valid result, so its failures were those of their hosts.
    private WorkUnit ChargeFailures(WorkUnit unit)
    {
        foreach (var result in unit.Results.Where(result => result.IsExcused))
        {
            ChangeQuota(unit, result, DailyQuota.AfterFailure);
            unit = unit.With(result with { IsExcused = false });
        }

        return unit;
    }

    private void ChangeQuota(WorkUnit unit, UnitResult result, Func<double, double> change)
    {
        var host = Host(result.HostId!);
        var version = host.Version(Job(unit.JobId).Setup.Application);
        Set(host.With(version with { QuotaShare = change(version.QuotaShare) }));
    }
}
