namespace Pipeline.Sql.Postgres;

/// <summary>A column of a table or of a query's result.</summary>
internal sealed record Column(string Name, Value Value);

/// <summary>A table in a FROM clause.</summary>
/// <param name="Alias">Its name in the query.</param>
/// <param name="Columns">Its columns.</param>
/// <param name="IsOpen">Whether only DuckDB will know all its columns, as after PIVOT. Those listed then only give types.</param>
internal sealed record Relation(string Alias, IReadOnlyList<Column> Columns, bool IsOpen)
{
    /// <summary>The only column of a function, for which its alias stands, too.</summary>
    public Column? Scalar { get; init; }

    /// <summary>The columns of its primary key; none if it has none.</summary>
    public IReadOnlyList<Column> PrimaryKey { get; init; } = [];
}

/// <summary>A translated item of a FROM clause.</summary>
/// <param name="Sql">Its SQL.</param>
/// <param name="Relations">The tables in it.</param>
/// <param name="Columns">What a star stands for. A column of USING comes first, and only once.</param>
internal sealed record Source(string Sql, IReadOnlyList<Relation> Relations, IReadOnlyList<Column> Columns)
{
    public static readonly Source None = new("", [], []);

    public bool IsOpen => Relations.Any(relation => relation.IsOpen);

    /// <summary>The two sources with a comma between them.</summary>
    public Source And(Source other) =>
        new(Sql.Length == 0 ? other.Sql : $"{Sql}, {other.Sql}", [.. Relations, .. other.Relations], [.. Columns, .. other.Columns]);
}

/// <summary>A translated query.</summary>
/// <param name="Sql">Its SQL, without parentheses.</param>
/// <param name="Columns">Its result. An untyped literal is still untyped, so that a UNION or INSERT can choose its type.</param>
/// <param name="IsOpen">See <see cref="Relation.IsOpen"/>.</param>
internal sealed record BoundQuery(string Sql, IReadOnlyList<Column> Columns, bool IsOpen = false);

/// <summary>The names that an expression can see: those of its own query, and then those of the enclosing ones.</summary>
internal sealed class Scope(Scope? outer, Source source)
{
    private readonly Scope? _outer = outer;
    private readonly Dictionary<string, BoundQuery> _ctes = new(StringComparer.OrdinalIgnoreCase);

    public Source Source => source;

    public Dictionary<string, WindowSpec> Windows { get; } = [];

    /// <summary>Whether the query calls a function that returns rows, other than in FROM.</summary>
    public bool HasSetFunction { get; set; }

    /// <summary>The SQL of the query's GROUP BY keys.</summary>
    public HashSet<string> GroupKeys { get; } = [];

    /// <summary>The SQL of the query's aggregates.</summary>
    public HashSet<string> Aggregates { get; } = [];

    /// <summary>The items of the select list so far. In DuckDB, other expressions may use their names.</summary>
    public List<Column> Outputs { get; } = [];

    /// <summary>What holds in the branches of CASE that are being translated.</summary>
    public List<CaseGuard> Guards { get; } = [];

    /// <summary>The columns of a name. Files have names with capitals, so another case will do if there is no exact match.</summary>
    public static List<Column> Named(IEnumerable<Column> columns, string name)
    {
        var found = columns.Where(column => SqlNames.Same(column.Name, name)).ToList();
        return found.Exists(column => column.Name == name) ? found.FindAll(column => column.Name == name) : found;
    }

    public static Column? Single(IEnumerable<Column> columns, string name) => Named(columns, name) switch
    {
        [] => null,
        [var only] => only,
        _ => throw Errors.Invalid($"The column reference \"{name}\" is ambiguous. Put its table before it.", ErrorCodes.AmbiguousColumn),
    };

    public void AddCte(string name, BoundQuery query) => _ctes[name] = query;

    public BoundQuery? FindCte(string name) => Search(scope => scope._ctes.GetValueOrDefault(name));

    public Relation? FindRelation(string alias) =>
        Search(scope => scope.Source.Relations.FirstOrDefault(relation => SqlNames.Same(relation.Alias, alias)));

    public Column? FindColumn(string name)
    {
        if (Search(scope => Single(scope.Source.Columns, name)) is not { } found) return FindRelation(name)?.Scalar;
        var hidesExact = found.Name != name && Search(scope => scope.Source.Columns.FirstOrDefault(c => c.Name == name)) is not null;
        return hidesExact ? throw Errors.DifferOnlyByCase(found.Name, name) : found;
    }

    public IEnumerable<CaseGuard> OuterGuards()
    {
        for (var scope = _outer; scope is not null; scope = scope._outer)
        {
            foreach (var guard in scope.Guards) yield return guard;
        }
    }

    private T? Search<T>(Func<Scope, T?> find)
        where T : class
    {
        for (var scope = this; scope is not null; scope = scope._outer)
        {
            if (find(scope) is { } found) return found;
        }

        return null;
    }
}
