using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>A step that makes groups of blocks' partials, divided: what looks at single groups runs over some of them at a time, and gives partials in turn.</summary>
/// <param name="Parts">The blocks whose partials are grouped, each with the block that runs over a part of the groups.</param>
/// <param name="Sql">What comes after that.</param>
/// <param name="Inputs">What it reads beside the partials of the parts.</param>
internal sealed record GroupedStep(IReadOnlyList<(ScanBlock Groups, ScanBlock Part)> Parts, string Sql, IReadOnlyList<string> Inputs)
{
    /// <summary>Divides a step.</summary>
    /// <param name="sql">The query of a final step, or of a derived table.</param>
    /// <param name="blocks">The blocks whose partials it reads.</param>
    /// <param name="others">The other tables that it reads.</param>
    /// <param name="firstBlock">A number from which on no block is named.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    /// <returns>Null where nothing in it looks at single groups.</returns>
    public static async Task<GroupedStep?> DivideAsync(string sql, IReadOnlyList<ScanBlock> blocks, IReadOnlyList<TableSchema> others, int firstBlock, CancellationToken cancellationToken)
    {
        if (blocks.Count == 0)
            return null;
        List<TableSchema> tables = [.. blocks.Select(b => new TableSchema(b.Name, [.. b.Columns, new ColumnSchema(SplitNames.Order, "UBIGINT")])), .. others];
        using var binder = new QueryBinder(tables);
        var step = await binder.Parser.ParseGeneratedAsync(sql, cancellationToken);
        var context = new SplitContext(binder, tables, tables[0], CteInliner.Run(step)) { FirstBlock = firstBlock };
        List<JsonObject> queries = [.. context.Ctes.Select(c => c.Body), step];
        var parts = new List<(ScanBlock, ScanBlock)>();
        foreach (var select in queries.SelectMany(q => q.Everything()).ToList())
        {
            if (blocks.FirstOrDefault(b => IsOverGroupsOf(select, b.Name) && Reads(queries, b.Name) == 1) is not { } groups)
                continue;
            var mark = context.Mark();
            try
            {
                context.SpreadOver(groups.Name);
                await new RowsBlockBuilder(context, select, await context.TryDescribeAsync(select, cancellationToken) ?? throw new CannotSplitException("it references the outer query")).BuildAsync(cancellationToken);
                parts.Add((groups, context.Blocks[^1]));
            }
            catch (CannotSplitException)
            {
                context.Restore(mark);
            }
        }

        return parts.Count == 0 ? null
            : new GroupedStep(parts, await context.PrintAsync(step, cancellationToken), [.. tables.Select(t => t.Name).Where(t => Reads(queries, t) > 0)]);
    }

    private static int Reads(List<JsonObject> queries, string table) =>
        queries.Sum(q => q.Everything().Count(n => n.Type() == "BASE_TABLE" && string.Equals(n.Text("table_name"), table, StringComparison.OrdinalIgnoreCase)));

    // Whether it looks at each group by itself, but for DISTINCT, ORDER BY and LIMIT on top.
    private static bool IsOverGroupsOf(JsonObject select, string block) =>
        select.Type() == "SELECT_NODE" && select.Object("from_table") is { } from && from.Text("alias") == SplitNames.Groups && !RowWise.Aggregates(select) && !RowWise.Windows(select)
        && from["subquery"]?["node"] is JsonObject groups && groups["group_expressions"] is JsonArray { Count: > 0 } && groups["group_sets"] is JsonArray { Count: 1 }
        && groups.Everything().Any(n => n.Type() == "BASE_TABLE" && n.Text("table_name") == block);
}
