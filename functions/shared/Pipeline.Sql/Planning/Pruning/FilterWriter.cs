using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Writes the conditions on one table as predicates over its partitions' values and over row groups' statistics.</summary>
internal sealed partial class FilterWriter(ExpressionCompiler compiler, TableSchema table)
{
    /// <summary>Types whose statistics are ordered as DuckDB orders values.</summary>
    private static readonly HashSet<string> Ordered =
    [
        "TINYINT", "SMALLINT", "INTEGER", "BIGINT", "HUGEINT", "UTINYINT", "USMALLINT", "UINTEGER", "UBIGINT", "FLOAT", "DOUBLE", "DECIMAL",
        "VARCHAR", "DATE", "TIME", "TIMESTAMP", "TIMESTAMP_S", "TIMESTAMP_MS", "TIMESTAMP_NS", "TIMESTAMP WITH TIME ZONE",
    ];

    private readonly List<ColumnSchema> _statistics = [];

    /// <summary>The filter that keeps what any of some scans of one table needs; null if that is everything.</summary>
    public static ScanFilter? Of(ExpressionCompiler compiler, IReadOnlyList<ScanNode> scans)
    {
        if (scans.Count == 0 || scans.Any(scan => scan is { Conditions: [], Guards: [], Demand: not TopRows })) return null;
        var writer = new FilterWriter(compiler, scans[0].Table);
        var filters = scans.Select(writer.Write).ToList();
        return filters is [var only] ? only : new ScanFilter(
            Either(filters.ConvertAll(f => f.Partitions)), Either(filters.ConvertAll(f => f.Statistics)), writer._statistics,
            [string.Join(" OR ", filters.Select(f => $"({string.Join(" AND ", f.Conditions)})"))]);
    }

    private static string? Either(List<string?> predicates) =>
        predicates.Contains(null) ? null : string.Join(" OR ", predicates.Distinct().Select(predicate => $"({predicate})"));

    private ScanFilter Write(ScanNode scan)
    {
        // The parameter of a lambda may have the name of a column.
        var conditions = compiler
            .Parse(scan.Conditions.Concat(scan.Guards).Select(condition => condition.Print(column => SqlText.Name(column.Title))))
            .Where(condition => !condition.Everything().Any(node => node.IsExpression("LAMBDA"))).ToList();
        var statistics = scan.Demand is TopRows top ? OverStatistics(top) : Weaken(conditions, OverStatistics);
        return new ScanFilter(Weaken(conditions, OverPartitions), statistics, _statistics, conditions.ConvertAll(compiler.Print));
    }

    // Statistics leave out NaN, which is greater than all numbers.
    private string? OverStatistics(TopRows top) => Either([.. top.Orders.Select(order =>
        table.Columns.First(own => own.Name == order.Value.AsColumn!.Title) is var column
        && DuckDbType.Parse(column.Type).Name is not ("FLOAT" or "DOUBLE") and var kind && Ordered.Contains(kind)
            ? TopRowsPredicate.Of(order, top.Count, statistic => Use(column, statistic)) : null)]);

    /// <summary>Conditions in which all that a leaf cannot express is taken to be true; null if nothing remains.</summary>
    private static string? Weaken(IEnumerable<JsonObject> conjuncts, Func<JsonObject, string?> leaf)
    {
        var parts = new List<string>();
        foreach (var conjunct in conjuncts)
        {
            if (Weaken(conjunct, leaf) is { } part)
            {
                parts.Add($"({part})");
            }
        }

        return parts.Count == 0 ? null : string.Join(" AND ", parts);
    }

    private static string? Weaken(JsonObject condition, Func<JsonObject, string?> leaf)
    {
        switch (condition.Type())
        {
            case "CONJUNCTION_AND":
                return Weaken(condition.Objects("children"), leaf);
            case "CONJUNCTION_OR":
                var parts = new List<string>();
                foreach (var child in condition.Objects("children"))
                {
                    if (Weaken(child, leaf) is not { } part)
                    {
                        return null;
                    }

                    parts.Add($"({part})");
                }

                return string.Join(" OR ", parts);
            default:
                return leaf(condition);
        }
    }

    /// <summary>A condition on partition columns only holds for all rows of a partition or for none.</summary>
    private string? OverPartitions(JsonObject condition) =>
        condition.Everything().Where(n => n.IsExpression("COLUMN_REF")).All(n => table.PartitionColumns.Contains(n.Texts("column_names")[0], StringComparer.OrdinalIgnoreCase))
            ? compiler.Print(condition)
            : null;

    private string? OverStatistics(JsonObject condition)
    {
        switch (condition.Type())
        {
            case "COMPARE_EQUAL" or "COMPARE_NOTEQUAL" or "COMPARE_LESSTHAN" or "COMPARE_LESSTHANOREQUALTO" or "COMPARE_GREATERTHAN" or "COMPARE_GREATERTHANOREQUALTO":
                var (left, right) = (condition.Object("left")!, condition.Object("right")!);
                return Column(left) is not null
                    ? Compare(left, condition.Type(), right)
                    : Compare(right, Mirror(condition.Type()), left);
            case "COMPARE_BETWEEN":
                return Both(
                    Compare(condition.Object("input")!, "COMPARE_GREATERTHANOREQUALTO", condition.Object("lower")!),
                    Compare(condition.Object("input")!, "COMPARE_LESSTHANOREQUALTO", condition.Object("upper")!));
            case "COMPARE_IN":
                return AnyOf([.. condition.Objects("children")]);
            case "OPERATOR_IS_NULL" when Column(condition.Objects("children").First()) is { } column:
                return $"coalesce({Use(column, "nulls")} > 0, true)";
            case "OPERATOR_IS_NOT_NULL" when Column(condition.Objects("children").First()) is { } column:
                return $"coalesce({Use(column, "nulls")} < row_count, true)";
            case "FUNCTION":
                return StartsWith(condition);
            default:
                return null;
        }
    }

    private string? AnyOf(IReadOnlyList<JsonObject> children)
    {
        var parts = new List<string>();
        foreach (var value in children.Skip(1))
        {
            if (Compare(children[0], "COMPARE_EQUAL", value) is not { } part)
            {
                return null;
            }

            parts.Add($"({part})");
        }

        return parts.Count == 0 ? null : string.Join(" OR ", parts);
    }

    private string? Compare(JsonObject left, string comparison, JsonObject value)
    {
        if (Column(left) is not { } column || !AggregateStates.IsConstant(value) || value.Everything().Any(n => n.IsExpression("COLLATE")))
        {
            return null;
        }

        // Statistics order values as the column's type does. A text compared with a number is compared as a number, in another order.
        var kind = DuckDbType.Parse(column.Type).Name;
        var isText = kind == "VARCHAR";
        if (!Ordered.Contains(kind) || (value.IsExpression("CONSTANT") && isText && value.Object("value")?.Object("type")?.Text("id") != "VARCHAR"))
        {
            return null;
        }

        var text = compiler.Print(value);
        if (!value.IsExpression("CONSTANT")
            && (compiler.TryDescribe($"SELECT {text}") is not [var type] || isText != (type.Type == "VARCHAR")))
        {
            return null;
        }

        // Footers leave NaN out, which DuckDB holds to be greater than all numbers.
        var isFloat = kind is "FLOAT" or "DOUBLE";
        var guard = isFloat ? $"isnan(CAST(({text}) AS DOUBLE)) OR " : "";
        var (min, max) = (Use(column, "min"), Use(column, "max"));
        return comparison switch
        {
            "COMPARE_EQUAL" => May(column, $"{guard}({min} <= ({text}) AND {max} >= ({text}))"),
            "COMPARE_LESSTHAN" => May(column, $"{guard}{min} < ({text})"),
            "COMPARE_LESSTHANOREQUALTO" => May(column, $"{guard}{min} <= ({text})"),
            _ when isFloat => null,
            "COMPARE_NOTEQUAL" => May(column, $"{min} <> ({text}) OR {max} <> ({text})"),
            "COMPARE_GREATERTHAN" => May(column, $"{max} > ({text})"),
            _ => May(column, $"{max} >= ({text})"),
        };
    }

    private string? StartsWith(JsonObject function)
    {
        if (function.Objects("children").ToList() is not [var left, var pattern] || Column(left) is not { Type: "VARCHAR" } column
            || pattern.ConstantText() is not { } text)
        {
            return null;
        }

        var prefix = function.Text("function_name").ToLowerInvariant() switch
        {
            "~~" => text.AsSpan().IndexOfAny('%', '_') is var end and >= 0 ? text[..end] : text,
            "starts_with" or "prefix" or "^@" => text,
            _ => "",
        };
        if (prefix.Length == 0)
        {
            return null;
        }

        var literal = SqlText.Literal(prefix);
        return May(column, $"left({Use(column, "min")}, length({literal})) <= {literal} AND {Use(column, "max")} >= {literal}");
    }

    /// <summary>A comparison, which no null meets. Without bounds, only a row group of nulls alone is skipped.</summary>
    private string May(ColumnSchema column, string predicate) => $"coalesce({predicate}, {Use(column, "nulls")} IS DISTINCT FROM row_count)";

    private static string? Both(string? a, string? b) => a is not null && b is not null ? $"{a} AND {b}" : a ?? b;

    private static string Mirror(string comparison) => comparison switch
    {
        "COMPARE_LESSTHAN" => "COMPARE_GREATERTHAN",
        "COMPARE_LESSTHANOREQUALTO" => "COMPARE_GREATERTHANOREQUALTO",
        "COMPARE_GREATERTHAN" => "COMPARE_LESSTHAN",
        "COMPARE_GREATERTHANOREQUALTO" => "COMPARE_LESSTHANOREQUALTO",
        _ => comparison,
    };

    /// <summary>The column that an expression is, if its values are in the files.</summary>
    private ColumnSchema? Column(JsonObject expression) =>
        expression.IsExpression("COLUMN_REF") && expression.Texts("column_names") is [var name] && !table.PartitionColumns.Contains(name, StringComparer.OrdinalIgnoreCase)
            ? table.Columns.FirstOrDefault(c => string.Equals(c.Name, name, StringComparison.OrdinalIgnoreCase))
            : null;

    private string Use(ColumnSchema column, string statistic)
    {
        if (!_statistics.Contains(column))
        {
            _statistics.Add(column);
        }

        return SqlText.Name($"{statistic}_{column.Name}");
    }
}
