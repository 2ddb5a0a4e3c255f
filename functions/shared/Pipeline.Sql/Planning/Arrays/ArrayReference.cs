using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>A column that a query may name of a table of arrays.</summary>
/// <param name="Name">Its name in the table.</param>
/// <param name="Spelling">How the files name it, which tells it from a column that differs only in case.</param>
/// <param name="IsDefault">Whether <c>SELECT *</c> has it. Any other column gives way to an alias or a column of its name.</param>
internal sealed record ArrayColumn(string Name, string Spelling, bool IsDefault)
{
    /// <summary>Whether it has times as strings, such as <c>2050-02-30 12:00:00</c>.</summary>
    public bool IsCalendarText { get; init; }

    /// <summary>Whether a cast to DATE would fail on some of those.</summary>
    public bool HasOtherDates { get; init; }
}

/// <summary>One place where a query reads a table of arrays, and what it uses of the table there.</summary>
internal sealed class ArrayReference(JsonObject node, IReadOnlyList<ArrayColumn> columns)
{
    public JsonObject Node => node;

    public string Table { get; } = node.Text("table_name");

    public IReadOnlyList<ArrayColumn> Columns => columns;

    /// <summary>The columns that are named, in the order of the text.</summary>
    public List<string> Named { get; } = [];

    /// <summary>Whether columns are also used without their names, as by a star.</summary>
    public bool HasStar { get; set; }

    /// <summary>Whether its SELECT has <c>count(*)</c>.</summary>
    public bool CountsRows { get; set; }

    /// <summary>The column that a name means; null for none.</summary>
    /// <exception cref="SqlException">The name may mean several.</exception>
    public ArrayColumn? Find(string name)
    {
        var found = columns.LastOrDefault(column => column.Spelling == name)
            ?? columns.FirstOrDefault(column => SqlNames.Same(column.Name, name));
        if (found is not null || columns.Where(column => SqlNames.Same(column.Spelling, name)).ToList() is not [var one, var other, ..])
            return found;
        throw new SqlException(
            SqlErrorKind.Binding, $"'{name}' may be the variable '{one.Spelling}' or '{other.Spelling}'. Write it in its case.");
    }

    public void Use(ArrayColumn column)
    {
        if (!Named.Contains(column.Name)) Named.Add(column.Name);
    }
}
