using Pipeline.Grid.Scheduling;

namespace Pipeline.Grid.Wire;

/// <summary>A host's reports on finished tasks.</summary>
/// <param name="Reports">1 to 200 reports.</param>
internal sealed record ReportRequest(IReadOnlyList<ResultReport> Reports);
