using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>A column as a query names it.</summary>
/// <param name="Relation">The alias of its table; empty for the merged column of FULL JOIN … USING.</param>
/// <param name="Name">Its name.</param>
/// <param name="Column">The column.</param>
internal sealed record NamedColumn(string Relation, string Name, PlanColumn Column)
{
    /// <summary>Whether a join has it in USING, so that its name hides other tables' columns.</summary>
    public bool IsUsingColumn { get; init; }
}

/// <summary>The names of one SELECT. As in DuckDB, a name is a column of FROM, else an alias, else a name of the enclosing query.</summary>
/// <param name="qualified">The columns of each relation.</param>
/// <param name="visible">The columns that <c>*</c> stands for: those of USING appear once.</param>
/// <param name="outer">The scope of the enclosing query.</param>
/// <param name="gaps">Is notified of a name that several columns have.</param>
internal sealed class NameScope(IReadOnlyList<NamedColumn> qualified, IReadOnlyList<NamedColumn> visible, NameScope? outer, PlanGaps gaps)
{
    private readonly ILookup<string, NamedColumn> _qualified = qualified.ToLookup(c => c.Name, StringComparer.OrdinalIgnoreCase);
    private readonly ILookup<string, NamedColumn> _visible = visible.ToLookup(c => c.Name, StringComparer.OrdinalIgnoreCase);

    public IReadOnlyList<NamedColumn> Qualified => qualified;

    public IReadOnlyList<NamedColumn> Visible => visible;

    public NameScope? Outer => outer;

    /// <summary>Gives the bound select item of an alias, or null.</summary>
    public Func<string, JsonObject?> Alias { get; set; } = _ => null;

    /// <summary>The aggregates of this SELECT that are written in its subqueries.</summary>
    public List<Assignment> AggregatesOfSubqueries { get; } = [];

    /// <summary>This scope and the enclosing ones, from the inside out.</summary>
    public IEnumerable<NameScope> Levels()
    {
        for (var level = this; level is not null; level = level.Outer) yield return level;
    }

    /// <summary>The scope of one relation. Names that repeat get a number, as in DuckDB.</summary>
    public static NameScope Of(
        string relation, IEnumerable<string> names, IReadOnlyList<PlanColumn> columns, NameScope? outer, PlanGaps gaps)
    {
        List<NamedColumn> named = [.. Unique(names).Zip(columns, (name, column) => new NamedColumn(relation, name, column))];
        return new NameScope(named, named, outer, gaps);
    }

    public static IReadOnlyList<string> Unique(IEnumerable<string> names) =>
        [.. ParquetCarrier.WithStoredNames([.. names.Select(name => new ColumnSchema(name, "INTEGER"))]).Select(column => column.Name)];

    public NamedColumn? Find(string name) => Only(_visible[name], name);

    public NamedColumn? Find(string relation, string name) => Only(_qualified[name].Where(c => SqlNames.Same(c.Relation, relation)), name);

    public IReadOnlyList<NamedColumn> ColumnsOf(string relation) => [.. qualified.Where(c => SqlNames.Same(c.Relation, relation))];

    private NamedColumn? Only(IEnumerable<NamedColumn> found, string name) => found.ToList() switch
    {
        [] => null,
        [var only] => only,
        var all when all.FindAll(column => column.IsUsingColumn) is [var merged] => merged,
        [var first, ..] => gaps.Placeholder(first, $"the name {name} is ambiguous"),
    };
}
