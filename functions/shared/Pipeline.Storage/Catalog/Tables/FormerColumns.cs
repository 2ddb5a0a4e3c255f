using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>The columns that a table has lost. Its earlier versions still have their values, which an erasure must find.</summary>
internal static class FormerColumns
{
    private const string Setting = "pipeline.formerColumns";

    // A job that replaces its output with new column names every day must not grow the log without bound.
    private const int MaxColumns = 1_000;

    /// <summary>Those of a table, latest first.</summary>
    public static IReadOnlyList<ColumnSchema> Of(DeltaSnapshot table) =>
        table.Metadata.Configuration.GetValueOrDefault(Setting) is { } json ? JsonSerializer.Deserialize<ColumnSchema[]>(json)! : [];

    /// <summary>Records them in the settings of a table whose columns change.</summary>
    public static void Record(DeltaSnapshot before, IReadOnlyList<DeltaColumn> columns, Dictionary<string, string?> settings)
    {
        var former = before.Columns.Select(column => new ColumnSchema(column.Name, column.SqlType)).Concat(Of(before))
            .ExceptBy(columns.Select(column => column.Name), column => column.Name, StringComparer.OrdinalIgnoreCase).Take(MaxColumns)
                .ToList();
        if (former.Count > 0) settings[Setting] = JsonSerializer.Serialize(former);
        else settings.Remove(Setting);
    }
}
