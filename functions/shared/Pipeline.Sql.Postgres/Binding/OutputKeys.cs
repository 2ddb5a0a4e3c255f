using System.Globalization;

namespace Pipeline.Sql.Postgres;

/// <summary>
/// Translates the keys of ORDER BY, GROUP BY and DISTINCT ON, which may name a column of the result or give its position.
/// </summary>
/// <param name="expressions">The translator of the query, whose scope has the result's columns.</param>
/// <param name="isOpen">Whether their positions are unknown.</param>
internal sealed class OutputKeys(ExpressionTranslator expressions, bool isOpen)
{
    private readonly List<Column> _outputs = expressions.Scope.Outputs;

    /// <summary>An expression as a key. A constant must not look like a position.</summary>
    public static string Key(Value value)
    {
        Comparisons.EnsureComparable(value.Type);
        return value.IsConstant ? Value.Cast(value.Sql, value.Type).Sql : value.Sql;
    }

    /// <summary>The direction of a sort key, and its null order where DuckDB's default is another.</summary>
    public static string Direction(SortItem item, TranslationContext context)
    {
        if (item is { IsDescending: true, NullsFirst: null }) context.Differs("Nulls come first in descending order");
        return (item.IsDescending ? " DESC" : "") + (item.NullsFirst ?? item.IsDescending ? " NULLS FIRST" : "");
    }

    public string OrderBy(IReadOnlyList<SortItem> items) => items.Count == 0 ? ""
        : $" ORDER BY {string.Join(", ", items.Select(item => SortKey(item.Key) + Direction(item, expressions.Context)))}";

    public string DistinctKey(Expr key) => AsWritten(key) ?? Key(Comparisons.Groupable(ValueOf(key, PositionOf(key))));

    /// <summary>An interval has its check as a second key, because the select list repeats the first.</summary>
    public static string GroupKey(Value value)
    {
        if (value.Sql.StartsWith("unnest(", StringComparison.Ordinal))
            throw Errors.Unsupported("GROUP BY a function that returns rows", "Call the function in FROM.");
        return value.Kind == Kind.Interval ? $"({Key(value)}, {Comparisons.Groupable(value)})" : Key(value);
    }

    /// <summary>In GROUP BY, a name means an input column before it means one of the result.</summary>
    public string GroupKey(Expr key)
    {
        SqlNesting.EnsureStack();
        if (key is GroupingSet set) return $"{set.Keyword}({string.Join(", ", set.Items.Select(item => GroupKey(item)))})";
        var isInput = key is ColumnRef { Parts: [var name] } && Scope.Named(expressions.Scope.Source.Columns, name).Count > 0;
        if (!isInput && AsWritten(key) is { } written) return written;
        var position = isInput ? null : PositionOf(key);
        var value = ValueOf(key, position);
        return Shorten(GroupKey(value), value, position);
    }

    private string SortKey(Expr key)
    {
        if (AsWritten(key) is { } written) return written;
        var position = PositionOf(key);
        var value = ValueOf(key, position);
        return Shorten(Key(Comparisons.SortKey(value, expressions.Context)), value, position);
    }

    private Value ValueOf(Expr key, int? position) => position is { } index ? _outputs[index].Value : expressions.Translate(key);

    // A key that is a column of the result is written as its position, so that it is computed once. That column may be padded.
    private static string Shorten(string key, Value value, int? position) =>
        position is { } index && key == Key(value) && !PaddedText.IsIn(value.Type) ? SqlText.Number(index + 1) : key;

    private string? AsWritten(Expr key) => key switch
    {
        NumberLiteral number when isOpen => number.Text,
        ColumnRef { Parts: [var name] } when isOpen => SqlText.Name(name),
        _ => null,
    };

    private int? PositionOf(Expr key)
    {
        if (key is NumberLiteral number)
        {
            return int.TryParse(number.Text, CultureInfo.InvariantCulture, out var position) && position > 0 && position <= _outputs.Count
                ? position - 1 : throw Errors.Invalid($"The position {number.Text} is not in the select list.");
        }

        if (key is not ColumnRef { Parts: [var name] }) return null;
        // An input column with exactly this name wins over an alias in another case.
        var isExactInput = expressions.Scope.Source.Columns.Any(column => column.Name == name);
        var candidates = Scope.Named(_outputs, name).Where(column => column.Name == name || !isExactInput);
        return Scope.Single(candidates.DistinctBy(column => column.Value.Sql), name) is { } found ? _outputs.IndexOf(found) : null;
    }
}
