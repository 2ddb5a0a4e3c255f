using Pipeline.Grid.Scheduling;

namespace Pipeline.Grid.Wire;

/// <summary>The outcomes of a host's reports.</summary>
/// <param name="Answers">One per report, in the same order.</param>
internal sealed record ReportAnswers(IReadOnlyList<ReportAnswer> Answers);
