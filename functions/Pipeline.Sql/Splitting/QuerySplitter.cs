using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Finds the SELECTs of a query that can run in parts and turns each into a block; all around them runs in the final step.
/// From the outside in: the outermost SELECT that distributes over the large table takes in all that is beneath it.
/// </summary>
internal sealed class QuerySplitter(SplitContext context, IReadOnlyList<string> columnsOfLarge)
{
    /// <summary>Where a SELECT fails as a block, its parts are tried again: nested ones could be tried without end.</summary>
    private const int MaxAttempts = 200;

    private int _attempts;

    /// <summary>Splits a whole query.</summary>
    /// <param name="query">The query, without CTEs; it becomes the final step.</param>
    /// <param name="result">What it must give.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    /// <exception cref="CannotSplitException">It cannot be split.</exception>
    public async Task<SplitQuery> SplitAsync(JsonObject query, IReadOnlyList<ColumnSchema> result, CancellationToken cancellationToken)
    {
        if (context.Ctes.Select(c => c.Body).Append(query).SelectMany(q => q.Everything()).Any(Ordering.IsNeededLater))
        {
            throw new CannotSplitException("a value would lose its collation between stages");
        }

        var sides = UnionAll.SidesOf(query);
        var arePlainRows = sides.All(s => s.Type() == "SELECT_NODE" && !s.Objects("modifiers").Any());
        var areSortedRows = query.Type() == "SELECT_NODE" && query.Objects("modifiers").Any() && query.Objects("modifiers").All(m => m.Type() == "ORDER_MODIFIER");
        foreach (var cte in context.Ctes.Where(c => context.ReadsLarge(c.Body)))
        {
            if (cte.IsRecursive)
            {
                throw new CannotSplitException("a recursive CTE reads the driving table");
            }

            var columns = await context.TryDescribeAsync(cte.Body, cancellationToken) ?? throw new CannotSplitException($"CTE {cte.OriginalName} references the outer query");
            await RewriteAsync(cte.Body, cancellationToken);
            await context.DeriveAsync(cte.Body, columns, cancellationToken);
        }

        if (sides.Count > 1 && context.Sizes is not null)
        {
            await SpreadAsync(sides, result, cancellationToken);
        }

        await RewriteAsync(query, cancellationToken);
        context.KeepWithFinalWhatOnlyItReads();
        var final = await context.PrintAsync(query, cancellationToken);
        IReadOnlyList<ColumnSchema> columnsOfFinal;
        try
        {
            columnsOfFinal = await context.Binder.BindAsync(final, cancellationToken);
        }
        catch (SqlException e)
        {
            throw new CannotSplitException($"its final stage does not bind: {e.Message}");
        }

        if (!columnsOfFinal.SequenceEqual(result))
        {
            var (is_, should) = columnsOfFinal.Zip(result).FirstOrDefault(p => p.First != p.Second);
            throw new CannotSplitException(is_ is null ? "its final stage has different columns"
                : $"its final stage returns {is_.Name} {is_.Type} instead of {should.Name} {should.Type}");
        }

        var last = context.Blocks.Where(b => !context.Blocks.Any(o => o.Shuffled.Any(s => s.Read.Table == b.Name))).ToList();
        return new SplitQuery(context.Blocks, context.Derived, final, context.InputsOf(query))
        {
            PartialsAreResult = arePlainRows && last.Count == sides.Count && last.Zip(sides).All(b => b.First.Kind == ScanBlockKind.Rows
                && b.Second.Object("from_table")?.Text("table_name") == b.First.Name && b.First.Columns.Select(c => c.Type).SequenceEqual(result.Select(c => c.Type))),
            IsSorted = areSortedRows && last is [{ Place: not null } sorted] && query.Object("from_table")?.Text("table_name") == sorted.Name && context.InputsOf(query) is [_],
        };
    }

    /// <summary>Makes each side of a UNION ALL a block, over the largest table that it reads. What cannot be one is left as it is.</summary>
    private async Task SpreadAsync(IReadOnlyList<JsonObject> sides, IReadOnlyList<ColumnSchema> result, CancellationToken cancellationToken)
    {
        var large = context.Large.Name;
        foreach (var side in sides.Where(s => s.Type() == "SELECT_NODE"))
        {
            var read = side.Everything().Where(n => n.Type() == "BASE_TABLE").Select(n => n.Text("table_name")).ToHashSet(StringComparer.OrdinalIgnoreCase);
            if (read.Contains(large) || context.Sizes!.Large.FirstOrDefault(read.Contains) is not { } own)
            {
                own = large;
            }

            await UnionAll.ConvertAsync(context, side, result, cancellationToken);
            context.SpreadOver(own);
            if (context.ReadsLarge(side))
            {
                await TryBlockAsync(side, cancellationToken);
            }
        }

        context.SpreadOver(large);
    }

    /// <summary>Makes a query read blocks instead of the large table, in place.</summary>
    private async Task RewriteAsync(JsonObject query, CancellationToken cancellationToken)
    {
        if (!context.ReadsLarge(query))
        {
            return;
        }

        switch (query.Type())
        {
            case "SET_OPERATION_NODE":
                if (!await TryShuffleAsync(query, cancellationToken))
                {
                    await DescendAsync(query, "it has a set operation", cancellationToken);
                }

                break;
            case "SELECT_NODE":
                var reason = await TryBlockAsync(query, cancellationToken);
                if (reason is not null)
                {
                    await DescendAsync(query, reason, cancellationToken);
                }

                break;
            default:
                throw new CannotSplitException("a recursive query reads the driving table");
        }
    }

    /// <summary>Makes a set operation that compares rows a block, if its tables can be dealt out by a column.</summary>
    private async Task<bool> TryShuffleAsync(JsonObject query, CancellationToken cancellationToken)
    {
        // A star would number names that repeat.
        if (context.Sizes is not { FitOneTask: false } || (query.Text("setop_type") == "UNION" && query.Flag("setop_all"))
            || await context.TryDescribeAsync(query, cancellationToken) is not { } result || result.DistinctBy(c => c.Name, StringComparer.OrdinalIgnoreCase).Count() < result.Count)
        {
            return false;
        }

        var select = await context.ParseAsync($"SELECT * FROM (SELECT 1) AS {SplitNames.Prefix}rows", cancellationToken);
        var rows = query.Copy();
        select["modifiers"] = rows["modifiers"]!.DeepClone();
        rows["modifiers"] = new JsonArray();
        select["from_table"]!["subquery"]!["node"] = rows;
        if (await TryBlockAsync(select, new TableShuffler(context), cancellationToken) is not null)
        {
            return false;
        }

        query.Become(select);
        return true;
    }

    /// <summary>Makes a SELECT a block; gives the reason if it cannot be one.</summary>
    private async Task<string?> TryBlockAsync(JsonObject select, CancellationToken cancellationToken)
    {
        if (await DistinctRows.RewriteAsync(context, select, cancellationToken) is { } keyed && await TryBlockAsync(keyed, cancellationToken) is null)
        {
            select.Become(keyed);
            return null;
        }

        return TableShuffler.Pays(context, select) && await TryDealAsync(select, cancellationToken) ? null : await TryBlockAsync(select, null, cancellationToken);
    }

    /// <summary>Makes a SELECT one block or several, whose tasks work on partitions.</summary>
    private async Task<bool> TryDealAsync(JsonObject select, CancellationToken cancellationToken) =>
        await TryStepsAsync(select, cancellationToken) || await TryBlockAsync(select, new TableShuffler(context), cancellationToken) is null;

    /// <summary>Makes joins by different keys blocks that follow each other: the rows of each are dealt out to the next.</summary>
    private async Task<bool> TryStepsAsync(JsonObject select, CancellationToken cancellationToken)
    {
        var (mark, large) = (context.Mark(), context.Large);
        try
        {
            var rest = select.Copy();
            if (await JoinStep.FindAsync(context, rest, cancellationToken) is { } step && await TryBlockAsync(step.First, new TableShuffler(context), cancellationToken) is null)
            {
                await step.ContinueAsync(context.Blocks[^1], cancellationToken);
                if (await TryDealAsync(rest, cancellationToken))
                {
                    select.Become(rest);
                    return true;
                }
            }
        }
        catch (CannotSplitException)
        {
            // One key alone may still do.
        }
        finally
        {
            context.SpreadOver(large);
        }

        context.Restore(mark);
        return false;
    }

    private async Task<string?> TryBlockAsync(JsonObject select, TableShuffler? shuffler, CancellationToken cancellationToken)
    {
        if (++_attempts > MaxAttempts)
        {
            throw new CannotSplitException("it is too complex");
        }

        var mark = context.Mark();
        try
        {
            var copy = select.Copy();
            var spread = shuffler is null ? SourceSpread.Of(context, copy.Object("from_table")!) : await shuffler.DealAsync(copy, cancellationToken);
            if (spread is not { IsLarge: true })
            {
                return spread?.Problem ?? "it only reads subquery results";
            }

            var isAggregate = RowWise.Aggregates(copy);
            if (shuffler is null && !isAggregate && RowWise.Windows(copy))
            {
                return ArePartitionedDifferently(copy) ? "its windows are partitioned by different columns" : "a window function needs all rows";
            }

            if (copy["sample"] is not null)
            {
                return "it samples rows";
            }

            var result = await context.TryDescribeAsync(copy, cancellationToken);
            if (result is null)
            {
                return "a subquery is correlated with the outer query";
            }

            foreach (var inner in spread.Inner)
            {
                await DeriveAsync(inner, cancellationToken);
            }

            foreach (var (subquery, isFinal) in Subqueries(copy, isAggregate))
            {
                await (isFinal ? RewriteAloneAsync(subquery, cancellationToken) : DeriveAsync(subquery, cancellationToken));
            }

            await (isAggregate
                ? AggregateBlockBuilder.BuildAsync(context, copy, result, shuffler, cancellationToken)
                : new RowsBlockBuilder(context, copy, result).BuildAsync(cancellationToken));
            if (shuffler is not null)
            {
                if (isAggregate && shuffler.DealsOneTable && DependsOnOrder(copy))
                {
                    throw new CannotSplitException("an aggregate depends on row order");
                }

                await shuffler.FinishAsync(cancellationToken);
            }

            if (isAggregate)
            {
                await TryDealGroupsAsync(copy, cancellationToken);
            }

            select.Become(copy);
            return null;
        }
        catch (CannotSplitException e)
        {
            context.Restore(mark);
            return e.Message;
        }
    }

    /// <summary>Has many tasks finish the groups of the last block, each some of them, where there may be too many for one.</summary>
    /// <param name="final">What the block has left of its SELECT: it merges the partials.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    private async Task TryDealGroupsAsync(JsonObject final, CancellationToken cancellationToken)
    {
        var (mark, large, sizes, block) = (context.Mark(), context.Large, context.Sizes, context.Blocks[^1]);
        if (sizes is not { FitOneTask: false } || DependsOnOrder(final))
        {
            return;
        }

        var groups = (await context.ParseAsync(block.PartialSql, cancellationToken)).Objects("select_list").Where((item, i) => item.Text("alias") == SplitNames.Group(i)).ToList();
        var columns = groups.Select(g => g.Texts("column_names") is [.., var name] && sizes.HaveManyGroups(name) ? name : null).ToList();
        if (columns.TrueForAll(c => c is null))
        {
            return;
        }

        foreach (var (i, title) in (await context.PrintExpressionsAsync(groups, cancellationToken)).Index())
        {
            context.Title(block.Name, SplitNames.Group(i), title);
        }

        var dealt = final.Copy();
        context.Replace(block with { MergeShrinks = false });
        context.Sizes = sizes.WithJoined(block.Name, [.. columns.Select((c, i) => (SplitNames.Group(i), large.Name, c ?? ""))]);
        context.SpreadOver(new TableSchema(block.Name, block.Columns));
        var problem = await TryBlockAsync(dealt, new TableShuffler(context), cancellationToken);
        context.SpreadOver(large);
        context.Sizes = sizes;
        if (problem is null)
        {
            final.Become(dealt);
            return;
        }

        context.Restore(mark);
        context.Replace(block);
    }

    private static bool DependsOnOrder(JsonObject final) => final.Everything().Any(n => n.Texts("column_names") is [.., SplitNames.Order]);

    /// <summary>Whether all windows of a SELECT are partitioned, but by no column that they share.</summary>
    private static bool ArePartitionedDifferently(JsonObject select)
    {
        var columns = RowWise.OwnExpressions(select).Where(e => e.IsExpression("WINDOW"))
            .Select(w => w.Objects("partitions").SelectMany(Tree.Everything).SelectMany(n => n.Texts("column_names").TakeLast(1)).ToHashSet(StringComparer.OrdinalIgnoreCase)).ToList();
        return columns.TrueForAll(c => c.Count > 0) && !columns.SelectMany(c => c).Any(name => columns.TrueForAll(c => c.Contains(name)));
    }

    /// <summary>
    /// The subqueries of a block that must be looked at. Those of an aggregating block's select list, HAVING, QUALIFY and ORDER BY
    /// run in the final step; all others run in each task, and so must be made beforehand if they read the large table.
    /// </summary>
    private IEnumerable<(JsonObject Query, bool IsFinal)> Subqueries(JsonObject select, bool isAggregate)
    {
        foreach (var (name, value) in select.Where(p => p.Key != "from_table").ToList())
        {
            var isFinal = (isAggregate && name is not ("where_clause" or "group_expressions")) || name == "modifiers";
            foreach (var node in Tree.ObjectsIn(value).SelectMany(RowWise.WithoutSubqueries).Where(n => n.IsExpression("SUBQUERY")).ToList())
            {
                var query = node["subquery"]!["node"]!.AsObject();
                var runsInFinal = isFinal && !IsWithinAggregate(node);
                if (runsInFinal ? isAggregate || context.ReadsOrigin(query) : context.TakesTasks(query))
                {
                    yield return (query, runsInFinal);
                }
            }
        }
    }

    private static bool IsWithinAggregate(JsonObject node)
    {
        for (var parent = node.Parent; parent is not null; parent = parent.Parent)
        {
            if (parent is JsonObject expression && AggregateCall.Is(expression))
            {
                return true;
            }

            if (parent is JsonObject query && query.IsQuery())
            {
                return false;
            }
        }

        return false;
    }

    private async Task DeriveAsync(JsonObject query, CancellationToken cancellationToken)
    {
        if (context.ReadsOrigin(query) || context.OtherAggregated(query) is not { } other)
        {
            await context.DeriveAsync(query, await RewriteAloneAsync(query, cancellationToken), cancellationToken);
            return;
        }

        // It aggregates another table, which each task can also do for itself.
        if (await context.TryDescribeAsync(query, cancellationToken) is not { } columns || query.Everything().Any(context.IsPartition))
        {
            return;
        }

        var (origin, large) = (context.Origin, context.Large);
        string? problem;
        context.SpreadOver(other);
        try
        {
            problem = await TryBlockAsync(query, cancellationToken);
        }
        finally
        {
            context.SpreadOver(origin.Name);
            context.SpreadOver(large);
        }

        if (problem is null)
        {
            await context.DeriveAsync(query, columns, cancellationToken);
        }
    }

    private async Task<IReadOnlyList<ColumnSchema>> RewriteAloneAsync(JsonObject query, CancellationToken cancellationToken)
    {
        var columns = await context.TryDescribeAsync(query, cancellationToken) ?? throw new CannotSplitException("a subquery is correlated with the outer query");
        var large = context.Large;
        context.SpreadOver(context.Origin);
        try
        {
            await RewriteAsync(query, cancellationToken);
        }
        finally
        {
            context.SpreadOver(large);
        }

        return columns;
    }

    /// <summary>Splits what is beneath a query that is no block itself.</summary>
    private async Task DescendAsync(JsonObject query, string reason, CancellationToken cancellationToken)
    {
        foreach (var node in query.Below().ToList())
        {
            await DescendIntoAsync(node, query, reason, cancellationToken);
        }
    }

    private async Task DescendIntoAsync(JsonObject node, JsonObject query, string reason, CancellationToken cancellationToken)
    {
        if (node.IsQuery())
        {
            await RewriteAsync(node, cancellationToken);
        }
        else if (context.IsLarge(node))
        {
            await new GatherBuilder(context, columnsOfLarge).BuildAsync(node, query, reason, cancellationToken);
        }
        else
        {
            foreach (var child in node.Below().ToList())
            {
                await DescendIntoAsync(child, query, reason, cancellationToken);
            }
        }
    }
}
