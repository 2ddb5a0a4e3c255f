namespace Pipeline.Grid.Applications.Modules;

/// <summary>A module's run on a work unit.</summary>
internal interface IModuleComputation : IGridComputation
{
    /// <summary>What the module did besides its result; null until the module has ended by itself.</summary>
    ModuleReport? Report { get; }
}

/// <summary>What the author of a module wants to know of a run.</summary>
/// <param name="Failure">Why the module failed; null if the module has a result.</param>
/// <param name="ErrorOutput">The end of standard error.</param>
/// <param name="Seconds">The time that the module ran, without its compilation.</param>
/// <param name="MemoryBytes">The size of the module's memory at the end. A memory never shrinks.</param>
/// <param name="MissingFiles">The first paths that the module tried to open, and did not find.</param>
internal sealed record ModuleReport(
    string? Failure, string ErrorOutput, double Seconds, long MemoryBytes, IReadOnlyList<string> MissingFiles)
{
    /// <summary>The first files that the module left outside <c>tmp</c>, and that are not in its result.</summary>
    public IReadOnlyList<string> DiscardedFiles { get; init; } = [];
}
