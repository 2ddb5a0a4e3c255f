using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Has one block read its tables partition by partition.</summary>
internal sealed class TableShuffler(SplitContext context)
{
    private readonly List<(string Name, string Table, KeyColumn Key, string? WhyWhole)> _dealt = [];
    private Func<JsonObject, bool> _isKey = _ => false;

    /// <summary>Whether the rows of one table alone are dealt out: they have an order until then, which those of a join have not.</summary>
    public bool DealsOneTable => _dealt.Count == 1;

    /// <summary>Whether a shuffle may cost less than what happens without it: all in one task, or every task reading all of another large table.</summary>
    public static bool Pays(SplitContext context, JsonObject select) => context.Sizes is { } sizes
        && (!sizes.FitOneTask || (select.Everything().Count(context.IsLarge) == 1 && (RowWise.Aggregates(select) || !RowWise.Windows(select)) && SourceSpread.Of(context, select.Object("from_table")!).IsLarge));

    /// <summary>Deals out the tables of a SELECT: those other than the large one get names of their own, in place, as each task has only a partition of them.</summary>
    /// <returns>What is left to compute beforehand; null where a shuffle gains nothing.</returns>
    /// <exception cref="CannotSplitException">The large table is also read in another way.</exception>
    public async Task<SourceSpread?> DealAsync(JsonObject select, CancellationToken cancellationToken)
    {
        if (await new CoPartitioner(context).FindAsync(select, false, cancellationToken) is not var (dealt, scope))
            return null;
        _isKey = expression => dealt.IsKey(select, scope, expression);
        foreach (var lookup in select.Everything().SelectMany(InSubquery.Of).Where(l => l.IsNegated && l.Query.Everything().Any(n => dealt.Tables.Any(t => t.Relation == n))).ToList())
        {
            // One that depends on the row around it has all rows that concern it in that row's partition.
            if (await context.TryDescribeAsync(lookup.Query, cancellationToken) is not null)
                await lookup.AskAboutNullsAsync(context, cancellationToken);
        }

        foreach (var (index, key) in dealt.Tables.Index())
        {
            var relation = key.Relation;
            var whyWhole = SlicedReads.WhyNot(select, relation);
            var table = relation.Text("table_name");
            if (index > 0)
            {
                if (relation.Text("alias").Length == 0)
                    relation["alias"] = table;
                relation["table_name"] = context.AddPartitionOf(table);
            }

            _dealt.Add((relation.Text("table_name"), table, key, whyWhole));
        }

        return new SourceSpread(true, null, [.. Inner(select.Object("from_table")!, dealt.Tables.Select(t => t.Relation).ToHashSet())]);
    }

    /// <summary>Whether an aggregate finds all equal values of its group in one partition. Partitions then stay whole.</summary>
    /// <param name="call">The call.</param>
    /// <param name="groups">What its SELECT groups by, in one grouping set.</param>
    public bool KeepsTogether(AggregateCall call, IReadOnlyList<JsonObject> groups)
    {
        if (!DistinctInPartition.Is(call, groups, _isKey))
            return false;
        for (var i = 0; i < _dealt.Count; i++)
            _dealt[i] = _dealt[i] with { WhyWhole = "a distinct aggregate needs the whole partition" };
        return true;
    }

    /// <summary>Tells the block that was made of the SELECT where its tables come from.</summary>
    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        var block = context.Blocks[^1];
        var partial = await context.ParseAsync(block.PartialSql, cancellationToken);
        var uses = new List<Use>();
        foreach (var (name, table, key, _) in _dealt)
        {
            var schema = new TableSchema(name, context.ColumnsOf(table)!);
            var conditions = await FilterExtractor.ConditionsAsync(context, partial, schema, cancellationToken);
            uses.Add(new Use(
                name, table, key, OfOne(partial, name, await ColumnUse.NeededAsync(context.Binder, partial, block.PartialSql, block.Columns, schema, cancellationToken)),
                string.Join(" AND ", (await context.PrintExpressionsAsync(conditions, cancellationToken)).Select(c => $"({c})")),
                await FilterExtractor.ExtractAsync(context, partial, schema, cancellationToken)));
        }

        // A table that is needed whole serves all who read it.
        var shuffled = uses.GroupBy(u => (u.Table, u.Key.Name, u.Key.Sql, Conditions: uses.Exists(o => (o.Table, o.Key.Name, o.Key.Sql) == (u.Table, u.Key.Name, u.Key.Sql) && o.Conditions.Length == 0) ? "" : u.Conditions));
        context.Replace(block with
        {
            Shuffled = [.. shuffled.Select(g => Shuffle([.. g], g.Key.Conditions))],
            Inputs = [.. block.Inputs.Except(_dealt.Select(d => d.Name))],
            Description = [.. block.Description, DescribeSkew()],
        });
    }

    private string DescribeSkew()
    {
        var sliced = _dealt.Where(d => d.WhyWhole is null).Select(d => d.Table).Distinct().ToList();
        return sliced.Count > 0 ? $"splits skewed partitions by the rows of {string.Join(" or ", sliced)}"
            : $"cannot split skewed partitions: {_dealt[0].WhyWhole}";
    }

    // Where a table is joined with itself, each side needs what is named as its own.
    private static IReadOnlyList<string> OfOne(JsonObject query, string table, IReadOnlyList<string> columns)
    {
        var all = query.Everything().ToList();
        var relations = all.Where(n => n.Type() == "BASE_TABLE").Select(n => (Name: n.Text("table_name"), Alias: n.Text("alias") is { Length: > 0 } alias ? alias : n.Text("table_name"))).ToList();
        var others = relations.Where(r => r.Name != table).Select(r => r.Alias).Except(relations.Where(r => r.Name == table).Select(r => r.Alias), StringComparer.OrdinalIgnoreCase)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        if (all.Exists(n => n.IsExpression("STAR") || n.Text("ref_type") is "NATURAL" or "POSITIONAL"))
            return columns;
        var named = all.Where(n => n.IsExpression("COLUMN_REF")).Select(n => n.Texts("column_names")).ToList();
        var own = named.Where(n => !(n.Count > 1 && others.Contains(n[0]))).Concat(all.Select(n => n.Texts("using_columns")));
        var onlyOfOthers = named.SelectMany(n => n).ToHashSet(StringComparer.OrdinalIgnoreCase);
        onlyOfOthers.ExceptWith(own.SelectMany(n => n));
        return [.. columns.Where(c => !onlyOfOthers.Contains(c))];
    }

    private ShuffledTable Shuffle(List<Use> uses, string conditions)
    {
        var (table, key) = (uses[0].Table, uses[0].Key.Name);
        var used = uses.SelectMany(u => u.Columns).Append(key).ToHashSet();
        var columns = context.ColumnsOf(table)!.Where(c => used.Contains(c.Name)).Select(c => new ColumnSchema(c.Name, c.Type)).ToList();
        SplitContext.EnsureCarried(columns);
        // A row for which the key cannot be computed fails where the query itself comes to it, if it does.
        var computed = uses[0].Key is { Sql: { } expression, Type: { } type } ? KeyColumn.Hash($"TRY({expression})", type) : null;
        var hash = computed ?? KeyColumn.Hash(SqlText.Name(key), columns.First(c => c.Name == key).Type);
        var sql = $"SELECT {string.Join(", ", columns.Select(c => SqlText.Name(c.Name)))}, {hash} AS {SplitNames.PartitionNumber} FROM {(context.Blocks.Any(b => b.Name == table) ? SplitNames.Joined : SqlText.Name(table))}{(conditions.Length == 0 ? "" : $" WHERE {conditions}")}";
        return new ShuffledTable([.. uses.Select(u => u.Name)], new TableRead(table, [.. columns.Select(c => c.Name)], conditions.Length == 0 ? null : uses[0].Filter), sql, columns, key)
        {
            IsFiltered = conditions.Length > 0,
            ComputedHash = computed,
            Title = computed is null ? context.TitleOf(table, key) : columns.OrderByDescending(c => c.Name.Length).Aggregate(uses[0].Key.Sql!, (text, c) => text.Replace(c.Name, context.TitleOf(table, c.Name), StringComparison.Ordinal)),
            Sliceable = [.. _dealt.Where(d => d.WhyWhole is null && uses.Exists(u => u.Name == d.Name)).Select(d => d.Name)],
        };
    }

    // What reads the large table beside the partitions, for itself.
    private IEnumerable<JsonObject> Inner(JsonObject from, HashSet<JsonObject> dealt)
    {
        switch (from.Type())
        {
            case "BASE_TABLE":
                return context.IsLarge(from) && !dealt.Contains(from)
                    ? throw new CannotSplitException("the driving table is self-joined without an equi-join key") : [];
            case "JOIN":
                return [.. Inner(from.Object("left")!, dealt), .. Inner(from.Object("right")!, dealt), .. SourceSpread.InnerOf(context, Tree.ObjectsIn(from["condition"]).SelectMany(RowWise.WithoutSubqueries))];
            case "SUBQUERY":
                var query = from["subquery"]!["node"]!.AsObject();
                return query.Everything().Any(dealt.Contains) ? Inner(query, dealt) : context.ReadsOrigin(query) ? [query] : [];
            case "SELECT_NODE":
                return [.. Inner(from.Object("from_table")!, dealt), .. SourceSpread.InnerOf(context, RowWise.OwnExpressions(from))];
            case "SET_OPERATION_NODE":
                return from.Objects("children").SelectMany(c => Inner(c, dealt));
            default:
                return SourceSpread.InnerOf(context, RowWise.WithoutSubqueries(from));
        }
    }

    private sealed record Use(string Name, string Table, KeyColumn Key, IReadOnlyList<string> Columns, string Conditions, ScanFilter? Filter);
}
