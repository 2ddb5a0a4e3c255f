using Pipeline.Grid.Units;

namespace Pipeline.Grid.Journaling;

/// <summary>The first line of a journal's file.</summary>
/// <param name="WrittenAt">The time on its instance.</param>
/// <param name="LogPosition">The last commit that its instance had read.</param>
internal sealed record JournalHeader(DateTimeOffset WrittenAt, long LogPosition)
{
    /// <summary>The number of this version of the file.</summary>
    public long Write { get; init; }

    /// <summary>The numbers of the units whose results only this journal may send, by job; null for none.</summary>
    public Dictionary<string, int[]>? Leases { get; init; }

    /// <summary>The same for the units that it leases unless another journal has them too.</summary>
    public Dictionary<string, int[]>? Claims { get; init; }

    /// <summary>Whether another instance has ended the journal, so that these entries are its last and its leases are void.</summary>
    public bool IsSealed { get; init; }

    public static Dictionary<string, int[]>? ByJob(IReadOnlyCollection<UnitKey> units) =>
        units.Count == 0 ? null : units.GroupBy(unit => unit.JobId, unit => unit.Number).ToDictionary(job => job.Key, job => job.ToArray());

    public static IEnumerable<UnitKey> UnitsOf(Dictionary<string, int[]>? byJob) =>
        (byJob ?? []).SelectMany(job => job.Value, (job, number) => new UnitKey(job.Key, number));

    public bool HoldsUnits() => !IsSealed && (Leases ?? Claims) is not null;
}
