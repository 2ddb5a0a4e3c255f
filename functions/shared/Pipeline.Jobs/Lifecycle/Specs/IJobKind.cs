using Microsoft.DurableTask.Client;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>What a scenario's room tells about its kind of job, so that <see cref="JobService"/> can handle all kinds alike.</summary>
public interface IJobKind
{
    /// <summary>The word in a spec's <c>kind</c>.</summary>
    string Kind { get; }

    /// <summary>The function name of the orchestrator, which takes a <see cref="JobInput"/> and returns a <see cref="JobOutput"/>.</summary>
    string Orchestrator { get; }

    /// <summary>The orchestrator of this kind's jobs before it shared <see cref="Orchestrator"/> with another kind; null where that never changed.</summary>
    string? FormerOrchestrator => null;

    /// <summary>The fields of its specs, those of the envelope first (<see cref="JobSpec.Fields"/>).</summary>
    SpecTable Fields { get; }

    /// <summary>Checks a spec against its rules and the data that it names.</summary>
    /// <exception cref="SpecException">It is not valid; all faults at once.</exception>
    Task ValidateAsync(JobSpec spec, CancellationToken cancellationToken);

    /// <summary>Tells how the job would run, without running it.</summary>
    /// <exception cref="SpecException">It is not valid; all faults at once.</exception>
    Task<JobPlan> PlanAsync(JobSpec spec, CancellationToken cancellationToken);

    /// <summary>All data that the spec reads and writes, models too, for the rules about data.</summary>
    /// <param name="spec">The spec.</param>
    /// <param name="by">Whose it is.</param>
    /// <exception cref="SpecException">It is not valid.</exception>
    DataUse Use(JobSpec spec, string by);
}

internal static class JobKinds
{
    /// <summary>The kind of job that an orchestration runs; null for a part of a job, and for what is none.</summary>
    /// <param name="kinds">All kinds, of which the first with an orchestrator has the jobs that do not tell theirs.</param>
    /// <param name="orchestration">The orchestration, with its input.</param>
    public static IJobKind? Of(this IEnumerable<IJobKind> kinds, OrchestrationMetadata orchestration)
    {
        if (Same(RejectedJobOrchestrator.Name, orchestration.Name))
            return kinds.FirstOrDefault(kind => kind.Kind == orchestration.ReadInputAs<JobInput>()?.Kind);
        IJobKind? first = null;
        foreach (var kind in kinds.Where(k => Same(k.Orchestrator, orchestration.Name) || Same(k.FormerOrchestrator, orchestration.Name)))
        {
            if (orchestration.ReadInputAs<JobInput>()?.Kind == kind.Kind)
                return kind;
            first ??= kind;
        }
        return first;
    }

    private static bool Same(string? a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);
}

/// <summary>Tells the API about the specs of jobs.</summary>
internal sealed class JobSpecKinds(IEnumerable<IJobKind> kinds) : ISpecKinds
{
    public IEnumerable<SpecKind> Kinds => kinds.Select(k => new SpecKind(k.Kind, k.Fields));
}
