using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>How long a dataset keeps rows.</summary>
/// <param name="Column">The column with a row's time.</param>
/// <param name="Keep">How long after that time.</param>
internal sealed record RowRetention(string Column, TimeSpan Keep)
{
    public const string FileName = "_retention.json";

    /// <summary>The period of a dataset; null where it keeps its rows.</summary>
    public static async Task<RowRetention?> FindAsync(IObjectStore store, string dataset, CancellationToken ct)
    {
        ObjectName.CheckSegment(dataset);
        return (await store.FindJsonAsync<RowRetention>(DatasetFolders.Container, PathOf(dataset), null, ct))?.Value;
    }

    /// <summary>Checks that a table's new columns still tell when its rows expire.</summary>
    /// <exception cref="IncompatibleColumnsException">They do not.</exception>
    public static async Task EnsureKeepsColumnAsync(
        IObjectStore store, DeltaSnapshot table, IReadOnlyList<DeltaColumn> columns, CancellationToken ct)
    {
        var lost = Times(table.Columns).Except(Times(columns), StringComparer.OrdinalIgnoreCase).ToList();
        if (lost.Count == 0 || await FindAsync(store, table.Dataset, ct) is not { } retention) return;
        if (lost.Exists(name => SqlNames.Same(name, retention.Column)))
        {
            throw new IncompatibleColumnsException($"Cannot replace dataset '{table.Dataset}': its column '{retention.Column}' tells when "
                + "rows expire. Keep it as a DATE or TIMESTAMP, or remove the dataset's retention first.");
        }

        static IEnumerable<string> Times(IEnumerable<DeltaColumn> all) => all.Where(c => IsTime(c.SqlType)).Select(c => c.Name);
    }

    public static bool IsTime(string type) => type == "DATE" || type.StartsWith("TIMESTAMP", StringComparison.Ordinal);

    public static string PathOf(string dataset) => $"{dataset}/{FileName}";
}
