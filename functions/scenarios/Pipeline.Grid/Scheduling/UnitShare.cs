namespace Pipeline.Grid.Scheduling;

/// <summary>The units that one of several instances prefers to lease, so that their claims seldom collide.</summary>
/// <param name="Rank">Its place among them, from 0.</param>
/// <param name="Instances">How many they are.</param>
internal sealed record UnitShare(int Rank, int Instances)
{
    // Beyond so many units, the others have fallen behind.
    private const int MaxSkipped = 4_096;

    public static UnitShare All { get; } = new(0, 1);

    /// <summary>Its own among the first units of a queue; none if it has no preference.</summary>
    public IEnumerable<int> Of(IEnumerable<int> queue) =>
        Instances == 1 ? [] : queue.Take(MaxSkipped).Where(number => number % Instances == Rank);
}
