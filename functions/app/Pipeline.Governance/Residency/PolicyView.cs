namespace Pipeline.Governance;

/// <summary>The regions where a dataset may be processed.</summary>
/// <param name="Regions">Region names, such as <c>westeurope</c>.</param>
internal sealed record PolicyView(IReadOnlyList<string> Regions);

/// <summary>The effect of a policy change.</summary>
/// <param name="Regions">The regions where the dataset may now be processed; empty means anywhere.</param>
/// <param name="Derived">Existing derived data that inherits the change: datasets, models, results, and the internal data of jobs and
/// streams; at most the first 1,000. Null if there is none.</param>
/// <param name="DerivedCount">The total number of derived items.</param>
/// <param name="Warning">A warning about something that may be unintended; null if there is none.</param>
internal sealed record PolicyChangeView(IReadOnlyList<string> Regions, IReadOnlyList<string>? Derived, int DerivedCount, string? Warning);
