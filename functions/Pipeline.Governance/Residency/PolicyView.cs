namespace Pipeline.Governance;

/// <summary>Where a dataset may be processed.</summary>
/// <param name="Regions">Names of regions, such as <c>westeurope</c>.</param>
public sealed record PolicyView(IReadOnlyList<string> Regions);

/// <summary>What a change of a policy does.</summary>
/// <param name="Regions">Where the dataset may be processed now; empty for anywhere.</param>
/// <param name="Derived">What was made of the dataset before and follows it: datasets, models, results, and what jobs and streams keep for
/// themselves; at most the first 1,000. Null for nothing.</param>
/// <param name="DerivedCount">How much that is.</param>
/// <param name="Warning">What may not be as it was meant; null for nothing.</param>
public sealed record PolicyChangeView(IReadOnlyList<string> Regions, IReadOnlyList<string>? Derived, int DerivedCount, string? Warning);
