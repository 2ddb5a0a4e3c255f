using System.Globalization;

namespace Pipeline.Sql;

/// <summary>
/// The implicit cast of a value that is written to a column. DuckDB's own rounds 12.49 to 12 and reads '01067' as 1067; this one fails
/// for a value that it would change.
/// </summary>
internal static class LosslessCast
{
    // The lambda's parameter. Passing the value through a list evaluates it once, as random() needs.
    private const string Value = "\"$value\"";

    /// <summary>The SQL of the cast.</summary>
    /// <param name="value">An expression.</param>
    /// <param name="type">Its type.</param>
    /// <param name="column">The column.</param>
    public static string Of(string value, string type, ColumnSchema column)
    {
        var from = DuckDbType.Parse(type);
        var to = DuckDbType.Parse(column.Type);
        var cast = $"CAST({Operand(Value, from, to)} AS {column.Type})";
        if (LossCondition(from, to, cast) is not { } isLossy)
            return $"CAST({value} AS {column.Type})";
        var name = SqlText.Name(column.Name);
        var advice = " without changing it, so nothing was written. Cast or round the value yourself, or widen the column: "
            + $"ALTER TABLE … ALTER COLUMN {name} TYPE ….";
        var message = $"{SqlText.Literal($"The {column.Type} column '{column.Name}' cannot store the {type} value ")} "
            + $"|| left(CAST({Value} AS VARCHAR), 60) || {SqlText.Literal(advice)}";
        // A bare NULL is described as an INTEGER, but has no type within the lambda.
        if (from.Name == "INTEGER") value = $"CAST({value} AS INTEGER)";
        return $"list_transform([{value}], lambda {Value}: CASE WHEN {isLossy} THEN error({message}) ELSE {cast} END)[1]";
    }

    /// <summary>The condition under which the cast of a value fails: it is true or false, and never an error.</summary>
    /// <param name="value">An expression, which is evaluated more than once.</param>
    /// <param name="from">Its type.</param>
    /// <param name="to">The column's type.</param>
    public static string Rejects(string value, DuckDbType from, DuckDbType to)
    {
        var cast = $"TRY_CAST({Operand(Value, from, to)} AS {to.Text})";
        var isRejected = $"({Value} IS NOT NULL AND {cast} IS NULL)";
        if (LossCondition(from, to, cast) is { } isLossy) isRejected += $" OR coalesce({isLossy}, false)";
        // Most strings are spelled as the type prints them, and need no further look.
        if (from.Name == "VARCHAR") isRejected = $"CASE WHEN CAST({cast} AS VARCHAR) = {Value} THEN false ELSE {isRejected} END";
        return $"({isRejected.Replace(Value, value, StringComparison.Ordinal)})";
    }

    /// <summary>What is cast in place of a value: DuckDB may miss the float nearest to a DECIMAL, but not to its text.</summary>
    public static string Operand(string value, DuckDbType from, DuckDbType to) =>
        IsDecimal(from) && to.Name is "FLOAT" or "DOUBLE" ? $"CAST({value} AS VARCHAR)" : value;

    // Null where the cast keeps every value, or fails by itself.
    private static string? LossCondition(DuckDbType from, DuckDbType to, string cast)
    {
        if (from.Text == to.Text || to.Name is "VARCHAR" or "JSON" or "BLOB" || from.Name is "BOOLEAN" or "DATE") return null;
        if (from.Name is "VARCHAR" or "ENUM") return StringLoss(to, $"CAST({Value} AS VARCHAR)", cast);
        if (from.IsInteger && to.Name is not ("FLOAT" or "DOUBLE" or "BOOLEAN")) return null;
        if ((from.Name, to.Name) is ("FLOAT", "DOUBLE") || (IsDecimal(from) && IsDecimal(to) && Scale(to) >= Scale(from))) return null;
        // 0.1 has no exact binary form, but is printed as it was written.
        return to.Name is "FLOAT" or "DOUBLE" ? $"{Differs(cast)} AND {Differs($"CAST({cast} AS VARCHAR)")}" : Differs(cast);
    }

    // Spelling may change, as from '12.5' to 12.50, but no digit may go.
    private static string? StringLoss(DuckDbType to, string text, string cast)
    {
        // Postcodes, phone numbers and 0x1F are no quantities.
        var isCode = Matches(@"^\s*(\+|-?0[\dxXbB])");
        if (to.IsInteger || IsDecimal(to))
        {
            var hasOtherValue = $"TRY_CAST({text} AS DOUBLE) <> CAST(CAST({cast} AS VARCHAR) AS DOUBLE)";
            return $"{isCode} OR {Matches($@"{MoreDigitsThan(Scale(to))}\d*\s*$")} OR {hasOtherValue}";
        }

        return to.Name switch
        {
            "FLOAT" or "DOUBLE" => $"{isCode} OR {DiffersAs("DECIMAL(38,15)")} OR {DiffersAs("HUGEINT")}",
            "DATE" => $"TRY_CAST({text} AS TIMESTAMP) <> {cast}",
            "TIMESTAMP" or "TIMESTAMP WITH TIME ZONE" or "TIME" or "INTERVAL" => Matches(MoreDigitsThan(6)),
            "TIMESTAMP_S" => Matches(MoreDigitsThan(0)),
            "TIMESTAMP_MS" => Matches(MoreDigitsThan(3)),
            "TIMESTAMP_NS" => Matches(MoreDigitsThan(9)),
            _ => null,
        };

        string DiffersAs(string exact) => $"TRY_CAST({text} AS {exact}) <> TRY_CAST(CAST({cast} AS VARCHAR) AS {exact})";

        string Matches(string pattern) => $"regexp_matches({text}, {SqlText.Literal(pattern)})";
    }

    private static string MoreDigitsThan(int decimals) => $@"\.\d{{{SqlText.Number(decimals)},}}[1-9]";

    private static string Differs(string converted) => $"TRY(cast_to_type({converted}, {Value})) IS DISTINCT FROM {Value}";

    private static bool IsDecimal(DuckDbType type) => type.Name == "DECIMAL";

    private static int Scale(DuckDbType type) =>
        IsDecimal(type) ? int.Parse(type.Text.Split(',')[^1].TrimEnd(')'), CultureInfo.InvariantCulture) : 0;
}
