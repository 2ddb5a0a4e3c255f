using System.Collections.Concurrent;
using Pipeline.Jobs;
using Pipeline.Simulation.Planning;
using Pipeline.Simulation.Running;

namespace Pipeline.Simulation;

/// <summary>Does the work of the tasks of a simulation.</summary>
public sealed class SimulationEngine
{
    private readonly LegRunner _legs;
    private readonly Publisher _publisher;
    private readonly FigureReader _figures;
    private readonly LeadHost _lead;
    private readonly InstanceCapacity? _capacity;
    private readonly ConcurrentDictionary<JobRun, LegTask> _running = new();

    internal SimulationEngine(
        RunPlanner planner, LegRunner legs, Publisher publisher, FigureReader figures, LeadHost lead, InstanceCapacity? capacity)
    {
        (Planner, _capacity) = (planner, capacity);
        (_legs, _lead) = (legs, lead);
        (_publisher, _figures) = (publisher, figures);
    }

    internal RunPlanner Planner { get; }

    /// <summary>Checks the spec, notes the versions of the files that it names, chooses what it leaves open, and copies the checkpoint
    /// that the job goes on from, so that it is the job's own.</summary>
    /// <exception cref="SpecException">The spec no longer holds.</exception>
    public Task<SimulationShape> PrepareAsync(JobRun run, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(run);
        return Planner.PrepareAsync(run, cancellationToken);
    }

    /// <summary>Computes a leg on this host.</summary>
    public async Task<LegReport> RunAsync(LegTask leg, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(leg);
        var run = new JobRun(leg.JobId, leg.Run);
        if (!_running.TryAdd(run, leg) && leg.Spreads)
        {
            _capacity?.NoteRefusal();
            return new LegReport(leg.From, false, 0, 0, 0) { Interruption = Interruption.Declined };
        }

        try
        {
            var spec = await Planner.SpecOfAsync(run, cancellationToken);
            spec = spec with { Hosts = leg.Hosts ?? spec.Hosts };
            return leg is { IsDistributed: true, Host: 0 }
                ? await _lead.RunAsync(spec, leg, cancellationToken)
                : await _legs.RunAsync(spec, leg, null, cancellationToken);
        }
        finally
        {
            _running.TryRemove(KeyValuePair.Create(run, leg));
        }
    }

    /// <summary>Publishes the outputs of a leg.</summary>
    public async Task<PublishReport> PublishAsync(PublishTask task, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(task);
        var spec = await Planner.SpecOfAsync(new JobRun(task.JobId, task.Run), cancellationToken);
        return await _publisher.PublishAsync(spec, task, cancellationToken);
    }

    /// <summary>Finds an image of a job: the last run's.</summary>
    /// <returns>Its path in the container of results; null where there is none of that number.</returns>
    public Task<string?> FindFrameAsync(string jobId, int number, CancellationToken cancellationToken) =>
        _publisher.FindFrameAsync(jobId, number, cancellationToken);

    /// <summary>What a job has put out after a superstep; -1 for all.</summary>
    public Task<SimulationFigures> ReadFiguresAsync(string jobId, long after, CancellationToken cancellationToken) =>
        _figures.ReadAsync(jobId, after, cancellationToken);
}
