using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Names the keys of an aggregation, and follows the columns that identify a row up to the result.</summary>
internal static class GroupKeys
{
    /// <summary>A key as it was written. A number in GROUP BY stands for a select item; so does an alias that is no column.</summary>
    public static JsonObject Written(BoundStream query, AggregateNode node, int key)
    {
        var select = query.SelectOf(node).Syntax!;
        var items = select.Objects("select_list").ToList();
        var group = select.Objects("group_expressions").ElementAt(key);
        if (group.WholeNumber() is { } position) return items.ElementAtOrDefault((int)position - 1) ?? group;
        return group.Texts("column_names") is [var name] && !query.Sources[0].HasColumn(name)
            ? items.Find(item => SqlNames.Same(item.Text("alias"), name)) ?? group
            : group;
    }

    /// <summary>The name of the stream's column that a key is, by which senders may have partitioned events; otherwise its SQL.</summary>
    public static string NameOf(BoundStream query, Aggregation first, int key)
    {
        var written = Written(query, first.Node, key);
        var column = first.Node.Groups[key].Value.AsColumn;
        if (written.Texts("column_names") is [.., var name])
        {
            if (first.Input is BufferedRows) return name;
            var isOwn = query.Rules.Layout < StateLayout.Release16
                || (query.Scans(first.Node).First().Read.Contains(column) && SqlNames.Same(name, column!.Title));
            if (isOwn && query.Sources[0].HasColumn(name) && !new ReleasedPlans(query).IsAmbiguous(first, name)) return name;
        }

        // Parentheses keep what only looks like a column of the stream apart from it.
        var text = query.Compiler.Print(written);
        return query.Sources[0].HasColumn(text) ? $"({text})" : text;
    }

    /// <summary>The positions of the result's columns that identify a row; null if only the whole row does.</summary>
    public static IReadOnlyList<int>? OfResult(BoundStream query)
    {
        var isGrouped = query.Root.Descendants().Any(node => node is AggregateNode && query.AreInOneSelect(node, query.Root));
        var key = isGrouped || query.Scans(query.Root).Count() == 1 ? KeyOf(query, query.Root) : null;
        return key?.Select(column => query.Root.Columns.ToList().IndexOf(column)).Distinct().ToList();
    }

    // A join is taken for a lookup, in which a row on the left has at most one match.
    private static List<PlanColumn>? KeyOf(BoundStream query, PlanNode node)
    {
        List<PlanColumn>? key = node switch
        {
            ScanNode scan when query.Changes(scan) && query.Rules.PrimaryKey.Count > 0 =>
                [.. query.Rules.PrimaryKey.Select(name => scan.Read.First(column => SqlNames.Same(column.Title, name)))],
            AggregateNode aggregate when aggregate.Groups.Index().All(group => IsSelected(aggregate, group.Index)) =>
                [.. aggregate.Groups.Select(group => group.Column)],
            ScanNode or AggregateNode or SetNode or OpaqueNode { Sources: [] } => null,
            _ => KeyOf(query, node.Inputs[0]),
        };
        return key?.TrueForAll(column => node.Columns.Contains(column) && !IsLost(column)) == true ? key : null;

        bool IsSelected(AggregateNode aggregate, int group) =>
            new ReleasedPlans(query).IsSelected(aggregate, group, needsName: !query.AreInOneSelect(aggregate, query.Root));

        // Consumers rely on the columns of a delete, so this holds for new streams too.
        bool IsLost(PlanColumn column) => node.Syntax is { } select && !RowWise.Aggregates(select) && ReleasedPlans.Loses(select, column);
    }
}
