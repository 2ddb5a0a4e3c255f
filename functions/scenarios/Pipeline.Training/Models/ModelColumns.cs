using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Training;

/// <summary>The types in which a model reads its columns. A column that had only integers in training may have fractions later.</summary>
internal static partial class ModelColumns
{
    // These give the same result for an integer and for the same value as a DOUBLE. Others, such as //, & or hash, do not.
    private static readonly HashSet<string> s_arithmetic = new(
        "abs and between case ceil coalesce cos else end exp floor greatest if is least ln log log10 log2 not null nullif or pi pow power"
            .Split(' ').Concat(["sign", "sin", "sqrt", "tan", "then", "when"]),
        StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether a SQL type holds only integers.</summary>
    public static bool IsInteger(string type) =>
        type.TrimStart('U') is "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT" or "HUGEINT";

    /// <summary>Makes integer and decimal columns DOUBLE, unless a feature depends on their type.</summary>
    public static ModelDocument Widen(ModelDocument document)
    {
        var columns = document.Columns.ToDictionary(c => c.Name, StringComparer.OrdinalIgnoreCase);
        var typed = document.Data.Features.Where(f => f.Categories is not null || !IsArithmetic(f.Column))
            .SelectMany(f => Names(f.Column)).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return document with
        {
            Columns = [.. document.Columns.Select(c => IsExact(c.Type) && !typed.Contains(c.Name) ? c with { Type = "DOUBLE" } : c)],
        };

        IEnumerable<string> Names(string feature) => columns.ContainsKey(feature)
            ? [feature]
            : Token().Matches(feature).Select(m => m.Value.Trim('"').Replace("\"\"", "\"", StringComparison.Ordinal));

        bool IsArithmetic(string feature) => Names(feature).All(name => columns.TryGetValue(name, out var column)
            ? IsExact(column.Type) || column.Type is "DOUBLE" or "FLOAT" or "BOOLEAN"
            : s_arithmetic.Contains(name));
    }

    /// <summary>SQL that casts a value to the type of a column, and fails instead of rounding it to an integer.</summary>
    public static string Cast(string value, ColumnSchema column, string cast = "CAST") => IsInteger(column.Type)
        ? $"CASE WHEN TRY_CAST({value} AS DOUBLE) IS DISTINCT FROM CAST(TRY_CAST({value} AS {column.Type}) AS DOUBLE) "
            + $"THEN error({SqlText.Literal($"'{column.Name}' must be an integer ({column.Type}).")}) "
            + $"ELSE {cast}({value} AS {column.Type}) END"
        : $"{cast}({value} AS {column.Type})";

    /// <summary>Whether a SQL type would round a fraction.</summary>
    public static bool IsExact(string type) => IsInteger(type) || type.StartsWith("DECIMAL", StringComparison.Ordinal);

    // Names, and all operators but those of arithmetic and comparison.
    [GeneratedRegex("""
        "(?:[^"]|"")*"|(?<![\w.])[\p{L}_]\w*|(?<=\D\.)\w+|//|<<|>>|[^\w\s.,()+*/<>=!-]
        """)]
    private static partial Regex Token();
}
