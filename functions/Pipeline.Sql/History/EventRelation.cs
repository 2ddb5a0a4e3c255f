using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>A table of events where a query reads it.</summary>
/// <param name="Node">Its place in the query's tree.</param>
/// <param name="Table">Which of the tables of events it is.</param>
/// <param name="Events">That table.</param>
internal sealed record EventRelation(JsonObject Node, int Table, EventTable Events)
{
    /// <summary>By what name the query calls it.</summary>
    public string Alias { get; } = Node.Text("alias") is { Length: > 0 } alias ? alias : Node.Text("table_name");

    /// <summary>Its columns in another query, under the same name.</summary>
    public string Column(string name) => $"{SqlText.Name(Alias)}.{SqlText.Name(name)}";

    /// <summary>The column of this relation that an expression names, by itself; null where it is something else.</summary>
    /// <param name="expression">The expression.</param>
    /// <param name="others">All relations of the query.</param>
    public ColumnSchema? Find(JsonObject expression, IReadOnlyList<EventRelation> others)
    {
        if (!expression.IsExpression("COLUMN_REF")) return null;
        var names = expression.Texts("column_names");
        var column = Events.Schema.Columns.FirstOrDefault(c => Same(c.Name, names[^1]));
        // A name without its table is of the only one that has it: the query has been bound.
        var isOwn = names.Count > 1 ? Same(names[^2], Alias) : others.Count(o => o.Events.Schema.Columns.Any(c => Same(c.Name, names[0]))) == 1;
        return isOwn ? column : null;
    }

    private static bool Same(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);
}
