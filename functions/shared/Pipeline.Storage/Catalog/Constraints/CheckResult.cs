using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What one of a job's checks found. The results of a table's last checked write are one of its properties.</summary>
/// <param name="Check">The check, without its action.</param>
/// <param name="Action">What it does about violations.</param>
/// <param name="Violations">The rows or keys that violate it, in the table or in its quarantine.</param>
internal sealed record CheckResult(string Check, CheckAction Action, long Violations)
{
    private const string Setting = "pipeline.checkResults";

    /// <summary>The table that has the rows which the checks of another have set aside.</summary>
    public static string QuarantineOf(string dataset) => $"{dataset}_quarantine";

    /// <summary>Those of a table; none if another program has damaged them.</summary>
    public static IReadOnlyList<CheckResult> Of(DeltaMetadata? table) =>
        ForeignJson.TryParse<List<CheckResult>>(table?.Configuration.GetValueOrDefault(Setting), JsonSerializerOptions.Web) ?? [];

    /// <summary>Records those of a commit in its table's properties. Returns whether these have changed.</summary>
    public static bool Record(TableChange change, Dictionary<string, string?> properties)
    {
        if (change.CheckResults is not { } results) return change.IsWhole && properties.Remove(Setting);
        var earlier = properties.GetValueOrDefault(Setting);
        properties[Setting] = JsonSerializer.Serialize(results, JsonSerializerOptions.Web);
        return properties[Setting] != earlier;
    }
}
