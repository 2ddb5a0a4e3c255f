using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What SQL asks of a table to find somebody's rows: each value is compared as its column's type has it.</summary>
/// <param name="Condition">Is true for the rows.</param>
/// <param name="Columns">The columns that it needs.</param>
/// <param name="Filter">Tells files and row groups that cannot have any, by their statistics.</param>
/// <param name="Bounds">Tells statistics that name a value, being the least or the greatest.</param>
internal sealed partial record SubjectSql(string Condition, IReadOnlyList<ColumnSchema> Columns, ScanFilter Filter, ScanFilter Bounds)
{
    // Of longer texts, logs have the beginning.
    private const int CutAt = 32;

    private static readonly HashSet<string> s_ordered =
        ["TINYINT", "SMALLINT", "INTEGER", "BIGINT", "HUGEINT", "UTINYINT", "USMALLINT", "UINTEGER", "UBIGINT", "DECIMAL", "VARCHAR", "DATE", "TIMESTAMP", "TIMESTAMP WITH TIME ZONE"];

    /// <summary>The question for a table; null where none of its columns can have a value.</summary>
    public static SubjectSql? For(DataSubject subject, IReadOnlyList<ColumnSchema> columns)
    {
        var (conditions, used, may, bounds) = (new List<string>(), new List<ColumnSchema>(), new List<string>(), new List<string>());
        foreach (var key in subject.Keys)
        {
            if (Find(key.Column, columns) is not var (column, expression, type) || Literals(key.Value, type) is not { Count: > 0 } literals) continue;
            var ignoresCase = type.Name == "VARCHAR" && SubjectText.IsEmail(key.Value);
            conditions.Add(ignoresCase
                ? $"lower({expression}) = lower({literals[0]})" : $"{expression} IN ({string.Join(", ", literals)})");
            if (!used.Contains(column)) used.Add(column);
            var (min, max, nulls) = (SqlText.Name($"min_{column.Name}"), SqlText.Name($"max_{column.Name}"), SqlText.Name($"nulls_{column.Name}"));
            if (!s_ordered.Contains(type.Name) || type.Text != column.Type)
            {
                may.Add("true");
                continue;
            }

            if (ignoresCase)
            {
                // Every spelling of an ASCII string sorts between its upper case and its lower case.
                var (lower, upper) = ($"lower({literals[0]})", $"upper({literals[0]})");
                var within = key.Value.All(char.IsAscii) ? $"{min} <= {lower} AND {max} >= {upper}" : "NULL";
                may.Add($"coalesce({within}, {nulls} IS DISTINCT FROM row_count)");
                bounds.AddRange(new[] { min, max }.Select(bound =>
                    $"lower({bound}) IN ({lower}, left({lower}, {SqlText.Number(CutAt)}), left({lower}, {SqlText.Number(CutAt - 1)}))"));
                continue;
            }

            may.Add($"coalesce({string.Join(" OR ", literals.Select(l => $"({min} <= {l} AND {max} >= {l})"))}, {nulls} IS DISTINCT FROM row_count)");
            bounds.AddRange(literals.SelectMany(l => new[] { min, max }.Select(bound => type.Name switch
            {
                "VARCHAR" => $"{bound} IN ({l}, left({l}, {SqlText.Number(CutAt)}), left({l}, {SqlText.Number(CutAt - 1)}))",
                "TIMESTAMP" or "TIMESTAMP WITH TIME ZONE" => $"abs(epoch_ms({bound}) - epoch_ms({l})) <= 2", // Logs round them.
                _ => $"{bound} = {l}",
            })));
        }

        return conditions.Count == 0 ? null : new SubjectSql(
            $"coalesce({string.Join(" OR ", conditions)}, false)", used,
            new ScanFilter(null, string.Join(" OR ", may), used, []), new ScanFilter(null, bounds.Count == 0 ? "false" : string.Join(" OR ", bounds), used, []));
    }

    private static (ColumnSchema Column, string Expression, DuckDbType Type)? Find(string name, IReadOnlyList<ColumnSchema> columns)
    {
        if (columns.FirstOrDefault(c => SqlNames.Same(c.Name, name)) is { } whole)
            return (whole, SqlText.Name(whole.Name), DuckDbType.Parse(whole.Type));
        var path = name.Split('.');
        if (path.Length < 2 || columns.FirstOrDefault(c => SqlNames.Same(c.Name, path[0])) is not { } column) return null;
        var (expression, type) = (SqlText.Name(column.Name), DuckDbType.Parse(column.Type));
        foreach (var step in path[1..])
        {
            if (type.Name != "STRUCT" || type.Children.FirstOrDefault(c => SqlNames.Same(c.Field!, step))
                is not { Field: { } field, Type: { } inner }) return null;
            (expression, type) = ($"struct_extract({expression}, {SqlText.Literal(field)})", inner);
        }

        return (column, expression, type);
    }

    // A value as the type has it; nothing where it cannot: a number with digits behind the point is in no column of whole ones.
    private static List<string> Literals(string value, DuckDbType type)
    {
        switch (type.Name)
        {
            case "VARCHAR" or "JSON":
                // Tables have UUIDs as texts, in small letters as a rule.
                return Guid.TryParse(value, out var id) ? [.. new[] { value, id.ToString("D"), id.ToString("D").ToUpperInvariant() }.Distinct().Select(SqlText.Literal)] : [SqlText.Literal(value)];
            case "BLOB":
                return [$"encode({SqlText.Literal(value)})"];
            case "UUID":
                return Guid.TryParse(value, out var uuid) ? [Cast(uuid.ToString("D"))] : [];
            case "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT" or "HUGEINT" or "UTINYINT" or "USMALLINT" or "UINTEGER" or "UBIGINT":
                return WholeNumber().Match(value.Trim()) is { Success: true } whole ? [Cast(whole.Groups[1].Value)] : [];
            case "DECIMAL":
                var scale = int.Parse(type.Text[(type.Text.IndexOf(',', StringComparison.Ordinal) + 1)..^1], CultureInfo.InvariantCulture);
                return Number().Match(value.Trim()) is { Success: true } number && number.Groups[1].Value.TrimEnd('0').Length <= scale ? [Cast(value.Trim())] : [];
            case "FLOAT" or "DOUBLE":
                return Number().IsMatch(value.Trim()) ? [Cast(value.Trim())] : [];
            case "DATE":
                return DateOnly.TryParseExact(value.Trim(), "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out _) ? [Cast(value.Trim())] : [];
            case "TIMESTAMP" or "TIMESTAMP_S" or "TIMESTAMP_MS" or "TIMESTAMP_NS" or "TIMESTAMP WITH TIME ZONE":
                return DateTimeOffset.TryParse(value, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, out var time)
                    ? [Cast(time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.ffffff", CultureInfo.InvariantCulture) + (type.Name.EndsWith("ZONE", StringComparison.Ordinal) ? "+00" : ""))] : [];
            default:
                return [];
        }

        // Null where it is too large for the type.
        string Cast(string text) => $"TRY_CAST({SqlText.Literal(text)} AS {type.Text})";
    }

    [GeneratedRegex(@"^([+-]?[0-9]{1,39})(?:\.0*)?$")]
    private static partial Regex WholeNumber();

    [GeneratedRegex(@"^[+-]?[0-9]{1,39}(?:\.([0-9]*))?$")]
    private static partial Regex Number();
}
