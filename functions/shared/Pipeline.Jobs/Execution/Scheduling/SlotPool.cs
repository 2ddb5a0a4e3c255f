namespace Pipeline.Jobs;

/// <summary>The slots of all instances together.</summary>
/// <param name="Slots">Their number.</param>
/// <param name="Spares">How many members take a further task while long ones hold their slots.</param>
internal sealed record SlotPool(int Slots, int Spares = 0)
{
    /// <summary>The limit on long tasks for a job that has a running one. Without spare slots, a quarter stays free.</summary>
    public int MaxLong => Spares > 0 ? Slots : Math.Max(1, Slots - Math.Max(1, Slots / 4));

    /// <summary>The limit for a job that has none.</summary>
    public int MaxLongForFirst => Spares > 0 ? Slots + Spares : Math.Max(1, Slots - 1);
}
