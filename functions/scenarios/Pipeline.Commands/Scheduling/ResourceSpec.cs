using System.Globalization;
using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>What follows from <c>cpus</c> and <c>memory</c> in a spec.</summary>
internal static class ResourceSpec
{
    private static readonly string[] s_threadVariables =
    [
        "OMP_NUM_THREADS", "OPENBLAS_NUM_THREADS", "MKL_NUM_THREADS", "NUMEXPR_NUM_THREADS", "NUMBA_NUM_THREADS", "RAYON_NUM_THREADS",
        "JULIA_NUM_THREADS", "GOMAXPROCS", "PIPELINE_CPUS",
    ];

    /// <summary>What a task reserves, or a host of a gang.</summary>
    public static Resources Needs(this CommandSpec spec)
    {
        var ranks = spec.Gang?.RanksOf(0) ?? 1;
        return new Resources(ranks * (spec.Cpus ?? 0), ranks * (spec.Memory ?? 0));
    }

    /// <summary>How many of a job's tasks a member can run at a time.</summary>
    public static int TasksOn(this CommandSpec spec, ClusterMember member)
    {
        var needs = spec.Needs();
        var byCores = needs.Cpus == 0 ? member.Slots : (member.Cpus ?? 0) / needs.Cpus;
        var byMemory = needs.Memory == 0 ? member.Slots : (member.Memory ?? 0) / needs.Memory;
        return (int)Math.Min(member.Slots, Math.Min(byCores, byMemory));
    }

    public static void SetThreads(this ProcessScope scope, CommandSpec spec)
    {
        if (spec.Cpus is not { } cpus)
            return;
        foreach (var name in s_threadVariables)
            scope.Defaults[name] = cpus.ToString(CultureInfo.InvariantCulture);
    }

    /// <exception cref="SpecException">Too few instances could ever start a task.</exception>
    public static async Task CheckAsync(CommandSpec spec, TaskPlacement placement, CancellationToken ct)
    {
        var needs = spec.Needs();
        if (needs == default)
            return;
        var members = await placement.FindMembersAsync(spec.Requires, ct);
        var sizes = members?.Select(member => new Resources(member.Cpus ?? 0, member.Memory ?? 0)).ToList() ?? [Resources.OfMachine];
        var hosts = Math.Min(spec.Gang?.Hosts ?? 1, sizes.Count);
        if (sizes.Count(needs.FitsIn) >= hosts)
            return;
        var field = sizes.Count(size => size.Cpus >= needs.Cpus) < hosts ? "cpus" : "memory";
        throw new SpecException($"/{field}", $"{(spec.Gang is null ? "A task needs" : "The ranks of a host need")} {needs}, but "
            + $"{(members is null ? "this machine has" : "the members have")} {string.Join("; ", sizes.Distinct())}. Lower '{field}'.");
    }
}
