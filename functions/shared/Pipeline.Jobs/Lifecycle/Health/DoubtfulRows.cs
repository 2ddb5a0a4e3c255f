using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>How many rows of a table come only from volunteers' hosts that were caught or banned later. Its log has the count.</summary>
internal static class DoubtfulRows
{
    private const string AppId = "pipeline.grid:doubtfulRows";

    public static long CountIn(DeltaSnapshot? table) => table?.Transactions.GetValueOrDefault(AppId)?.Version ?? 0;

    public static TableChange Flag(long rows) =>
        new(DeltaOperations.SetProperties) { DataChange = false, Transactions = [new DeltaTransaction { AppId = AppId, Version = rows }] };

    /// <summary>The table's issue; null if it has no such rows.</summary>
    public static HealthIssue? IssueOf(DeltaSnapshot table) => CountIn(table) is > 0 and var rows && table.Files.Count > 0
        ? new HealthIssue(table.Dataset, HealthCause.DistrustedHosts, $"'{table.Dataset}' has {ReadReport.Plural(rows, "row")} that only "
            + "caught or banned hosts have computed. Submit the grid job again, with the output mode 'replace'.")
        : null;
}
