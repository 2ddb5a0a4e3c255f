using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>What the parts of the splitter share while one query is split.</summary>
internal sealed class SplitContext(QueryBinder binder, IReadOnlyList<TableSchema> tables, TableSchema large, IReadOnlyList<Cte> initialCtes)
{
    private readonly List<Cte> _ctes = [.. initialCtes];
    private readonly List<TableSchema> _partitions = [];
    private readonly Dictionary<string, JsonObject> _derivedTrees = [];
    private readonly List<ScanBlock> _blocks = [];
    private readonly List<DerivedTable> _derived = [];
    private readonly Dictionary<(string Table, string Column), string> _titles = [];

    public QueryBinder Binder => binder;

    /// <summary>The table whose rows tasks share out: the user's, or the rows that a step has joined.</summary>
    public TableSchema Large { get; private set; } = large;

    /// <summary>The user's table among these.</summary>
    public TableSchema Origin { get; private set; } = large;

    public IReadOnlyList<ScanBlock> Blocks => _blocks;

    public IReadOnlyList<DerivedTable> Derived => _derived;

    public IReadOnlyList<Cte> Ctes => _ctes;

    /// <summary>Makes another table the large one.</summary>
    public void SpreadOver(string table) => Large = Origin = tables.First(t => Same(t.Name, table));

    /// <summary>Makes the rows of a step the large table, or has it as before.</summary>
    public void SpreadOver(TableSchema table) => Large = table;

    /// <summary>Tells what people call a column that has a name of our own.</summary>
    public void Title(string table, string column, string title) => _titles[(table, column)] = title;

    /// <summary>What people call a column.</summary>
    public string TitleOf(string table, string column) => _titles.GetValueOrDefault((table, column), column);

    /// <summary>The number of the first block.</summary>
    public int FirstBlock { get; init; }

    /// <summary>How large tables are; null where none may be dealt out.</summary>
    public TableSizes? Sizes { get; set; }

    /// <summary>Whether a reference is to a table that not every task should read whole.</summary>
    public bool IsBig(JsonObject node) => IsLarge(node) || Sizes!.IsShuffled(node.Text("table_name"), Large.Name);

    /// <summary>Whether a reference is to a table that tasks can deal out: one of the user's, or the large one.</summary>
    public bool IsTable(JsonObject node) => IsLarge(node) || tables.Any(t => Same(t.Name, node.Text("table_name")));

    /// <summary>Whether a reference is to a table of which each task has one partition.</summary>
    public bool IsPartition(JsonObject node) => node.Type() == "BASE_TABLE" && _partitions.Exists(p => p.Name == node.Text("table_name"));

    public bool ReadsLarge(JsonObject node) => node.Everything().Any(IsLarge);

    /// <summary>Whether a query of its own reads the user's large table, so that it takes tasks to compute it.</summary>
    public bool ReadsOrigin(JsonObject query) => query.Everything().Any(n => n.Type() == "BASE_TABLE" && Same(n.Text("table_name"), Origin.Name));

    /// <summary>The largest other table that a query aggregates, and that not every task should read whole; null for none.</summary>
    public string? OtherAggregated(JsonObject query) => Sizes is null || !RowWise.Aggregates(query) ? null
        : Sizes.Large.FirstOrDefault(table => Sizes.IsShuffled(table, Origin.Name) && query.Everything().Any(n => n.Type() == "BASE_TABLE" && Same(n.Text("table_name"), table)));

    /// <summary>Whether tasks of its own compute a subquery, if it does not depend on the rows around it.</summary>
    public bool TakesTasks(JsonObject query) => ReadsOrigin(query) || OtherAggregated(query) is not null;

    public bool IsLarge(JsonObject node) => node.Type() == "BASE_TABLE" && string.Equals(node.Text("table_name"), Large.Name, StringComparison.OrdinalIgnoreCase);

    /// <summary>Parses SQL of our own.</summary>
    public async Task<JsonObject> ParseAsync(string sql, CancellationToken cancellationToken)
    {
        try
        {
            return await binder.Parser.ParseGeneratedAsync(sql, cancellationToken);
        }
        catch (SqlException e)
        {
            throw new CannotSplitException($"part of it cannot be converted back to SQL: {e.Message}");
        }
    }

    /// <summary>Parses expressions of our own.</summary>
    public async Task<IReadOnlyList<JsonObject>> ParseExpressionsAsync(IReadOnlyCollection<string> expressions, CancellationToken cancellationToken)
    {
        if (expressions.Count == 0)
        {
            return [];
        }

        var select = await ParseAsync($"SELECT {string.Join(", ", expressions)}", cancellationToken);
        return [.. select.Objects("select_list").Select(e => e.Copy())];
    }

    /// <summary>The texts of expressions.</summary>
    public Task<IReadOnlyList<string>> PrintExpressionsAsync(IReadOnlyCollection<JsonObject> expressions, CancellationToken cancellationToken) =>
        binder.Parser.PrintExpressionsAsync(expressions, cancellationToken);

    /// <summary>What a partial step reads of the large table.</summary>
    public async Task<TableRead> ReadOfLargeAsync(JsonObject partial, string sql, IReadOnlyList<ColumnSchema> result, CancellationToken cancellationToken) => new(
        Large.Name,
        await ColumnUse.NeededAsync(binder, partial, sql, result, Large, cancellationToken),
        await FilterExtractor.ExtractAsync(this, partial, Large, cancellationToken));

    /// <summary>The text of a query, with the CTEs that it needs in front.</summary>
    /// <exception cref="CannotSplitException">DuckDB would read the text otherwise than it was meant.</exception>
    public async Task<string> PrintAsync(JsonObject query, CancellationToken cancellationToken)
    {
        var complete = query.Copy();
        Attach(complete);
        var sql = await binder.Parser.PrintAsync(complete, cancellationToken);
        JsonObject again;
        try
        {
            again = await binder.Parser.ParseGeneratedAsync(sql, cancellationToken);
        }
        catch (SqlException)
        {
            throw new CannotSplitException("DuckDB cannot parse the SQL that it generates for this query");
        }

        return TreeComparer.Difference(complete, again) is { } difference
            ? throw new CannotSplitException($"the SQL that DuckDB generates differs from this query: {difference}")
            : sql;
    }

    /// <summary>Names and types of a query's result; null if it does not bind by itself, for instance because it is correlated.</summary>
    public async Task<IReadOnlyList<ColumnSchema>?> TryDescribeAsync(JsonObject query, CancellationToken cancellationToken)
    {
        var complete = query.Copy();
        Attach(complete);
        return await binder.TryDescribeAsync(await binder.Parser.PrintAsync(complete, cancellationToken), cancellationToken);
    }

    /// <summary>The columns of a table, block or derived table; null for a CTE.</summary>
    public IReadOnlyList<ColumnSchema>? ColumnsOf(string table) =>
        tables.Concat(_partitions).FirstOrDefault(t => Same(t.Name, table))?.Columns
        ?? _blocks.Find(b => b.Name == table)?.Columns
        ?? _derived.Find(d => d.Name == table)?.Columns;

    /// <summary>The tables, blocks and derived tables that a query reads, but for the large table.</summary>
    public IReadOnlyList<string> InputsOf(JsonObject query)
    {
        var complete = query.Copy();
        Attach(complete);
        var read = complete.Everything().Where(n => n.Type() == "BASE_TABLE").Select(n => n.Text("table_name")).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return [.. tables.Where(t => t != Large).Concat(_partitions).Select(t => t.Name).Concat(_blocks.Select(b => b.Name)).Concat(_derived.Select(d => d.Name)).Where(read.Contains)];
    }

    public string NextBlockName => SplitNames.Block(FirstBlock + _blocks.Count);

    public void Add(ScanBlock block)
    {
        EnsureCarried(block.Columns);
        _blocks.Add(block);
        binder.AddTable(block.Name, [.. block.Columns, new ColumnSchema(SplitNames.Order, "UBIGINT")]);
    }

    /// <summary>Puts another block in the place of the last one.</summary>
    public void Replace(ScanBlock block) => _blocks[^1] = block;

    /// <summary>Makes a table of which each task has one partition.</summary>
    /// <returns>Its name.</returns>
    public string AddPartitionOf(string table)
    {
        var partition = new TableSchema(SplitNames.Partition(_partitions.Count), ColumnsOf(table)!);
        _partitions.Add(partition);
        binder.AddTable(partition.Name, partition.Columns);
        return partition.Name;
    }

    /// <summary>Makes a query a table of its own, computed before the steps that read it; the query becomes a read of that table.</summary>
    public async Task DeriveAsync(JsonObject query, IReadOnlyList<ColumnSchema> result, CancellationToken cancellationToken)
    {
        var columns = result.Select((c, i) => new ColumnSchema(SplitNames.Column(i), c.Type)).ToList();
        EnsureCarried(columns);
        var derived = new DerivedTable(SplitNames.Derived(_derived.Count), await PrintAsync(query, cancellationToken), columns, InputsOf(query));
        _derived.Add(derived);
        _derivedTrees[derived.Name] = query.Copy();
        binder.AddTable(derived.Name, columns);
        query.Become(await ParseAsync($"SELECT {SplitNames.Select(result)} FROM {derived.Name}", cancellationToken));
    }

    /// <summary>A derived table that no task reads needs no step of its own: it becomes a CTE of the final step.</summary>
    public void KeepWithFinalWhatOnlyItReads()
    {
        var needed = new HashSet<string>(_blocks.SelectMany(b => b.Inputs));
        for (var i = _derived.Count - 1; i >= 0; i--)
        {
            if (needed.Contains(_derived[i].Name))
            {
                needed.UnionWith(_derived[i].Inputs);
            }
        }

        foreach (var derived in _derived.Where(d => !needed.Contains(d.Name)).ToList())
        {
            var definition = new JsonObject
            {
                ["aliases"] = new JsonArray([.. derived.Columns.Select(c => (JsonNode)c.Name)]),
                ["query"] = new JsonObject { ["node"] = _derivedTrees[derived.Name], ["named_param_map"] = new JsonArray() },
                ["materialized"] = "CTE_MATERIALIZE_DEFAULT",
                ["key_targets"] = new JsonArray(),
            };
            _ctes.Add(new Cte(derived.Name, derived.Name, definition, IsRecursive: false));
            _derived.Remove(derived);
        }
    }

    /// <summary>What <see cref="Restore"/> needs to forget all that comes after.</summary>
    public (int Blocks, int Derived) Mark() => (_blocks.Count, _derived.Count);

    /// <summary>Forgets the blocks and derived tables since a mark.</summary>
    public void Restore((int Blocks, int Derived) mark)
    {
        _blocks.RemoveRange(mark.Blocks, _blocks.Count - mark.Blocks);
        _derived.RemoveRange(mark.Derived, _derived.Count - mark.Derived);
    }

    /// <summary>Makes sure that Parquet can carry rows from step to step.</summary>
    /// <exception cref="CannotSplitException">It cannot.</exception>
    public static void EnsureCarried(IReadOnlyList<ColumnSchema> columns)
    {
        if (columns.FirstOrDefault(c => ParquetCarrier.Exact(c.Type) is null) is { } unfit)
        {
            throw new CannotSplitException($"an intermediate result has type {unfit.Type}, which Parquet cannot store");
        }
    }

    private void Attach(JsonObject query)
    {
        var needed = new List<Cte>();
        Visit(query);
        query["cte_map"] = new JsonObject
        {
            ["map"] = new JsonArray([.. needed.Select(c => new JsonObject { ["key"] = c.Name, ["value"] = c.Definition.DeepClone() })]),
        };

        void Visit(JsonObject node)
        {
            var read = node.Everything().Where(n => n.Type() == "BASE_TABLE").Select(n => n.Text("table_name")).ToHashSet(StringComparer.Ordinal);
            foreach (var cte in _ctes.Where(c => read.Contains(c.Name) && c.Body != node && !needed.Contains(c)).ToList())
            {
                Visit(cte.Body);
                needed.Add(cte);
            }
        }
    }

    private static bool Same(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);
}
