namespace Pipeline.Embedded.Volunteer;

/// <summary>A computation whose steps also take time for other things than its work unit, such as starting a sandbox.</summary>
internal interface ITimedComputation
{
    /// <summary>The time that those things have taken so far. It earns no credit.</summary>
    TimeSpan Overhead { get; }
}
