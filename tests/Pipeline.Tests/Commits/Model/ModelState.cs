using System.Collections.Immutable;

namespace Pipeline.Tests.Commits;

/// <summary>What has a name in the model.</summary>
internal abstract record ModelRelation;

/// <summary>A table with the columns <c>id</c> and <c>n</c>. Its identity stays when it is renamed, dropped or replaced.</summary>
internal sealed record ModelTable(int Identity, ImmutableDictionary<string, int> Rows, bool HasKey = false) : ModelRelation
{
    public override string ToString() => $"table {Identity}{(HasKey ? " with a key" : "")} [{ModelState.Show(Rows)}]";
}

/// <summary>A view with all rows of a name.</summary>
internal sealed record ModelView(string Source) : ModelRelation;

/// <summary>A materialized view with the rows that a name had at its last refresh.</summary>
internal sealed record ModelSnapshot(string Source, ImmutableDictionary<string, int> Rows) : ModelRelation
{
    /// <summary>Whether its next refresh may have to delete earlier versions, which a transaction cannot stage.</summary>
    public bool PrecedesErasure { get; init; }

    public override string ToString() => $"materialized view of {Source}{(PrecedesErasure ? ", erased" : "")} [{ModelState.Show(Rows)}]";
}

/// <summary>Changes a state. Returns null if it conflicts with what has been committed since it was planned.</summary>
internal delegate ModelState? Effect(ModelState state);

/// <summary>The names and rows of a database, and the table that was last dropped under each name.</summary>
internal sealed record ModelState(
    ImmutableSortedDictionary<string, ModelRelation> Names, ImmutableSortedDictionary<string, ModelTable> Dropped)
{
    public static ModelState Empty { get; } =
        new(ImmutableSortedDictionary<string, ModelRelation>.Empty, ImmutableSortedDictionary<string, ModelTable>.Empty);

    public ModelRelation? this[string name] => Names.GetValueOrDefault(name);

    public static string Show(IEnumerable<KeyValuePair<string, int>> rows) =>
        string.Join(' ', rows.Select(row => $"{row.Key}:{row.Value}").Order(StringComparer.Ordinal));

    /// <summary>Null if a query of the name fails.</summary>
    public ImmutableDictionary<string, int>? RowsOf(string name) => this[name] switch
    {
        ModelTable table => table.Rows,
        ModelSnapshot view => view.Rows,
        ModelView view => RowsOf(view.Source),
        _ => null,
    };

    /// <summary>The names that stand for something else, or have other rows, in a later state.</summary>
    public string[] ChangedIn(ModelState later) =>
        [.. Names.Keys.Union(later.Names.Keys).Where(name => $"{this[name]}" != $"{later[name]}")];

    public ModelState With(string name, ModelRelation relation) => this with { Names = Names.SetItem(name, relation) };

    public ModelState Without(string name) => this with { Names = Names.Remove(name) };

    public ModelState WithoutRow(string id) => Names.Aggregate(Empty, (state, one) => state.With(one.Key, one.Value switch
    {
        ModelTable table => table with { Rows = table.Rows.Remove(id) },
        ModelSnapshot view => view with { Rows = view.Rows.Remove(id), PrecedesErasure = true },
        var other => other,
    }));

    /// <summary>Null if the name is taken.</summary>
    public ModelState? Create(string name, ModelRelation relation) => this[name] is null ? With(name, relation) : null;

    /// <summary>Null if the name has no table.</summary>
    public ModelState? Change(string name, Func<ImmutableDictionary<string, int>, ImmutableDictionary<string, int>> change) =>
        this[name] is ModelTable table ? With(name, table with { Rows = change(table.Rows) }) : null;

    public override string ToString() => $"{string.Join(", ", Names)}; dropped: {string.Join(", ", Dropped)}";
}
