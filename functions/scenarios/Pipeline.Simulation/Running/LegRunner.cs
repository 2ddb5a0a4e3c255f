using System.Diagnostics;
using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Simulation.Planning;
using Pipeline.Simulation.Ranks;
using Pipeline.Simulation.Spec;
using Pipeline.Storage;

namespace Pipeline.Simulation.Running;

/// <summary>Computes legs. Doing one twice gives the same bits and the same blobs.</summary>
internal sealed class LegRunner(
    IObjectStore store, CheckpointStore checkpoints, WarmStates<RankGroup> warm, PeerExchange peers, TimeProvider time,
    InstanceMemory? memory = null)
{
    /// <summary>Computes a leg on this host, and reports each superstep to <paramref name="progress"/>.</summary>
    public async Task<LegReport> RunAsync(SimulationSpec spec, LegTask leg, Action<HostPosition>? progress, CancellationToken ct)
    {
        var run = new HostRun(spec, leg, new HostPresence(store, time, leg, spec.Hosts, spec.PeerTimeout), progress);
        try
        {
            return await ComputeAsync(run, ct);
        }
        catch (Exception e) when (run.ReportOf(e) is { } report)
        {
            await run.Presence.StopAsync(ct);
            return report;
        }
    }

    private static void CheckFinite(HostRun run, RankGroup group)
    {
        if (group.FindNonFinite() is not { } where) return;
        // Checking after every superstep would cost as much as some programs' computing, so that is done only to find the first.
        if (!run.Leg.ChecksEveryStep) throw new NotFiniteNumberException($"{where}: the simulation has diverged.");
        throw new SimulationException(
            string.Create(CultureInfo.InvariantCulture, $"After step {run.Spec.StepOf(group.Superstep)} (superstep {group.Superstep}, "
                + $"time {group.Time:g6}) {where}: the simulation has diverged."),
            "Use a smaller time step or smoother initial values; the outputs so far are in the result folder.");
    }

    private async Task<LegReport> ComputeAsync(HostRun run, CancellationToken ct)
    {
        var (spec, leg) = (run.Spec, run.Leg);
        var group = TakeWarm(leg);
        var bytes = LayoutMemory.HostBytes(spec.Plan, spec.Layout);
        using var lease = memory is null || bytes < InstanceMemory.Unit / 4 ? null : await memory.LeaseAsync(bytes, bytes, ct);
        if (group is null) await run.Presence.StartAsync(ct);
        await using var channel = await OpenAsync(spec, leg, ct);
        group ??= await RebuildAsync(spec, leg, ct);
        using var exchange = new SuperstepExchange(channel, run.Presence, spec, group);
        if (group.Superstep == leg.Start && !group.IsDone) await ShowAsync(spec, leg, group, ct);
        var position = await StepAsync(run, group, exchange, ct);
        CheckFinite(run, group);
        var done = group.IsDone || group.Superstep == leg.Last;
        if (leg.Save || done) await checkpoints.WriteAsync(leg, spec.Hosts, group, ct);
        if (done)
        {
            await exchange.ExchangeAsync(ct);
            group.Finish();
            await ShowAsync(spec, leg, group, ct);
        }
        else
        {
            // If the program does not say, it probably has buffers of the size of its state.
            warm.Keep(leg.WarmKey, group, Math.Max(bytes, 2 * group.StateBytes));
        }

        return new LegReport(group.Superstep, done, group.Time, run.Seconds, run.Computed) { Rate = position.Rate, Times = position.Times };
    }

    private async Task<HostPosition> StepAsync(HostRun run, RankGroup group, SuperstepExchange exchange, CancellationToken ct)
    {
        var (spec, leg) = (run.Spec, run.Leg);
        var position = new HostPosition(group.Superstep, group.Time, null, new HostTimes(0, 0));
        var (firstNew, newSince) = (Math.Max(group.Superstep, leg.From), run.Seconds);
        while (group.Superstep < leg.To && !group.IsDone)
        {
            ct.ThrowIfCancellationRequested();
            if (leg.ChecksEveryStep) CheckFinite(run, group);
            var start = run.Seconds;
            await exchange.ExchangeAsync(ct);
            var received = run.Seconds;
            if (group.Superstep == firstNew) newSince = received;
            group.Step();
            // The first exchange waits for the other hosts to start.
            var times = new HostTimes(run.Seconds - received, run.Computed++ == 0 || spec.Hosts == 1 ? 0 : received - start);
            if (group.Superstep % spec.Outputs.Every == 0 && group.Superstep < leg.Last && !group.IsDone)
            {
                // On several instances outputs are published at once, before the check at the end.
                if (leg.IsDistributed) CheckFinite(run, group);
                await ShowAsync(spec, leg, group, ct);
            }

            double? rate = group.Superstep > firstNew ? (group.Superstep - firstNew) / Math.Max(run.Seconds - newSince, 1e-7) : null;
            position = new HostPosition(group.Superstep, group.Time, rate, position.Times.Add(times));
            run.Progress?.Invoke(position);
        }

        return position;
    }

    // Only blobs keep the messages that a host needs to start anywhere but where the others do.
    private RankGroup? TakeWarm(LegTask leg)
    {
        var last = leg.Transport is null or BlobTransport.TransportName ? leg.To : leg.From;
        return warm.Take(leg.WarmKey) is { } group && group.Superstep >= leg.Checkpoint && group.Superstep <= last ? group : null;
    }

    private Task<IPeerChannel> OpenAsync(SimulationSpec spec, LegTask leg, CancellationToken ct)
    {
        var session = leg.From.ToString("D12", CultureInfo.InvariantCulture);
        var group =
            new PeerGroup(SimulationFiles.Messages(leg.JobId, leg.Run, leg.Attempt), session, leg.Host) { IsLocal = !leg.IsDistributed };
        return peers.OpenAsync(spec.Hosts > 1 && leg.Transport is { } name ? name : BlobTransport.TransportName, group, ct);
    }

    private async Task<RankGroup> RebuildAsync(SimulationSpec spec, LegTask leg, CancellationToken ct)
    {
        var (first, count) = spec.RanksOf(leg.Host);
        var group = new RankGroup(spec.Plan.Create, spec.Ranks, first, count);
        if (leg.Checkpoint > 0) await checkpoints.RestoreAsync(leg, spec, group, ct);
        group.Begin();
        return group;
    }

    private Task ShowAsync(SimulationSpec spec, LegTask leg, RankGroup group, CancellationToken ct) => store.StreamAsync(
        SimulationFiles.Output(leg.JobId, leg.Run, group.Superstep, leg.Host, leg.Hosts),
        file => group.Show(file, spec.Outputs.NeedsFields), ct);

    private sealed record HostRun(SimulationSpec Spec, LegTask Leg, HostPresence Presence, Action<HostPosition>? Progress)
    {
        private readonly Stopwatch _watch = Stopwatch.StartNew();

        public double Seconds => _watch.Elapsed.TotalSeconds;

        public long Computed { get; set; }

        /// <summary>Null for an exception after which the task is retried.</summary>
        public LegReport? ReportOf(Exception exception)
        {
            var lost = new LegReport(Leg.From, false, 0, Seconds, Computed, exception.Message);
            return exception switch
            {
                LostException e => lost with { CheckpointDamaged = e.IsCheckpoint },
                ExchangeException => lost with { Interruption = Interruption.Disconnected },
                NotFiniteNumberException => lost with { Interruption = Interruption.Diverged },
                HostsAbsentException e => Failed(e.Message, e.Advice) with { Interruption = Interruption.HostsAbsent },
                SimulationException e => Failed(e.Message, e.Advice),
                OutOfMemoryException => lost with { Lost = $"Host {Leg.Host} ran out of memory. Use more hosts, or a smaller problem." },
                _ => null,
            };

            LegReport Failed(string message, string? advice) =>
                lost with { Lost = null, Error = new JobError(message, $"host {Leg.Host}", Advice: advice) };
        }
    }
}
