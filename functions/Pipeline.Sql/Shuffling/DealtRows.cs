using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Rows of FROM that come partition by partition: with one partition of some tables, and all of the others, FROM gives one part of its rows, and each of
/// its rows is in one part.</summary>
/// <param name="Tables">The references of tables that are dealt out, and the column by which.</param>
/// <param name="Keys">Columns whose value tells a row's partition. True: also where it is null; false: it may be null in any partition, as outer joins make it.</param>
internal sealed record DealtRows(IReadOnlyList<KeyColumn> Tables, IReadOnlyDictionary<KeyColumn, bool> Keys)
{
    /// <summary>Whether all rows with the same value of an expression are in one partition.</summary>
    /// <param name="select">The SELECT that it stands in; a whole number or an alias means one of its items.</param>
    /// <param name="scope">The names of that SELECT.</param>
    /// <param name="expression">The expression.</param>
    public bool IsKey(JsonObject select, ColumnScope scope, JsonObject expression) =>
        scope.Find(expression.WholeNumber() is { } position ? select.Objects("select_list").ElementAtOrDefault((int)position - 1) : scope.Aliased(expression) ?? expression) is var (column, _)
        && Keys.GetValueOrDefault(column);

    /// <summary>The same rows beside those of other tables.</summary>
    public DealtRows With(IEnumerable<KeyColumn> tables, IEnumerable<KeyValuePair<KeyColumn, bool>> keys) =>
        new([.. Tables, .. tables], Keys.Concat(keys).GroupBy(k => k.Key).ToDictionary(g => g.Key, g => g.Any(k => k.Value)));

    /// <summary>The same rows as the side of an outer join that may be missing.</summary>
    public DealtRows Nullable() => this with { Keys = Keys.ToDictionary(k => k.Key, _ => false) };
}
