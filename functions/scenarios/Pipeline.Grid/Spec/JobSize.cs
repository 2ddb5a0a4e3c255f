namespace Pipeline.Grid.Splitting;

/// <summary>How much work a job is.</summary>
/// <param name="Units">Its work units.</param>
/// <param name="Flops">The operations of all units.</param>
/// <param name="MemoryBytes">The max memory of a unit.</param>
/// <param name="DiskBytes">The max disk space of a unit.</param>
internal readonly record struct JobSize(int Units, double Flops, long MemoryBytes, long DiskBytes);
