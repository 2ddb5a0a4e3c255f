using System.Diagnostics;
using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Simulation.Output;
using Pipeline.Simulation.Ranks;
using Pipeline.Simulation.Spec;
using Pipeline.Storage;

namespace Pipeline.Simulation.Running;

/// <summary>Computes legs. Doing one twice gives the same bits and the same blobs.</summary>
internal sealed class LegRunner(IObjectStore store, CheckpointStore checkpoints, WarmStates<RankGroup> warm, TimeProvider time)
{
    // A checkpoint of a host is one array of bytes.
    private const long MaxStateBytes = 2_000_000_000;

    /// <summary>Computes a leg on this host, and reports each superstep to <paramref name="progress"/>.</summary>
    public async Task<LegReport> RunAsync(
        SimulationSpec spec, LegTask leg, Action<HostPosition>? progress, CancellationToken cancellationToken)
    {
        var watch = Stopwatch.StartNew();
        var computed = 0L;
        var presence = new HostPresence(store, leg, spec.Hosts);
        try
        {
            var group = warm.Take(leg.WarmKey);
            if (group is null || group.Superstep < leg.Checkpoint || group.Superstep > leg.To)
            {
                await presence.StartAsync(cancellationToken);
                group = await RebuildAsync(spec, leg, cancellationToken);
            }
            var exchange = new BlobExchange(store, time, spec, leg, group);
            if (group.Superstep == leg.Start && !group.IsDone)
                await ShowAsync(spec, leg, group, cancellationToken);
            var (firstNew, newSince) = (Math.Max(group.Superstep, leg.From), watch.Elapsed);
            while (group.Superstep < leg.To && !group.IsDone)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (group.Superstep == firstNew)
                    newSince = watch.Elapsed;
                await exchange.ExchangeAsync(cancellationToken);
                group.Step();
                computed++;
                if (group.Superstep % spec.Outputs.Every == 0 && group.Superstep < leg.Last && !group.IsDone)
                {
                    // On several instances outputs are published at once, before the check below.
                    if (leg.IsDistributed && group.FindNonFinite() is not null)
                        break;
                    await ShowAsync(spec, leg, group, cancellationToken);
                }
                progress?.Invoke(new HostPosition(group.Superstep, group.Time, Rate(group.Superstep - firstNew, watch.Elapsed - newSince)));
            }
            var rate = Rate(group.Superstep - firstNew, watch.Elapsed - newSince);
            if (group.FindNonFinite() is not null)
                return await ExplainAsync(spec, leg, presence, watch, cancellationToken);
            var done = group.IsDone || group.Superstep == leg.Last;
            if (leg.Save || done)
                await checkpoints.WriteAsync(leg.JobId, leg.Run, group.Superstep, leg.Host, spec.Hosts, group.Save(), cancellationToken);
            if (done)
            {
                await exchange.ExchangeAsync(cancellationToken);
                group.Finish();
                await ShowAsync(spec, leg, group, cancellationToken);
            }
            else
            {
                // Twice its state: programs have buffers of the same size besides.
                warm.Keep(leg.WarmKey, group, 2 * group.StateBytes);
            }
            return new LegReport(group.Superstep, done, group.Time, watch.Elapsed.TotalSeconds, computed) { Rate = rate };
        }
        catch (LostException e)
        {
            await presence.StopAsync(cancellationToken);
            return new LegReport(leg.From, false, 0, watch.Elapsed.TotalSeconds, computed, e.Message, e.IsCheckpoint);
        }
        catch (SimulationException e)
        {
            return await FailAsync(leg, presence, watch, computed, e.Message, e.Advice, cancellationToken);
        }
    }

    private static double? Rate(long supersteps, TimeSpan elapsed) =>
        supersteps > 0 && elapsed > TimeSpan.Zero ? supersteps / elapsed.TotalSeconds : null;

    private async Task<RankGroup> RebuildAsync(SimulationSpec spec, LegTask leg, CancellationToken cancellationToken)
    {
        var (first, count) = spec.RanksOf(leg.Host);
        var group = new RankGroup(spec.Plan.Create, spec.Ranks, first, count);
        if (group.StateBytes > MaxStateBytes)
            throw new SimulationException($"The {count} ranks of host {leg.Host} have {ByteSize.Format(group.StateBytes)} of state; the checkpoint limit is {ByteSize.Format(MaxStateBytes)}. Use more hosts, or a coarser grid.");
        if (leg.Checkpoint > 0)
            group.Restore(await checkpoints.ReadAsync(leg.JobId, leg.Run, leg.Checkpoint, cancellationToken));
        group.Begin();
        return group;
    }

    private Task ShowAsync(SimulationSpec spec, LegTask leg, RankGroup group, CancellationToken cancellationToken) => store.WriteAsync(
        SimulationFiles.Output(leg.JobId, leg.Run, group.Superstep, leg.Host), SnapshotFormat.Write(group.Show(spec.Outputs.NeedsFields)),
        cancellationToken);

    // Looking at every value after every superstep would cost as much as some programs' computing. So one looks at a leg's end, and
    // only if something is wrong the supersteps since the checkpoint are computed once more to find the first.
    private async Task<LegReport> ExplainAsync(
        SimulationSpec spec, LegTask leg, HostPresence presence, Stopwatch watch, CancellationToken cancellationToken)
    {
        var group = await RebuildAsync(spec, leg, cancellationToken);
        var exchange = new BlobExchange(store, time, spec, leg, group);
        string? where;
        while ((where = group.FindNonFinite()) is null)
        {
            await exchange.ExchangeAsync(cancellationToken);
            group.Step();
        }
        var step = group.Superstep * spec.InnerSteps;
        return await FailAsync(leg, presence, watch, 0,
            string.Create(CultureInfo.InvariantCulture,
                $"After step {step} (superstep {group.Superstep}, time {group.Time:g6}) {where}: the simulation has diverged."),
            "Use a smaller time step or smoother initial values; the outputs so far are in the result folder.", cancellationToken);
    }

    private static async Task<LegReport> FailAsync(
        LegTask leg, HostPresence presence, Stopwatch watch, long computed, string message, string? advice,
        CancellationToken cancellationToken)
    {
        await presence.StopAsync(cancellationToken);
        return new LegReport(leg.From, false, 0, watch.Elapsed.TotalSeconds, computed, Error: new JobError(message, $"host {leg.Host}", Advice: advice));
    }
}
