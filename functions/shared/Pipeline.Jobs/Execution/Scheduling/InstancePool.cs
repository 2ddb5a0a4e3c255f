namespace Pipeline.Jobs;

/// <summary>The instances that can run peers: a simulation's hosts, or a training's workers.</summary>
/// <param name="Count">How many there are; null if the app adds them as needed.</param>
/// <param name="Slots">How many peers they run at once. With more, the job needs further instances.</param>
/// <param name="Cores">The cores of the smallest.</param>
/// <param name="Memory">The memory budget of the smallest.</param>
internal sealed record InstancePool(int? Count, int Slots, int Cores, long Memory)
{
    // What `auto` asks of an app that scales out, unless the memory needs more.
    private const int MaxElasticHosts = 16;

    /// <summary>The most hosts that are worth trying for speed.</summary>
    public int MaxHosts => Count ?? MaxElasticHosts;

    /// <summary>The seconds that it costs to start tasks on further instances, which may have to start first.</summary>
    public double StartSeconds => Count is null ? 60 : 4;

    /// <summary>How many of some peers run on one instance at the same time.</summary>
    public int PeersPerInstance(int peers) => Count is { } count && peers <= Slots ? (peers + count - 1) / count : 1;

    public static async Task<InstancePool> FindAsync(
        Topology? topology, TaskPlacement placement, InstanceMemory own, CancellationToken ct, IReadOnlyList<string>? labels = null)
    {
        if (topology is not { IsSingleProcess: false }) return new(1, int.MaxValue, Environment.ProcessorCount, own.Capacity);
        if (await placement.FindMembersAsync(labels ?? [], ct) is not { Count: > 0 } members)
            return new(null, 0, Environment.ProcessorCount, own.Capacity);
        var memory = members.Min(member => member.Memory is { } bytes ? new InstanceMemory(bytes).Capacity : own.Capacity);
        return new(members.Count, members.Sum(member => member.Slots), members.Min(member => member.Cpus ?? 1), memory);
    }
}
