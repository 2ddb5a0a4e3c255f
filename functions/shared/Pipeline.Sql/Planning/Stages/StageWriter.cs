namespace Pipeline.Sql;

/// <summary>Writes the SQL of one stage, and keeps track of what its tasks read.</summary>
/// <param name="stages">Builds the stages that it reads.</param>
/// <param name="root">Its last operator.</param>
/// <param name="tasks">About how many tasks it has; 0 for exactly one.</param>
internal sealed class StageWriter(StageBuilder stages, PlanNode root, int tasks)
{
    private readonly ScanNode? _source = root.OwnNodes().OfType<ScanNode>().FirstOrDefault(scan => scan.IsSplit);
    private readonly Dictionary<string, IReadOnlyList<ColumnSchema>> _relations = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<string> _inputs = [];
    private readonly List<(ExchangeNode Node, ShuffledTable Table)> _shuffled = [];
    private readonly List<RuntimeFilter> _filters = [];
    private readonly List<ColocatedTable> _colocated = [];
    private long _wholeBytes;

    /// <summary>The tables and stages that each task reads whole.</summary>
    public IReadOnlyList<string> Inputs => _inputs;

    public IReadOnlyList<RuntimeFilter> RuntimeFilters => _filters;

    public IReadOnlyList<ColocatedTable> Colocated => _colocated;

    /// <inheritdoc cref="ScanBlock.IsRandom"/>
    public bool IsRandom { get; } = root.OwnNodes().Any(RandomValues.AreDrawnBy);

    private Exchanges Exchanges => stages.Distributor.Exchanges;

    private SqlWriter Writer => new(WriteLeaf);

    /// <summary>A SELECT of the columns of an operator from a relation that has them under other names.</summary>
    public static string Read(PlanNode node, IEnumerable<string> names, string relation) =>
        $"SELECT {SqlWriter.List(names.Zip(node.Columns, (name, column) => $"{name} AS {column}"))} FROM {relation}";

    /// <exception cref="CannotSplitException">DuckDB does not bind the SQL to the types of the plan.</exception>
    public string Write(IReadOnlyList<string> names)
    {
        var sql = PlanColumn.Canonicalize(Writer.Write(root, names));
        var stubs = _relations.Select(relation => $"{SqlText.Name(relation.Key)} AS "
            + $"({SqlText.EmptySelect(relation.Value.DefaultIfEmpty(new ColumnSchema(SplitNames.None, "INTEGER")))})");
        var probe = $"{(_relations.Count == 0 ? "" : $"WITH {string.Join(", ", stubs)} ")}SELECT * FROM ({sql})";
        return stages.Distributor.Compiler.TryDescribe(probe) is { } bound
            && bound.Zip(root.Columns).All(c => c.First.Type == c.Second.Type)
            ? sql : throw new CannotSplitException("one of its stages does not bind");
    }

    /// <summary>What it reads of the table that its tasks split; null if they read partitions.</summary>
    public TableRead? Source() => _source is null ? null : ReadOf(_source) with { MaxRows = (_source.Demand as FirstRows)?.Count };

    /// <summary>Which files its tasks skip because of the operators above it, which its SQL does not show; empty for none.</summary>
    public string PruningFromAbove() => _source is null or { Guards: [], Demand: null } || Source() is not { } read ? ""
        : $"{read.Filter?.Partitions} {read.Filter?.Statistics} {read.MaxRows}";

    /// <summary>The hash-partitioned outputs that it reads.</summary>
    /// <remarks>Each slice of a partition gets all rows of the other inputs, and would draw other random values for them.</remarks>
    public IReadOnlyList<ShuffledTable> Shuffled() => [.. _shuffled.GroupBy(read => read.Table.Names[0]).Select(reads =>
        reads.ToList() is [var only] && !IsRandom && IsRowWise(root, only.Node) ? only.Table with { Sliceable = only.Table.Names }
            : reads.First().Table)];

    /// <summary>For people: tables, runtime filters and join keys.</summary>
    public IReadOnlyList<string> Describe()
    {
        if (!Exchanges.Sizes.MayShuffle) return [];
        var whole = _inputs.Where(Exchanges.Sizes.Tables.ContainsKey).ToList();
        var keys = root.OwnNodes().Where(node => node is InnerJoinNode or JoinNode or FilterNode).SelectMany(node => node.Expressions)
            .Where(condition => condition.Kind == SqlExpr.Equal && condition.Operands.All(operand => operand.Columns.Count > 0))
            .Select(key => string.Join(" = ", key.Operands.Select(side => side.Print(column => column.QualifiedTitle)))).Distinct()
                .ToList();
        var filters = _source is null ? [] : stages.Distributor.Filters.Of(_source).Where(filter => filter.FiltersRows || Prunes(filter));
        IEnumerable<string?> lines =
        [
            _source is null ? null : $"scans {_source.Table.Name}",
            .. _colocated.Select(table => $"reads the row groups of {table.Read.Table} whose {table.Key} overlaps its {table.SplitKey}"),
            whole.Count == 0 ? null : $"reads all of {string.Join(", ", whole)}",
            .. filters.Select(filter => $"{RuntimeFilter.Title}: {filter.Column.Title} in {filter.Key.QualifiedTitle}").Distinct(),
            root.OwnNodes().Any(node => node is JoinNode { Right.Columns: [_, { Title: BloomFilterRule.Title }] })
                ? $"{RuntimeFilter.Title}: a Bloom filter of the other side's join keys" : null,
            keys.Count == 0 ? null : $"joins on {string.Join(", ", keys)}",
            root.OwnNodes().Any(node => node is WindowNode { IsPartial: true }) ? "keeps the top rows of each group per task" : null,
            _shuffled.Count == 0 ? null
                : Shuffled().Any(table => table.Sliceable.Count > 0) ? "splits skewed partitions"
                : "cannot split skewed partitions: it needs all rows of a key",
        ];
        return [.. lines.OfType<string>()];
    }

    // Whether a subset of the input's rows gives the matching subset of the output.
    private static bool IsRowWise(PlanNode node, ExchangeNode input) => ReferenceEquals(node, input) || node switch
    {
        FilterNode or ProjectNode or UnnestNode or ApplyNode or JoinNode { IsRowWiseOnLeft: true } => IsRowWise(node.Inputs[0], input),
        AggregateNode { IsPartial: true } or DistinctNode { IsPartial: true } or SortNode { IsPartial: true }
            or WindowNode { IsPartial: true } => IsRowWise(node.Inputs[0], input),
        InnerJoinNode => node.Inputs.Any(relation => IsRowWise(relation, input)),
        _ => false,
    };

    private string WriteLeaf(PlanNode node) => node switch
    {
        ScanNode scan => WriteScan(scan),
        MergeNode merge => merge.Sql(StatesOf(merge)),
        ExchangeNode exchange when IsInlined(exchange) => Writer.Write(exchange.Input),
        _ => ReadStage((ExchangeNode)node),
    };

    private string ReadStage(ExchangeNode exchange) => Read(exchange, stages.OutputOf(exchange).Columns.Select(c => c.Name), Use(exchange));

    private string WriteScan(ScanNode scan)
    {
        var (table, sizes) = (scan.Table, Exchanges.Sizes);
        if (scan is { IsSplit: false, Colocation: null } && !_inputs.Contains(table.Name))
        {
            // A task sees a table under one name only, and reads a bounded number of bytes of whole tables.
            var isTooMuch = _wholeBytes > 0 && _wholeBytes + sizes.Of(table.Name).Bytes > sizes.BroadcastBytes;
            if (table.Name == _source?.Table.Name || (isTooMuch && ShrinksInStage(scan))) return ReadStage(new ExchangeNode(scan, 0, []));
            _wholeBytes += sizes.Of(table.Name).Bytes;
            _inputs.Add(table.Name);
        }

        var name = scan.Colocation is { } colocation ? AddColocated(scan, colocation) : table.Name;
        _relations[name] = table.Columns;
        var conditions = scan.Conditions.Select(condition => $"({condition})").ToList();
        foreach (var filter in stages.Distributor.Filters.Of(scan))
        {
            if (Prunes(filter))
            {
                var keys = stages.OutputOf(filter.Source);
                var key = keys.Columns[filter.Source.Columns.ToList().IndexOf(filter.Key)];
                _filters.Add(new RuntimeFilter(filter.Column.Title, keys.Name, key.Name));
            }

            if (filter.FiltersRows) conditions.Add($"{filter.Column} IN (SELECT {filter.Key} FROM ({WriteLeaf(filter.Source)}))");
        }

        var read = Read(scan, scan.Read.Select(column => SqlText.Name(column.Title)), SqlText.Name(name));
        return conditions.Count == 0 ? read : $"SELECT * FROM ({read}){SqlWriter.Where(conditions)}";
    }

    private TableRead ReadOf(ScanNode scan) =>
        new(scan.Table.Name, [.. scan.Read.Select(column => column.Title)], FilterWriter.Of(stages.Distributor.Compiler, [scan]));

    private string AddColocated(ScanNode scan, Colocation on)
    {
        if (_source?.Read.Contains(on.SplitKey) != true)
            throw new InvalidOperationException($"The scan of {scan.Table.Name} is not in the stage that it is co-located with.");
        _colocated.Add(new ColocatedTable(SplitNames.Colocated(_colocated.Count), ReadOf(scan), on.Key.Title, on.SplitKey.Title));
        return _colocated[^1].Name;
    }

    // A stage that neither filters a table nor drops many of its bytes would only copy it.
    private bool ShrinksInStage(ScanNode scan) =>
        scan.Conditions.Count > 0 || stages.Distributor.Filters.Of(scan).Any(filter => filter.FiltersRows)
        || 2 * Exchanges.Estimator.BytesRead(scan) < Exchanges.Sizes.Of(scan.Table.Name).Bytes;

    private bool Prunes(ScanKeys filter) => tasks > 1 && Exchanges.Sizes.Of(_source!.Table.Name).Clustered.Contains(filter.Column.Title);

    private string StatesOf(MergeNode merge)
    {
        if (merge.Partials is [{ Tasks: > 0 } only]) return Use(only);
        var selects = merge.Partials.Select((exchange, i) => $"SELECT {string.Join(", ", exchange.States!.Names)}, "
            + $"{SqlText.Number((long)i << 32)} + {(HasOrder(stages.OutputOf(exchange)) ? SplitNames.Order : "0")} AS {SplitNames.Order}"
            + $" FROM {Use(exchange)}");
        return $"({string.Join(" UNION ALL ", selects)})";
    }

    private static bool HasOrder(StageOutput output) => output.Shuffled?.HasOrder ?? output.IsBlock;

    private string Use(ExchangeNode exchange)
    {
        var output = stages.OutputOf(exchange);
        var name = output.Shuffled?.Names[0] ?? output.Name;
        if (output.Shuffled is { } shuffled) _shuffled.Add((exchange, shuffled));
        else if (!_inputs.Contains(name)) _inputs.Add(name);
        _relations[name] = HasOrder(output) ? [.. output.Columns, new ColumnSchema(SplitNames.Order, "UBIGINT")] : output.Columns;
        return name;
    }

    // Each task may compute a broadcast input for itself, if all get the same rows and that costs less than a stage.
    private bool IsInlined(ExchangeNode exchange)
    {
        if (exchange is not { Tasks: 0, Keys: [], IsShared: false } || stages.IsBuilt(exchange)) return false;
        var nodes = exchange.Input.Descendants(node => node is ExchangeNode { Tasks: > 0 } ? [] : node.Inputs).ToList();
        if (nodes.Exists(RandomValues.AreDrawnBy)) return false;
        var stored = nodes.OfType<ExchangeNode>().Where(input => input.Tasks > 0).ToList();
        if (!Exchanges.Sizes.MayShuffle && (tasks == 0 || stored.Count == 0)) return true;
        // These may pick other rows each time, and another stage may read the same exchange.
        if (nodes.Exists(node => node is WindowNode or SortNode or DistinctNode { On: [_, ..] } or JoinNode { Method: JoinMethod.Asof }))
            return false;
        if (tasks == 0 || nodes.Exists(node => node is AggregateNode)) return tasks == 0;
        var bytes = nodes.OfType<ScanNode>().Sum(Exchanges.Estimator.BytesRead) + stored.Sum(Exchanges.Estimator.MaxBytes);
        return (bytes - Exchanges.Estimator.Bytes(exchange)) * (tasks - 1) <= TableSizes.TaskOverheadBytes;
    }
}
