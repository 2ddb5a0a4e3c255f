namespace Pipeline.Sql;

/// <summary>
/// The period that a query reads of a table, such as November. It is stored with the query's result, so it has only the conditions on
/// calendar columns: any other constant may name a person.
/// </summary>
/// <param name="Predicate">As <see cref="ScanFilter.Statistics"/>. A partition's value is both its minimum and its maximum.</param>
/// <param name="Types">The type of each column in the predicate.</param>
internal sealed record PeriodFilter(string Predicate, IReadOnlyDictionary<string, string> Types)
{
    public static bool IsCalendar(string column, string type) => type == "DATE" || type.StartsWith("TIMESTAMP", StringComparison.Ordinal)
        || column.ToLowerInvariant() is "year" or "quarter" or "month" or "week" or "day" or "date";
}
