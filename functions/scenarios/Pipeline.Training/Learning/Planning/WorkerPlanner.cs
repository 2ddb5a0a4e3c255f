using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Checks that a training fits the app's instances, and chooses its workers if the spec leaves them open.</summary>
internal sealed class WorkerPlanner(
    PeerExchange peers, TaskPlacement? placement = null, Topology? topology = null, InstanceMemory? memory = null, SlotLedger? slots = null,
    InstanceCapacity? capacity = null, PoolPlacement? pools = null)
{
    // The estimates are rough, and instances cost money, so fewer workers win unless they are this much slower than the best.
    private const double Tolerance = 1.2;

    // The members of a cluster are running anyway.
    private const double ClusterTolerance = 1.05;

    // At each epoch's end, tasks that must run together start twice.
    private const double EpochSeconds = 1;

    private static readonly ExchangeCost s_inMemory = new(1e-4, 1e-9);

    private InstanceMemory Memory => memory ?? InstanceMemory.Shared;

    private bool IsSingleProcess => topology is not { IsSingleProcess: false };

    /// <summary>Whether workers use a channel even in one process, because storing each round's gradients would be a waste.</summary>
    public static bool NeedsChannel(Network network) => network.IsLarge || network.Frozen.Weights > 0;

    /// <summary>The fewest workers that are nearly as fast as any number up to a maximum.</summary>
    public static int Fastest(
        RoundCost cost, ExchangeCost exchange, int rounds, double overheadSeconds, int max, double tolerance = Tolerance)
    {
        var seconds = Enumerable.Range(1, max).Select(workers =>
            (rounds * (cost.ComputeSeconds(workers) + cost.ExchangeSeconds(workers, exchange))) + (workers > 1 ? overheadSeconds : 0))
            .ToList();
        var enough = tolerance * seconds.Min();
        return seconds.FindIndex(estimate => estimate <= enough) + 1;
    }

    /// <summary>Checks what is known before any row is read.</summary>
    /// <exception cref="SpecException">It cannot fit.</exception>
    public async Task CheckAsync(TrainingPlan plan, TrainingPrograms programs, CancellationToken ct)
    {
        var pool = await FindPoolAsync(plan.Spec, ct);
        var bytesPerRow = SampleReader.Empty(plan.Spec.Data).Stride * (plan.Spec.Data.Sample ?? 1);
        if (plan.Tasks.Any(task => task.Rows() * bytesPerRow > Math.Min(pool.Memory, Array.MaxLength)))
        {
            throw new SpecException("/data/dataset", $"A part of '{plan.Spec.Data.Dataset}' cannot be split, and its samples would not "
                + "fit an instance. Load it into a table first, with CREATE TABLE … AS.");
        }

        foreach (var spec in plan.Trials?.Select(trial => trial.Spec) ?? [plan.Spec])
        {
            var trial = plan with { Spec = spec };
            if (trial.BuildNetwork(programs) is { } network) NetworkMemory.Check(trial, network, pool);
            else if (spec.Data.Where is null && !await IsOnPoolAsync(spec, ct)) EstimatorMemory.Check(trial, pool);
        }
    }

    /// <summary>The job's choices with the number of workers.</summary>
    /// <exception cref="TrainingException">An estimator does not fit.</exception>
    public async Task<TrainingChoices> ChooseAsync(TrainingJob job, CancellationToken ct)
    {
        var choices = job.Index.Choices!;
        if ((job.Spec.Model.IsEstimator || TrainingChoices.ChoosesWorkers(job.Spec)) && await IsOnPoolAsync(job.Spec, ct))
            return choices.Workers == 1 ? choices : Chosen(1, "several would exchange every round through the app");
        if (job.Spec.Model.IsEstimator)
        {
            var needed = EstimatorMemory.CountWorkers(job, await FindPoolAsync(job.Spec, ct));
            return needed == 1 ? choices : Chosen(needed, "fewer instances cannot hold the rows");
        }

        var isLarge = job.Network.IsLarge;
        if (!TrainingChoices.ChoosesWorkers(job.Spec) || (!isLarge && (IsSingleProcess || choices.Workers == 1))) return choices;
        var pool = await FindPoolAsync(job.Spec, ct);
        var max = Math.Min(job.SliceCount, MaxWorkers(pool, NetworkMemory.Of(job.Spec, job.Network)));
        if (max == 1) return Chosen(1, "the app has no core, slot or memory for more");
        var cost = ComputeThreads.Run(job.Network, () => RoundCost.Measure(job));
        LargeArrays.MakeRoom(job.Network);
        var (transport, exchange) = await MeasureExchangeAsync(job.Run, ct);
        var (overhead, tolerance) = (IsSingleProcess, pool.Count) switch
        {
            (true, _) => (0, Tolerance),
            (_, null) => (pool.StartSeconds + (job.Spec.Epochs * EpochSeconds), Tolerance),
            _ => (job.Spec.Epochs * EpochSeconds, ClusterTolerance),
        };
        return Chosen(Fastest(cost, exchange, job.Index.Rounds, overhead, max, tolerance), string.Create(CultureInfo.InvariantCulture,
            $"each of {job.Index.Rounds:N0} rounds takes {1000 * cost.ComputeSeconds(1):N0} ms on one core, and an exchange about "
            + $"{1000 * cost.ExchangeSeconds(2, exchange):N0} ms through {transport}"));

        TrainingChoices Chosen(int workers, string reason) =>
            choices with { Workers = workers, WorkersReason = $"Chose {ReadReport.Plural(workers, "worker")}: {reason}." };
    }

    /// <summary>Whether the workers of a job in one process need a channel, and can all run at once.</summary>
    public async Task<bool> HasChannelAsync(TrainingJob job, CancellationToken ct) =>
        job.Spec.IsExact && NeedsChannel(job.Network) && job.Spec.Workers <= (await FindPoolAsync(job.Spec, ct)).Slots;

    /// <summary>Takes the memory of a large network's worker from the instance's budget; null for a small one.</summary>
    public async Task<InstanceMemory.Lease?> LeaseAsync(TrainingJob job, CancellationToken ct)
    {
        var bytes = NetworkMemory.Of(job.Spec, job.Network);
        return job.Network.IsLarge ? await Memory.LeaseAsync(bytes, bytes, ct) : null;
    }

    /// <summary>Reserves this instance for a worker that fills it; null if other work holds its memory, so that another should.</summary>
    public async Task<InstanceMemory.Lease?> TryLeaseInstanceAsync(CancellationToken ct)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var lease = Memory.LeaseAsync(Memory.MaxLease, Memory.MaxLease, cancellation.Token);
        await cancellation.CancelAsync();
        await ((Task)lease).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (lease.IsCompletedSuccessfully) return await lease;
        capacity?.NoteRefusal();
        return null;
    }

    private static int MaxWorkers(InstancePool pool, long bytes) => pool.Count is { } count
        ? Math.Clamp(count * (int)Math.Clamp(pool.Memory / bytes, 1, pool.Cores), 1, Math.Max(1, pool.Slots))
        : pool.MaxHosts;

    private async Task<bool> IsOnPoolAsync(TrainingSpec spec, CancellationToken ct) =>
        pools is not null && await pools.UsesPoolsAsync(spec.Requires ?? [], ct);

    private async Task<InstancePool> FindPoolAsync(TrainingSpec spec, CancellationToken ct)
    {
        var pool = await InstancePool.FindAsync(topology, placement ?? new(), Memory, ct, spec.Requires);
        return IsSingleProcess && slots is not null && await slots.ReadPoolAsync(ct) is { } own ? pool with { Slots = own.Slots } : pool;
    }

    private async Task<(string Transport, ExchangeCost Cost)> MeasureExchangeAsync(JobRun run, CancellationToken ct)
    {
        if (IsSingleProcess) return (LocalTransport.TransportName, s_inMemory);
        return await ExchangeCost.MeasureOrFallBackAsync(peers, (await peers.ChooseAsync(run, ct)).Current, $"{run.Folder}probe/", ct);
    }
}
