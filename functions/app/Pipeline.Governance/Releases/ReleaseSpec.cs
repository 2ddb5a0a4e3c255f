using System.Text.Json;
using System.Text.RegularExpressions;

namespace Pipeline.Governance;

/// <summary>What an operator approves: one query whose totals other regions may have.</summary>
/// <param name="Query">The query.</param>
/// <param name="Member">The column that says whose row it is.</param>
/// <param name="To">The regions that may have the totals.</param>
/// <param name="Least">k: a group with fewer members is not shown.</param>
/// <param name="Others">Whether groups that are not shown are added up in one row.</param>
/// <param name="Keep">How long an answer stays the same.</param>
/// <param name="Epsilon">What an answer takes from the dataset's budget.</param>
/// <param name="MemberGroups">In how many groups a member counts; null where nobody has said.</param>
/// <param name="MemberRows">How many rows of a member count in a group; null where nobody has said.</param>
/// <param name="Bounds">What a member contributes to a sum or an average, at least and at most, by the names of the result's columns.</param>
/// <param name="Budget">The dataset's budget; null for the one that it has.</param>
internal sealed partial record ReleaseSpec(
    string Query, string Member, IReadOnlyList<string> To, int Least, bool Others, TimeSpan Keep, double Epsilon, int? MemberGroups, int? MemberRows,
    IReadOnlyDictionary<string, (double Least, double Most)> Bounds, BudgetTerms? Budget)
{
    /// <summary>The largest document, in bytes.</summary>
    public const int MaxBytes = 256 * 1024;

    private const double GreatestBound = 1e15;

    private static readonly TimeSpan s_longest = TimeSpan.FromDays(3_650);

    /// <summary>Reads a document.</summary>
    /// <param name="json">JSON in UTF-8.</param>
    /// <param name="name">The release's name, where it is known otherwise.</param>
    /// <exception cref="SpecException">It is not valid; all faults at once.</exception>
    public static ReleaseSpec Parse(ReadOnlyMemory<byte> json, string? name = null)
    {
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(SpecJson.Parse(json, MaxBytes), faults);
        reader.Text("$schema");
        if (reader.Text("name", maxLength: 64) is { } own && name is not null && own != name)
            reader.Fault("name", $"The URL names the release '{name}'; omit the field 'name', or use the same name.");
        var query = reader.Lines("query", required: true, about: "One SELECT with GROUP BY over one dataset.");
        var member = reader.Text("member", required: true, about: "The column that identifies the member a row belongs to.");
        var to = new List<string>();
        foreach (var (index, text) in reader.Texts("to", about: "The regions that may receive the totals.").Index())
        {
            if (Region.Normalise(text) is { } region)
                to.Add(region);
            else
                reader.Fault("to", index, "Must be a region name such as westeurope.");
        }
        if (to.Count == 0 && faults.Count == 0)
            reader.Fault("to", "Specify the regions that may receive the totals: [\"eastus\"].");
        var least = (int)reader.Integer("k", 5, 1_000_000, 10, "Groups with fewer members are suppressed.");
        var others = reader.Flag("others", false, "Whether suppressed groups are combined into one row.");
        var keep = reader.Time("keep", TimeSpan.FromMinutes(1), s_longest, TimeSpan.FromDays(1), "How long a result is cached.");
        var epsilon = reader.Number("epsilon", 0.01, 10, 1, "The privacy budget that each result costs; a lower value means more noise.");
        var groups = (int?)reader.Integer("memberGroups", 1, 1_000, about: "Maximum number of groups per member.");
        var rows = (int?)reader.Integer("memberRows", 1, 1_000_000, about: "Maximum number of rows per member in a group.");
        var bounds = ReadBounds(reader);
        var budget = reader.Section("budget", about: "Privacy budget for all releases of the dataset.") is { } section ? BudgetTerms.Read(section) : null;
        reader.End();
        if (others && groups > 1)
            reader.Fault("others",
                "With memberGroups above 1, a member could count more than once in the 'others' row. Omit one of the two fields.");
        if (budget is not null && epsilon > budget.Epsilon)
            reader.Fault("epsilon", "A single result costs more than the whole budget. Lower epsilon, or raise budget.epsilon.");
        return faults.Count == 0 ? new ReleaseSpec(query!, member!, [.. to.Distinct()], least, others, keep, epsilon, groups, rows, bounds, budget) : throw new SpecException(faults);
    }

    /// <summary>What is wrong with a release's name; null for nothing.</summary>
    public static string? NameFault(string name) => Name().IsMatch(name) ? null
        : "A release name must be 1 to 40 lowercase letters, digits or '-', starting with a letter.";

    private static Dictionary<string, (double Least, double Most)> ReadBounds(SpecReader reader)
    {
        var bounds = new Dictionary<string, (double, double)>(StringComparer.OrdinalIgnoreCase);
        var field = new SpecTable().Values("bounds", "The minimum and maximum that a member contributes to a sum or average, by result column name: {\"cost\": [0, 1000]}.");
        foreach (var (column, value) in reader.Read(field))
        {
            if (value.ValueKind == JsonValueKind.Array && value.GetArrayLength() == 2 && value.EnumerateArray().All(v => v.ValueKind == JsonValueKind.Number)
                && (value[0].GetDouble(), value[1].GetDouble()) is var (least, most) && least < most && Math.Max(Math.Abs(least), Math.Abs(most)) <= GreatestBound && most - least >= 1e-9)
                bounds[column] = (least, most);
            else
                reader.Fault("bounds", $"The bounds of '{column}' must be two numbers, lower bound first: [0, 1000].");
        }
        return bounds;
    }

    [GeneratedRegex("^[a-z][a-z0-9-]{0,39}$")]
    private static partial Regex Name();
}

/// <summary>How much all releases of a dataset may tell together.</summary>
/// <param name="Epsilon">The sum of what answers take, in one period.</param>
/// <param name="Period">How long a period is.</param>
internal sealed record BudgetTerms(double Epsilon, TimeSpan Period)
{
    /// <summary>Reads them from their section.</summary>
    public static BudgetTerms Read(SpecReader reader)
    {
        var terms = new BudgetTerms(
            reader.Number("epsilon", 0.01, 100, 4, "The total epsilon that results may spend per period."),
            reader.Time("period", TimeSpan.FromHours(1), TimeSpan.FromDays(3_650), TimeSpan.FromDays(30), "The budget period."));
        reader.End();
        return terms;
    }

    public override string ToString() => FormattableString.Invariant($"{Epsilon} every {Duration.Format(Period)}");
}
