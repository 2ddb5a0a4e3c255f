using Pipeline.Jobs;
using Pipeline.Simulation.Spec;
using Pipeline.Storage;

namespace Pipeline.Simulation.Running;

/// <summary>
/// Host 0 of a simulation on several instances. While it computes, it also reports progress and publishes outputs: a separate activity
/// could take the slot of a host, and all others would wait for that one.
/// </summary>
internal sealed class LeadHost(LegRunner legs, Publisher publisher, IObjectStore store, TimeProvider time)
{
    /// <summary>Computes the supersteps of host 0.</summary>
    public async Task<LegReport> RunAsync(SimulationSpec spec, LegTask leg, CancellationToken cancellationToken)
    {
        var position = new HostPosition(leg.From, 0, null, new HostTimes(0, 0));
        var published = new PublishedOutputs(leg.From, null);
        await using var progress = new LiveProgress(store, time, new JobRun(leg.JobId, leg.Run), Progress, cancellationToken);
        using var timer = new PeriodicTimer(LiveProgress.Interval, time);
        var publishing = Task.Run(PublishAsync, cancellationToken);
        LegReport report;
        try
        {
            report = await legs.RunAsync(spec, leg, reached => Volatile.Write(ref position, reached), cancellationToken);
        }
        finally
        {
            timer.Dispose();
            await publishing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        if (report.Error is null)
            await publishing;
        return report with { Published = published };

        LiveProgress.Update Progress()
        {
            var (at, figures) = (Volatile.Read(ref position), Volatile.Read(ref published).Figures);
            var note = SimulationProgress.Note(at.Time, spec.Plan.TimeUnit, at.Rate ?? 0, leg.Last - at.Superstep, at.Times, figures);
            return new LiveProgress.Update((int)(at.Superstep - leg.Start), note);
        }

        async Task PublishAsync()
        {
            if (leg.Publish is { } previous)
                published = published with { Figures = (await publisher.PublishAsync(spec, previous, cancellationToken)).Figures };
            try
            {
                while (await timer.WaitForNextTickAsync(cancellationToken))
                {
                    var task = new PublishTask(
                        leg.JobId, leg.Run, leg.Start, published.To, Volatile.Read(ref position).Superstep, false, 0, 0, 0);
                    var (to, figures) = await publisher.PublishAvailableAsync(spec, task with { Hosts = leg.Hosts }, cancellationToken);
                    Volatile.Write(ref published, new PublishedOutputs(to, figures ?? published.Figures));
                }
            }
            catch (Exception e) when (e is StorageException or InvalidDataException)
            {
                // The remaining outputs are published after these supersteps, and an error that persists is reported then.
            }
        }
    }
}

/// <summary>How far a host has computed.</summary>
/// <param name="Superstep">The last superstep.</param>
/// <param name="Time">Simulated time.</param>
/// <param name="Rate">New supersteps per second; null before the first.</param>
/// <param name="Times">Where the time of its task has gone.</param>
internal sealed record HostPosition(long Superstep, double Time, double? Rate, HostTimes Times);

/// <summary>How far outputs are published.</summary>
/// <param name="To">The superstep up to which they are.</param>
/// <param name="Figures">The latest metrics, formatted; null if there are none.</param>
internal sealed record PublishedOutputs(long To, string? Figures);
