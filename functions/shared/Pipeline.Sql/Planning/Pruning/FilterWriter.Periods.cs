using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

// Writes the conditions on calendar columns as a PeriodFilter.
internal sealed partial class FilterWriter
{
    // A file that spans more days is taken to match.
    private const int MaxSpan = 1_000;
    private const string Step = SplitNames.Prefix + "step";

    /// <summary>The period that any of some scans of one table needs; null if that is all time.</summary>
    public static PeriodFilter? PeriodOf(ExpressionCompiler compiler, IReadOnlyList<ScanNode> scans)
    {
        if (scans.Count == 0) return null;
        var writer = new FilterWriter(compiler, scans[0].Table with { PartitionColumns = [] });
        return Either([.. scans.Select(writer.WritePeriod)]) is { } predicate
            ? new PeriodFilter(predicate, writer._statistics.ToDictionary(column => column.Name, column => column.Type)) : null;
    }

    // Whether an expression of a timestamp column has one value for all times of a day.
    private static bool DependsOnlyOnDay(JsonObject expression)
    {
        if (expression.IsExpression("CAST"))
            return expression.Object("child")!.IsExpression("COLUMN_REF") && expression.Object("cast_type")?.Text("id") == "DATE";
        if (!expression.IsExpression("FUNCTION")) return false;
        var arguments = expression.Objects("children").ToList();
        if (arguments.Count(argument => argument.IsExpression("COLUMN_REF")) != 1) return false;
        var constant = arguments.Select(argument => argument.ConstantText()).FirstOrDefault(text => text is not null) ?? "";
        return expression.Text("function_name").ToLowerInvariant() switch
        {
            "date_trunc" or "date_part" => IsCalendarUnit(constant.ToLowerInvariant()),
            "strftime" => DateFormat().IsMatch(constant),
            var name => name == "last_day" || IsCalendarUnit(name),
        };

        static bool IsCalendarUnit(string unit) => unit is "year" or "quarter" or "month" or "week" or "day";
    }

    [GeneratedRegex(@"\A(?:%[Yymd]|[^%])+\z")]
    private static partial Regex DateFormat();

    private string? WritePeriod(ScanNode scan)
    {
        var conditions = scan.Conditions.Concat(scan.Guards)
            .Where(condition => condition.Columns.Any(column => PeriodFilter.IsCalendar(column.Title, column.Type)))
            .Select(condition => condition.Print(column => SqlText.Name(column.Title))).ToList();
        return conditions.Count == 0 ? null : Weaken(compiler.Parse(conditions), OverCalendar);
    }

    private string? OverCalendar(JsonObject condition)
    {
        if (condition.Everything().Any(node => node.IsExpression("LAMBDA") || node.IsExpression("SUBQUERY"))) return null;
        var references = condition.Everything().Where(node => node.IsExpression("COLUMN_REF")).Select(Column).ToList();
        if (references.Distinct().ToList() is not [{ } column] || !PeriodFilter.IsCalendar(column.Name, column.Type)) return null;
        if (OverStatistics(condition) is { } range) return range;
        if (column.Type is "DATE" or "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT") return OverEachValue(condition, column, column.Type);
        var isOfDays = column.Type == "TIMESTAMP" && condition.Everything().Count(DependsOnlyOnDay) == references.Count;
        return isOfDays ? OverEachValue(condition, column, "DATE") : null;
    }

    // Tries a condition such as last_day(day) = '2026-11-30' on each day or integer from the minimum to the maximum. Step -1 is null.
    private string OverEachValue(JsonObject condition, ColumnSchema column, string unit)
    {
        var min = $"CAST({Use(column, "min")} AS {unit})";
        var span = $"CAST({Use(column, "max")} AS {unit}) - {min}";
        var value = $"CAST(CASE WHEN {Step} >= 0 THEN {min} + CAST({Step} AS INTEGER) END AS {column.Type})";
        var values = $"SELECT {value} AS {SqlText.Name(column.Name)} FROM range(-1, {MaxSpan}) steps({Step})"
            + $" WHERE {Step} <= {span} AND ({Step} >= 0 OR {Use(column, "nulls")} IS DISTINCT FROM 0)";
        return $"coalesce({span} >= {MaxSpan}, true) OR EXISTS (SELECT 1 FROM ({values}) WHERE {compiler.Print(condition)})";
    }
}
