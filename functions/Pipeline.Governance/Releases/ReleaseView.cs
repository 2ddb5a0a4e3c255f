using System.Text.Json;

namespace Pipeline.Governance;

/// <summary>An approved release, and what its dataset's budget has left.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Dataset">The dataset whose totals it gives.</param>
/// <param name="To">The regions that may have them.</param>
/// <param name="ApprovedAt">When it was approved.</param>
/// <param name="ApprovedBy">By whom.</param>
/// <param name="ShownFrom">How many members a group needs, more or less, to be shown: k, and a margin for the noise.</param>
/// <param name="Margins">How far its counts and sums may be off because of noise. Averages depend on the size of a group.</param>
/// <param name="NextAnswer">When the answer changes next.</param>
/// <param name="Budget">The budget that all releases of the dataset share.</param>
/// <param name="Spec">What was approved.</param>
public sealed record ReleaseView(
    string Name, string Dataset, IReadOnlyList<string> To, DateTimeOffset ApprovedAt, string ApprovedBy, int ShownFrom, IReadOnlyList<ReleaseMargin> Margins,
    DateTimeOffset NextAnswer, BudgetView? Budget, JsonElement Spec);

/// <summary>How far a column of a release may be off.</summary>
/// <param name="Column">The column.</param>
/// <param name="Margin">With 95 % probability, no total of one region is further off.</param>
public sealed record ReleaseMargin(string Column, double Margin);

/// <summary>The budget of a dataset.</summary>
/// <param name="Epsilon">What all answers may take together in one period.</param>
/// <param name="Period">The period, such as <c>30d</c>.</param>
/// <param name="Spent">What they took in the last one.</param>
public sealed record BudgetView(double Epsilon, string Period, double Spent);

/// <summary>All releases.</summary>
/// <param name="Releases">By name.</param>
public sealed record ReleaseList(IReadOnlyList<ReleaseView> Releases);
