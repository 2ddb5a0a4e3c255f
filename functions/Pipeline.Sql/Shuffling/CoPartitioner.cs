using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Finds the tables of a SELECT that can be dealt out by a key so that tasks work on one partition each: tables joined on the key, those of subqueries
/// that compare it with the row around them or in which it is looked up, and those whose windows are partitioned by it.
/// </summary>
internal sealed class CoPartitioner(SplitContext context)
{
    // Each is tried.
    private const int MostKeys = 12;

    private readonly Dictionary<JsonObject, ColumnScope> _scopes = [];

    /// <summary>The best way to deal out the large table and others, with the names of the SELECT; null if nothing is gained by it.</summary>
    /// <param name="select">A SELECT that reads the large table.</param>
    /// <param name="joinsOnly">Whether its windows are left to a later step.</param>
    /// <param name="cancellationToken">Stops the search.</param>
    public async Task<(DealtRows Rows, ColumnScope Scope)?> FindAsync(JsonObject select, bool joinsOnly, CancellationToken cancellationToken)
    {
        DealtRows? best = null;
        var scope = await ScopeAsync(select, null, cancellationToken);
        foreach (var seed in Seeds(select).Concat(await ComputedSeedsAsync(select, scope, cancellationToken)).Take(MostKeys))
        {
            if (await SelectAsync(select, scope, seed, cancellationToken) is { } dealt && (joinsOnly || RowWise.Aggregates(select) || AreCovered(select, scope, dealt))
                && (dealt.Tables.Count > 1 || IsWorthAlone(select, scope, dealt)) && (best is null || Weight(dealt) > Weight(best)))
                best = dealt with { Tables = [seed, .. dealt.Tables.Where(t => t != seed)] };
        }

        return best is null ? null : (best, scope);
    }

    // One table alone is dealt out for the sake of groups and windows, and of distinct values that would not get fewer by merging.
    private bool IsWorthAlone(JsonObject select, ColumnScope scope, DealtRows dealt) =>
        HasWindows(select) || context.Blocks.Any(b => b.Kind == ScanBlockKind.Aggregate && b.Name == context.Large.Name) || (select["from_table"]!.AsObject().Everything().Any(n => n.IsExpression("WINDOW")) && !SourceSpread.Of(context, select.Object("from_table")!).IsLarge)
        || RowWise.OwnExpressions(select).Where(AggregateCall.Is).Any(n => new AggregateCall(n) is var call && DistinctInPartition.Is(call, select.Objects("group_expressions"), e => dealt.IsKey(select, scope, e))
            && select["group_sets"] is not JsonArray { Count: > 1 } && scope.Find(call.Arguments[0]) is var (column, _) && context.Sizes!.Of(context.Large.Name).HasManyValues(column.Name));

    private async Task<ColumnScope> ScopeAsync(JsonObject select, ColumnScope? outer, CancellationToken cancellationToken)
    {
        if (_scopes.TryGetValue(select, out var scope))
            return scope;
        _scopes[select] = scope = await ColumnScope.OfAsync(context, select, outer, cancellationToken);
        if (context.Sizes is { FitOneTask: false })
            await scope.AddComputedAsync(context, select, cancellationToken);
        return scope;
    }

    // Expressions over the large table, of the SELECT, of those that it reads, and of subqueries that look at their rows.
    private async Task<List<KeyColumn>> ComputedSeedsAsync(JsonObject select, ColumnScope scope, CancellationToken cancellationToken)
    {
        var keys = scope.Computed.ToList();
        if (context.Sizes is not { FitOneTask: false })
            return keys;
        foreach (var query in RowWise.OwnExpressions(select).Where(e => e.IsExpression("SUBQUERY")).Select(e => e["subquery"]!["node"]!.AsObject()).Where(q => q.Type() == "SELECT_NODE"))
            keys.AddRange((await ScopeAsync(query, scope, cancellationToken)).Computed);
        foreach (var query in Selects(select.Object("from_table")!))
            keys.AddRange(await ComputedSeedsAsync(query, await ScopeAsync(query, null, cancellationToken), cancellationToken));
        var large = Sources(select.Object("from_table")!).Where(context.IsLarge).ToList();
        return [.. keys.Where(key => large.Contains(key.Relation)).Distinct()];

        static IEnumerable<JsonObject> Selects(JsonObject from) => from.Type() switch
        {
            "JOIN" => Selects(from.Object("left")!).Concat(Selects(from.Object("right")!)),
            "SUBQUERY" when from["subquery"]!["node"]!.AsObject() is var query && query.Type() == "SELECT_NODE" => [query],
            _ => [],
        };
    }

    private long Weight(DealtRows dealt) => dealt.Tables.Select(t => t.Relation).Distinct().Sum(t => context.Sizes!.Of(t.Text("table_name")).Bytes);

    // The columns of the large table that are compared with others, or that windows and groups are made by; those with the most different values first, as
    // they make the most even partitions. Set operations compare all.
    private IEnumerable<KeyColumn> Seeds(JsonObject select)
    {
        var named = select.Everything().SelectMany(n => n.Type() == "COMPARE_EQUAL" ? [n.Object("left")!, n.Object("right")!] : n.Objects("partitions").Concat(n.Objects("group_expressions")).Concat(n.Flag("distinct") ? n.Objects("children") : []))
            .Concat(select.Everything().SelectMany(InSubquery.Of).Select(lookup => lookup.Value))
            .SelectMany(n => n.Texts("column_names").TakeLast(1)).Concat(select.Everything().SelectMany(n => n.Texts("using_columns")))
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        AddOrigins(select, named);
        var comparesAll = select.Everything().Any(n => n.Type() == "SET_OPERATION_NODE");
        return Sources(select.Object("from_table")!).Where(context.IsLarge)
            .SelectMany(t => context.Large.Columns.Where(c => comparesAll || named.Contains(c.Name)).Select(c => new KeyColumn(t, c.Name)))
            .OrderByDescending(k => context.Sizes!.Of(context.Large.Name).Columns.GetValueOrDefault(k.Name));
    }

    // To names that subqueries give to columns, the names that these have there.
    private static void AddOrigins(JsonObject select, HashSet<string> names)
    {
        var renamed = select.Everything().SelectMany(Renamed).ToList();
        for (var count = 0; count != names.Count;)
        {
            count = names.Count;
            names.UnionWith(renamed.Where(r => names.Contains(r.Alias)).Select(r => r.Name).ToList());
        }
    }

    private static IEnumerable<(string Alias, string Name)> Renamed(JsonObject node) =>
        node.IsExpression("COLUMN_REF") ? [(node.Text("alias"), node.Texts("column_names")[^1])]
        : node.Type() == "SUBQUERY" ? node.Texts("column_name_alias").Zip(node["subquery"]!["node"]!.AsObject().Objects("select_list"), (alias, item) => (alias, item.Texts("column_names") is [.., var name] ? name : ""))
        : [];

    // The tables that FROM reads, also by way of subqueries.
    private static IEnumerable<JsonObject> Sources(JsonObject from) => from.Type() switch
    {
        "JOIN" => Sources(from.Object("left")!).Concat(Sources(from.Object("right")!)),
        "SUBQUERY" => Sources(from["subquery"]!["node"]!.AsObject()),
        "SELECT_NODE" => Sources(from.Object("from_table")!),
        "SET_OPERATION_NODE" => from.Objects("children").SelectMany(Sources),
        _ => [from],
    };

    /// <summary>The rows that WHERE leaves of a SELECT's FROM, with the subqueries that look at each of them.</summary>
    private async Task<DealtRows?> SelectAsync(JsonObject select, ColumnScope scope, KeyColumn seed, CancellationToken cancellationToken)
    {
        if (select.Type() != "SELECT_NODE" || select["sample"] is not null || await FromAsync(select.Object("from_table")!, scope, Equalities(select.Object("where_clause"), scope), seed, cancellationToken) is not { } dealt)
            return null;
        // Of a SELECT that aggregates, only WHERE looks at rows.
        var expressions = RowWise.Aggregates(select) ? Tree.ObjectsIn(select["where_clause"]).SelectMany(RowWise.WithoutSubqueries) : RowWise.OwnExpressions(select);
        foreach (var query in expressions.Where(e => e.IsExpression("SUBQUERY")).Select(e => e["subquery"]!["node"]!.AsObject()).Where(q => q.Type() == "SELECT_NODE" && IsBig(q)).ToList())
        {
            var inner = await ScopeAsync(query, scope, cancellationToken);
            var equalities = Equalities(query.Object("where_clause"), inner);
            foreach (var (own, _) in equalities.Where(e => dealt.Keys.ContainsKey(e.B) && IsWithin(query, e.A)).ToList())
            {
                if (query["sample"] is null && await FromAsync(query.Object("from_table")!, inner, equalities, own, cancellationToken) is { } looked)
                {
                    dealt = dealt.With(looked.Tables, []);
                    break;
                }
            }
        }

        foreach (var lookup in InSubquery.Of(select))
            dealt = dealt.With(await LookedUpAsync(lookup, scope, dealt, cancellationToken), []);
        return dealt;
    }

    /// <summary>The tables of a subquery in which a key is looked up. Groups are left to be computed beforehand, as few of them may be left.</summary>
    private async Task<IReadOnlyList<KeyColumn>> LookedUpAsync(InSubquery lookup, ColumnScope scope, DealtRows dealt, CancellationToken cancellationToken)
    {
        var query = lookup.Query;
        if (scope.Find(lookup.Value) is not var (column, type) || !dealt.Keys.ContainsKey(column) || !IsBig(query) || RowWise.Aggregates(query)
            || await context.TryDescribeAsync(query, cancellationToken) is null || await ColumnsAsync(query, cancellationToken) is not [var found] || found.HashedAs != KeyColumn.HashedAs(type)
            || await QueryAsync(query, null, 0, cancellationToken) is not (var tables, [not null]))
            return [];
        // What reads the large table whole is computed beforehand, where there are no partitions yet.
        return query.Everything().Any(n => n.Type() == "BASE_TABLE" && context.ReadsOrigin(n) && !tables.Any(t => t.Relation == n)) ? [] : tables;
    }

    private async Task<DealtRows?> FromAsync(JsonObject from, ColumnScope scope, List<(KeyColumn A, KeyColumn B)> equalities, KeyColumn seed, CancellationToken cancellationToken)
    {
        if (from["sample"] is not null)
            return null;
        switch (from.Type())
        {
            case "BASE_TABLE":
                return seed.Relation == from && from.Texts("column_name_alias").Count == 0 && context.IsTable(from) ? new DealtRows([seed], new Dictionary<KeyColumn, bool> { [seed] = true }) : null;
            case "SUBQUERY":
                return await SubqueryAsync(from, seed, cancellationToken);
            case "JOIN" when InnerJoins.Is(from):
                return await InnerAsync(from, scope, equalities, seed, cancellationToken);
            case "JOIN" when from.Text("ref_type") == "REGULAR":
                return await OuterAsync(from, scope, equalities, seed, cancellationToken);
            default:
                return null;
        }
    }

    private async Task<DealtRows?> SubqueryAsync(JsonObject from, KeyColumn seed, CancellationToken cancellationToken)
    {
        var query = from["subquery"]!["node"]!.AsObject();
        var names = (await ColumnsAsync(query, cancellationToken)).Select(c => c.Name).ToList();
        foreach (var (i, alias) in from.Texts("column_name_alias").Index().Take(names.Count))
            names[i] = alias;
        var position = names.FindIndex(n => string.Equals(n, seed.Name, StringComparison.OrdinalIgnoreCase));
        if ((seed.Relation == from && position < 0) || await QueryAsync(query, seed.Relation == from ? null : seed, position, cancellationToken) is not var (tables, keys))
            return null;
        return new DealtRows(tables, keys.Select((isStrict, i) => (Column: new KeyColumn(from, names[i]), isStrict)).Where(k => k.isStrict is not null).DistinctBy(k => k.Column).ToDictionary(k => k.Column, k => k.isStrict!.Value));
    }

    /// <summary>Deals out what a whole query reads, by a column of one of its tables or by one of its result.</summary>
    /// <returns>The tables, and for each column of the result what <see cref="DealtRows.Keys"/> says of such columns; null for others.</returns>
    private async Task<(IReadOnlyList<KeyColumn> Tables, IReadOnlyList<bool?> Keys)?> QueryAsync(JsonObject query, KeyColumn? seed, int position, CancellationToken cancellationToken)
    {
        if (query.Type() == "SET_OPERATION_NODE")
            return await SetOperationAsync(query, seed, position, cancellationToken);
        if (query.Type() != "SELECT_NODE")
            return null;
        var columns = await ColumnsAsync(query, cancellationToken);
        var scope = await ScopeAsync(query, null, cancellationToken);
        if ((seed ?? columns[position].Inner) is not { } own || await SelectAsync(query, scope, own, cancellationToken) is not { } dealt || !AreCovered(query, scope, dealt))
            return null;
        var keys = columns.Select(c => c.Inner is not null && dealt.Keys.TryGetValue(c.Inner, out var isStrict) ? isStrict : (bool?)null).ToList();
        // Equal rows are in one partition if a key is among their columns.
        return query.Objects("modifiers").All(m => m.Type() == "DISTINCT_MODIFIER" && !m.Objects("distinct_on_targets").Any() && keys.Contains(true)) ? (dealt.Tables, keys) : null;
    }

    // All sides by the same column of the result.
    private async Task<(IReadOnlyList<KeyColumn> Tables, IReadOnlyList<bool?> Keys)?> SetOperationAsync(JsonObject query, KeyColumn? seed, int position, CancellationToken cancellationToken)
    {
        var sides = query.Objects("children").ToList();
        if (query.Text("setop_type") is not ("UNION" or "EXCEPT" or "INTERSECT") || query.Objects("modifiers").Any() || sides.Exists(RowWise.Aggregates))
            return null;
        var first = seed is null ? sides[0] : sides.Find(s => IsWithin(s, seed))!;
        if (await QueryAsync(first, seed, position, cancellationToken) is not var (tables, keys))
            return null;
        var columns = new List<IReadOnlyList<(string Name, KeyColumn? Inner, string? HashedAs)>>();
        foreach (var side in sides)
            columns.Add(await ColumnsAsync(side, cancellationToken));
        for (var i = 0; i < columns.Min(c => c.Count); i++)
        {
            if (keys[i] != true || columns[0][i].HashedAs is null || columns.Select(c => c[i].HashedAs).Distinct().Count() > 1)
                continue;
            var dealt = new List<KeyColumn>(tables);
            foreach (var side in sides.Where(s => s != first))
            {
                if (await QueryAsync(side, null, i, cancellationToken) is not var (more, others) || others[i] != true)
                    return null;
                dealt.AddRange(more);
            }

            return (dealt, [.. keys.Select((_, k) => k == i ? true : (bool?)null)]);
        }

        return null;
    }

    // Names, where they come from and how they are hashed; none where that is open.
    private async Task<IReadOnlyList<(string Name, KeyColumn? Inner, string? HashedAs)>> ColumnsAsync(JsonObject query, CancellationToken cancellationToken) => query.Type() switch
    {
        "SELECT_NODE" => (await ScopeAsync(query, null, cancellationToken)).Outputs(query),
        "SET_OPERATION_NODE" => await ColumnsAsync(query.Objects("children").First(), cancellationToken),
        _ => [],
    };

    // Joins in any order: from the table that is dealt out first to those that are joined on its key, and so on.
    private async Task<DealtRows?> InnerAsync(JsonObject from, ColumnScope scope, List<(KeyColumn A, KeyColumn B)> equalities, KeyColumn seed, CancellationToken cancellationToken)
    {
        var items = new List<JsonObject>();
        equalities = [.. equalities];
        Flatten(from);
        var first = items.Find(i => IsWithin(i, seed));
        if (first is null || await FromAsync(first, scope, equalities, seed, cancellationToken) is not { } dealt)
            return null;
        var seen = new HashSet<JsonObject> { first };
        for (var count = -1; count != dealt.Keys.Count(k => k.Value);)
        {
            count = dealt.Keys.Count(k => k.Value);
            foreach (var (known, other) in equalities)
            {
                if (!dealt.Keys.ContainsKey(known))
                    continue;
                if (items.Find(i => IsWithin(i, other)) is { } item && seen.Add(item) && IsBig(item) && await FromAsync(item, scope, equalities, other, cancellationToken) is { } joined)
                    dealt = dealt.With(joined.Tables, joined.Keys);
                dealt = dealt.With([], [new(known, true), new(other, true)]);
            }
        }

        return dealt;

        void Flatten(JsonObject node)
        {
            if (!InnerJoins.Is(node) || node["sample"] is not null)
            {
                items.Add(node);
                return;
            }

            Flatten(node.Object("left")!);
            Flatten(node.Object("right")!);
            equalities.AddRange(EqualitiesOf(node, scope));
        }
    }

    private async Task<DealtRows?> OuterAsync(JsonObject join, ColumnScope scope, List<(KeyColumn A, KeyColumn B)> equalities, KeyColumn seed, CancellationToken cancellationToken)
    {
        var type = join.Text("join_type");
        var isLeft = IsWithin(join.Object("left")!, seed);
        var (own, other) = isLeft ? (join.Object("left")!, join.Object("right")!) : (join.Object("right")!, join.Object("left")!);
        // Whether the other side's rows are only looked up, so that all tasks may have all of them.
        var isLookedUp = isLeft ? type is "LEFT" or "SEMI" or "ANTI" : type is "RIGHT";
        if (type is not ("LEFT" or "RIGHT" or "FULL" or "SEMI" or "ANTI") || await FromAsync(own, scope, isLookedUp ? equalities : [], seed, cancellationToken) is not { } dealt)
            return null;
        var on = EqualitiesOf(join, scope).Where(e => dealt.Keys.ContainsKey(e.A) && IsWithin(other, e.B)).ToList();
        DealtRows? joined = null;
        foreach (var (_, column) in on.Where(_ => !isLookedUp || IsBig(other)))
            joined ??= await FromAsync(other, scope, [], column, cancellationToken);
        if (joined is null && !isLookedUp)
            return null;
        joined ??= new DealtRows([], on.Select(e => e.B).Distinct().ToDictionary(c => c, _ => false));
        var (left, right) = isLeft ? (dealt, joined) : (joined, dealt);
        return type switch
        {
            "SEMI" or "ANTI" => left.With(right.Tables, []),
            "LEFT" => left.With(right.Tables, right.Nullable().Keys),
            "RIGHT" => right.With(left.Tables, left.Nullable().Keys),
            _ => left.Nullable().With(right.Tables, right.Nullable().Keys),
        };
    }

    /// <summary>Whether all that a SELECT does beyond looking at single rows stays within partitions: its windows, or its groups.</summary>
    private static bool AreCovered(JsonObject select, ColumnScope scope, DealtRows dealt)
    {
        if (!RowWise.Aggregates(select))
            return RowWise.OwnExpressions(select).Where(e => e.IsExpression("WINDOW")).All(w => w.Objects("partitions").Any(p => p.WholeNumber() is null && dealt.IsKey(select, scope, p)));
        return select.Text("aggregate_handling") != "FORCE_AGGREGATES" && select["group_sets"] is JsonArray { Count: 1 } && !RowWise.Windows(select) && select.Objects("group_expressions").Any(g => dealt.IsKey(select, scope, g));
    }

    private static bool HasWindows(JsonObject select) => !RowWise.Aggregates(select) && RowWise.Windows(select);

    private bool IsBig(JsonObject node) => node.Everything().Any(n => n.Type() == "BASE_TABLE" && context.IsBig(n));

    private static bool IsWithin(JsonObject node, KeyColumn column) => node.Everything().Contains(column.Relation);

    private static List<(KeyColumn A, KeyColumn B)> EqualitiesOf(JsonObject join, ColumnScope scope) =>
    [
        .. Equalities(join.Object("condition"), scope),
        .. join.Texts("using_columns").SelectMany(name => Both(scope.Find(name, join.Object("left")!), scope.Find(name, join.Object("right")!))),
    ];

    // Each in both directions. Of conditions with OR between them, what all of them ask for.
    private static List<(KeyColumn A, KeyColumn B)> Equalities(JsonObject? condition, ColumnScope scope) => condition?.Type() switch
    {
        "CONJUNCTION_AND" => [.. condition.Objects("children").SelectMany(c => Equalities(c, scope))],
        "CONJUNCTION_OR" => [.. condition.Objects("children").Select(c => Equalities(c, scope)).Aggregate<IEnumerable<(KeyColumn, KeyColumn)>>(Enumerable.Intersect)],
        "COMPARE_EQUAL" => [.. Both(scope.Find(condition.Object("left")), scope.Find(condition.Object("right")))],
        _ => [],
    };

    private static IEnumerable<(KeyColumn A, KeyColumn B)> Both((KeyColumn Column, string Type)? a, (KeyColumn Column, string Type)? b) =>
        a is var (x, typeOfX) && b is var (y, typeOfY) && KeyColumn.HashedAs(typeOfX) == KeyColumn.HashedAs(typeOfY) ? [(x, y), (y, x)] : [];
}
