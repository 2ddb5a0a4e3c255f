namespace Pipeline;

/// <summary>Cores and bytes of memory that a task reserves, or that an instance has.</summary>
internal readonly record struct Resources(int Cpus, long Memory)
{
    /// <summary>What this process may use; in a container, by its limits.</summary>
    public static Resources OfMachine { get; } = new(Environment.ProcessorCount, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    public static Resources operator +(Resources a, Resources b) => new(a.Cpus + b.Cpus, a.Memory + b.Memory);

    public static Resources operator -(Resources a, Resources b) => new(a.Cpus - b.Cpus, a.Memory - b.Memory);

    public bool FitsIn(Resources available) => Cpus <= available.Cpus && Memory <= available.Memory;

    public override string ToString()
    {
        var cores = Cpus == 1 ? "1 core" : $"{Cpus} cores";
        if (Memory == 0)
            return cores;
        var memory = $"{ByteSize.Format(Memory)} of memory";
        return Cpus == 0 ? memory : $"{cores} and {memory}";
    }
}
