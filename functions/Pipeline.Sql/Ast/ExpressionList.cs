using System.Collections;
using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>A list of expressions with a hash index, so that a select list of thousands is searched in constant time.</summary>
/// <remarks>Equality is <see cref="TreeComparer.SameExpression"/>. An expression must not change while it is in the list.</remarks>
internal sealed class ExpressionList : IReadOnlyList<JsonObject>
{
    private readonly List<JsonObject> _items = [];
    private readonly Dictionary<JsonObject, int> _positions = new(EqualityComparer<JsonObject>.Create(
        (a, b) => TreeComparer.SameExpression(a!, b!), Hash));

    public int Count => _items.Count;

    public JsonObject this[int index] => _items[index];

    public void Add(JsonObject expression)
    {
        _positions.TryAdd(expression, _items.Count);
        _items.Add(expression);
    }

    /// <summary>The position of the first equal expression, or -1.</summary>
    public int IndexOf(JsonObject expression) => Count == 0 ? -1 : _positions.GetValueOrDefault(expression, -1);

    public IEnumerator<JsonObject> GetEnumerator() => _items.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    // Columns and constants tell expressions apart. Their hashes are summed, because equal trees may order their properties differently.
    internal static int Hash(JsonObject expression) => expression.Everything().Aggregate(0, (sum, node) => unchecked(sum
        + (node.IsExpression("COLUMN_REF") ? string.Join('.', node.Texts("column_names")).GetHashCode(StringComparison.Ordinal)
            : node.ConstantText() is { Length: > 0 } text ? text.GetHashCode(StringComparison.Ordinal)
            : node.WholeNumber().GetHashCode())));
}
