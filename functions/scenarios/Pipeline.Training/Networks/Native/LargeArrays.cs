namespace Pipeline.Training;

/// <summary>
/// Frees the arrays of gradients, checkpoints and samples in time. The garbage collector does not see what PyTorch and LightGBM hold, so
/// it would let them pile up beyond a small instance's memory.
/// </summary>
internal static class LargeArrays
{
    private const long MinGarbage = 64 << 20;
    private const int MemoryPerGarbage = 32;

    private static long s_allocated;

    /// <summary>Returns garbage to the system, if enough has been allocated since the last time.</summary>
    public static void Collect()
    {
        var allocated = GC.GetTotalAllocatedBytes();
        if (allocated - Volatile.Read(ref s_allocated) < Math.Max(MinGarbage, InstanceMemory.Shared.ProcessBytes / MemoryPerGarbage))
            return;
        Volatile.Write(ref s_allocated, allocated);
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }

    /// <summary>
    /// Continues on an empty stack. A continuation runs within the call that has completed its task, and would keep that call's buffers
    /// alive for as long as it computes.
    /// </summary>
    public static async Task LeaveBehindAsync(Network network)
    {
        if (network.IsLarge) await Task.Yield();
    }

    /// <summary>Frees the native heap too, before a large network's work of another kind.</summary>
    public static void MakeRoom(Network network)
    {
        if (network.IsLarge) MakeRoom();
    }

    /// <summary>The same before photos are decoded, each of which may unfold to 100 MB.</summary>
    public static void MakeRoom()
    {
        Collect();
        NativeHeap.Trim();
    }
}
