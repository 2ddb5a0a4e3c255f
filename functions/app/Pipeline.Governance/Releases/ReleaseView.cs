using System.Text.Json;

namespace Pipeline.Governance;

/// <summary>An approved release and its dataset's remaining privacy budget.</summary>
/// <param name="Name">The release name.</param>
/// <param name="Dataset">The dataset whose totals are released.</param>
/// <param name="To">The regions that may receive the totals.</param>
/// <param name="ApprovedAt">When it was approved.</param>
/// <param name="ApprovedBy">Who approved it.</param>
/// <param name="ShownFrom">The approximate number of members a group needs to avoid suppression: k plus a margin for the noise.</param>
/// <param name="Margins">The margins of error that noise adds to counts and sums. For averages, the margin depends on the group
/// size.</param>
/// <param name="NextAnswer">When the cached result next changes.</param>
/// <param name="Budget">The privacy budget shared by all releases of the dataset.</param>
/// <param name="Spec">The approved spec.</param>
internal sealed record ReleaseView(
    string Name, string Dataset, IReadOnlyList<string> To, DateTimeOffset ApprovedAt, string ApprovedBy, int ShownFrom, IReadOnlyList<ReleaseMargin> Margins,
    DateTimeOffset NextAnswer, BudgetView? Budget, JsonElement Spec);

/// <summary>The margin of error of a released column.</summary>
/// <param name="Column">The column.</param>
/// <param name="Margin">With 95% probability, a single region's total is within this margin.</param>
internal sealed record ReleaseMargin(string Column, double Margin);

/// <summary>The privacy budget of a dataset.</summary>
/// <param name="Epsilon">The total epsilon that results may spend per period.</param>
/// <param name="Period">The period, such as <c>30d</c>.</param>
/// <param name="Spent">The epsilon spent in the last period.</param>
internal sealed record BudgetView(double Epsilon, string Period, double Spent);

/// <summary>All releases.</summary>
/// <param name="Releases">The releases, sorted by name.</param>
internal sealed record ReleaseList(IReadOnlyList<ReleaseView> Releases);
