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

    public string DistinctKey(Expr key) => AsWritten(key) ?? Print(key, PositionOf(key));

    /// <summary>In GROUP BY, a name means an input column before it means one of the result.</summary>
    public string GroupKey(Expr key)
    {
        SqlNesting.EnsureStack();
        if (key is GroupingSet set) return $"{set.Keyword}({string.Join(", ", set.Items.Select(GroupKey))})";
        var isInput = key is ColumnRef { Parts: [var name] } && Scope.Named(expressions.Scope.Source.Columns, name).Count > 0;
        return isInput ? Print(key, position: null) : DistinctKey(key);
    }

    private string SortKey(Expr key)
    {
        if (AsWritten(key) is { } written) return written;
        var position = PositionOf(key);
        var value = position is { } index ? _outputs[index].Value : expressions.Translate(key);
        var sortKey = Comparisons.SortKey(value, expressions.Context);
        return position is null || sortKey.Sql != value.Sql ? Key(sortKey) : Print(key, position);
    }

    private string Print(Expr key, int? position)
    {
        if (position is not { } index) return Key(expressions.Translate(key));
        Comparisons.EnsureComparable(_outputs[index].Value.Type);
        return SqlText.Number(index + 1);
    }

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
