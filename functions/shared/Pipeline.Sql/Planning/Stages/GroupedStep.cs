using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>A single-task stage that merges groups, split in two so that the merge can run over some of the groups at a time.</summary>
/// <param name="Parts">The blocks whose partials are merged, each with the table that the merge makes of them.</param>
/// <param name="Sql">The rest of the stage, which reads those tables.</param>
/// <param name="Inputs">What else it reads.</param>
internal sealed record GroupedStep(IReadOnlyList<(ScanBlock Groups, DerivedTable Part)> Parts, string Sql, IReadOnlyList<string> Inputs)
{
    /// <summary>Splits the SQL of a stage; null if it merges no groups.</summary>
    /// <param name="sql">The query of a final task, or of a derived table.</param>
    /// <param name="blocks">The blocks whose partials it reads.</param>
    /// <param name="others">The other tables that it reads.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    public static async Task<GroupedStep?> DivideAsync(
        string sql, IReadOnlyList<ScanBlock> blocks, IReadOnlyList<TableSchema> others, CancellationToken cancellationToken)
    {
        List<TableSchema> tables =
            [.. blocks.Select(b => new TableSchema(b.Name, [.. b.Columns, new(SplitNames.Order, "UBIGINT")])), .. others];
        using var binder = new QueryBinder(tables);
        var step = await binder.Parser.ParseGeneratedAsync(sql, cancellationToken);
        var parts = new List<(ScanBlock, DerivedTable)>();
        foreach (var select in step.Everything().ToList())
        {
            if (GroupsOf(select) is not { } merge || blocks.FirstOrDefault(block => Reads(merge, block.Name)) is not { } groups) continue;
            // What finishes the groups can go with the merge, if it looks at each by itself.
            var part = RowWise.Is(select) ? select : merge;
            var partSql = await binder.Parser.PrintAsync(part, cancellationToken);
            if (await binder.TryDescribeAsync(partSql, cancellationToken) is not { } columns
                || columns.Any(column => ParquetCarrier.Exact(column.Type) is null))
                continue;
            var stored = columns.Select((column, i) => column with { Name = SplitNames.Column(i) });
            var table = new DerivedTable($"{SplitNames.Groups}{SqlText.Number(parts.Count)}", partSql, [.. stored], InputsOf(part));
            part.Become(
                await binder.Parser.ParseGeneratedAsync($"SELECT {SplitNames.Select(columns)} FROM {table.Name}", cancellationToken));
            parts.Add((groups, table));
        }

        return parts.Count == 0 ? null : new GroupedStep(parts, await binder.Parser.PrintAsync(step, cancellationToken), InputsOf(step));

        List<string> InputsOf(JsonObject query) => [.. tables.Select(table => table.Name).Where(name => Reads(query, name))];
    }

    private static bool Reads(JsonObject query, string table) =>
        query.Everything().Any(node => node.Type() == "BASE_TABLE" && SqlNames.Same(node.Text("table_name"), table));

    // The merge that a SELECT reads, if it has one grouping set with keys and reads one relation.
    private static JsonObject? GroupsOf(JsonObject select) =>
        select.Object("from_table") is { } from && from.Text("alias") == SplitNames.Groups && from["subquery"]?["node"] is JsonObject merge
        && merge["group_expressions"] is JsonArray { Count: > 0 } && merge["group_sets"] is JsonArray { Count: 1 }
        && merge.Everything().Count(node => node.Type() == "BASE_TABLE") == 1 ? merge : null;
}
