namespace Pipeline.Sql.Postgres;

/// <summary>The state of one statement's translation.</summary>
internal sealed class TranslationContext(
    ISqlCatalog catalog, TranslationOptions options, IReadOnlyDictionary<string, IReadOnlyList<ColumnSchema>?> tables, CancellationToken ct)
{
    // Each level of a statement copies the SQL below it, so length times depth is what costs time.
    private const long MaxCopiedCharacters = 400_000_000;
    private const int MaxListedColumns = 8;

    private readonly List<(string Column, string Type)> _changedTypes = [];
    private readonly HashSet<string> _tableNames = new(StringComparer.OrdinalIgnoreCase);
    private readonly SortedSet<string> _notices = new(StringComparer.Ordinal);
    private long _copiedCharacters;

    public ISqlCatalog Catalog => catalog;

    public Zone Zone { get; } = Zone.OfSession(options.TimeZone ?? "UTC");

    public ParameterList Parameters { get; } = new(options.ParameterTypes);

    public Casts Casts => field ??= new Casts(this);

    /// <summary>Whether expressions become a table's checks and defaults, which name columns without their table.</summary>
    public bool DefinesColumns { get; init; }

    public SortedSet<string> Differences { get; } = new(StringComparer.Ordinal);

    /// <summary>What the user must be told, with one message for each type that columns have in place of the declared one.</summary>
    public List<string> Notices =>
    [
        .. _changedTypes.GroupBy(change => change.Type, change => SqlText.Name(Errors.Shorten(change.Column))).Select(columns =>
        {
            var more = columns.Count() > MaxListedColumns ? $" and {columns.Count() - MaxListedColumns} more" : "";
            return $"The type of {string.Join(", ", columns.Take(MaxListedColumns))}{more} is {columns.Key}.";
        }),
        .. _notices,
    ];

    /// <summary>The columns of the primary key of each table that has one, if the statement groups rows.</summary>
    public Dictionary<string, IReadOnlyList<string>> PrimaryKeys { get; } = [];

    public void Notify(string notice) => _notices.Add(notice);

    public void ChangesType(string column, string type) => _changedTypes.Add((column, type));

    public IReadOnlyList<ColumnSchema>? ColumnsOf(TableName table) => tables.GetValueOrDefault(table.Sql);

    /// <summary>Records the name of a table, CTE or alias. DuckDB would take two that differ only by case for one.</summary>
    public void Declare(string name)
    {
        if (_tableNames.TryGetValue(name, out var other) && other != name) throw Errors.DifferOnlyByCase(other, name);
        _tableNames.Add(name);
    }

    /// <summary>Records what PostgreSQL does here and DuckDB does not.</summary>
    public void Differs(string difference) => Differences.Add(difference);

    /// <summary>Accounts for SQL that was generated.</summary>
    public void Count(string sql)
    {
        ct.ThrowIfCancellationRequested();
        _copiedCharacters += sql.Length;
        if (_copiedCharacters > MaxCopiedCharacters) throw SqlNesting.TooDeep();
    }

    /// <summary>An expression that keeps DuckDB's meaning, with the type that DuckDB gives it.</summary>
    /// <param name="print">Gives its SQL from that of its operands.</param>
    /// <param name="operands">Its operands.</param>
    public Value InDuckDb(Func<IReadOnlyList<string>, string> print, params IReadOnlyList<Value> operands) =>
        new(print([.. operands.Select(operand => operand.Sql)]), TypeInDuckDb(print, operands));

    public SqlType TypeInDuckDb(Func<IReadOnlyList<string>, string> print, IReadOnlyList<Value> operands)
    {
        if (operands.Any(operand => operand.Kind == Kind.Unresolved)) return SqlType.Unresolved;
        var columns = operands.Select((operand, i) => $"CAST(NULL AS {operand.Type.DuckDb}) AS a{i}").Append("1");
        var stubs = operands.Select((operand, i) => operand.IsConstant || operand.Kind == Kind.Unknown ? operand.Sql : $"a{i}");
        var type = catalog.TypeOf($"(SELECT {print([.. stubs])} FROM (SELECT {string.Join(", ", columns)}))");
        return type is null ? SqlType.Unresolved : SqlType.FromDuckDb(type);
    }
}
