using System.Text.Json.Nodes;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Finds the period of a rejected file, so that the reports of other periods stay healthy.</summary>
/// <remarks>The file is read again with its table's options and calendar columns, and with strings in the table's other columns.</remarks>
internal static class RejectedPeriod
{
    private const long MaxBytes = 16 << 20;

    /// <summary>The file's <see cref="UnloadedEntry.Statistics"/>; null if its period is unknown.</summary>
    public static async Task<string?> FindAsync(IObjectStore store, DeltaSnapshot? table, ImportFile file, CancellationToken ct)
    {
        if (table is not { HasSchema: true } || file.Length > MaxBytes || MayCorrect(table, Delivery.NameOf(file.Path))) return null;
        var calendar = table.Columns.Where(column => PeriodFilter.IsCalendar(column.Name, column.SqlType)).ToList();
        if (calendar.Count == 0) return null;
        var known = new KnownColumns(table.Columns.Select(column => KeyValuePair.Create<string, KnownType?>(
            column.Name, new KnownType(calendar.Contains(column) ? column.SqlType : "VARCHAR", TypeSource.Declaration))));
        try
        {
            using var folder = TaskFolder.Create();
            var (local, report) = (folder.File("rows"), new ReadReport());
            await RowFiles.DownloadAsync(store, file.Path, file.ETag, file.Length, local, ct);
            var (parquet, _) = await TableFile.ConvertAsync(local, file.Path, file.Options with { Types = [] }, folder, ct, known, report);
            var footer = await FooterReader.ReadAsync(parquet, file.Path, ct);
            // A cut file lacks rows of any day, and a file in a new format may have its dates in another order than was guessed.
            if (footer.Rows == 0 || report.Defects.Count > 0 || report.Layout.Any(IsGuessedOrder)) return null;
            return StatisticsOf(footer, [.. footer.Columns.Where(IsCalendar).Select(column => column.Name)]);
        }
        catch (Exception e) when (Bisection.IsRejection(e) || e is ObjectNotFoundException or ConditionFailedException)
        {
            return null;
        }

        bool IsCalendar(DatasetColumn own) => calendar.Exists(column => (column.Name, column.SqlType) == (own.Name, own.Type));
    }

    private static bool IsGuessedOrder(ReadChoice choice) => choice is { Option: ReadChoice.DateOrderOption, Basis: LayoutBasis.Guess };

    // A correction also concerns the period of the rows that it would replace.
    private static bool MayCorrect(DeltaSnapshot table, string name) =>
        UploadOrigin.MayHaveRowsOf(table)(name) || FileRecords.Of(table).Values.Any(record => record.AllNames().Contains(name));

    private static string StatisticsOf(ParquetFooter footer, HashSet<string> columns)
    {
        var statistics = JsonNode.Parse(DeltaStatistics.Write(footer))!.AsObject();
        foreach (var byColumn in statistics.Select(field => field.Value).OfType<JsonObject>())
        {
            foreach (var other in byColumn.Select(column => column.Key).Except(columns).ToList()) byColumn.Remove(other);
        }

        return statistics.ToJsonString();
    }
}
