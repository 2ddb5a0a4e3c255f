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

    /// <summary>The different expressions of a kind in some trees, in order of appearance, without those within them.</summary>
    public static ExpressionList Outermost(IEnumerable<JsonObject?> trees, Predicate<JsonObject> isWanted)
    {
        var found = new ExpressionList();
        foreach (var tree in trees.OfType<JsonObject>()) Visit(tree);
        return found;

        void Visit(JsonObject node)
        {
            if (!isWanted(node)) node.Below().ToList().ForEach(Visit);
            else if (found.IndexOf(node) < 0) found.Add(node);
        }
    }

    /// <summary>A copy of a tree with a column in place of each expression of the list.</summary>
    public JsonObject Replace(JsonObject tree, Func<int, string> column) => tree.Replace(node =>
        node.IsExpression() && IndexOf(node) is var at and >= 0 ? TreeBuilder.Column(column(at)).WithAlias(node.Text("alias")) : null);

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
