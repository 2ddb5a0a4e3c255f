using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>The keys that a subscriber wants: for each named column, the values of which a row must have one.</summary>
internal sealed class ChangeFilter
{
    private const int MaxValues = 100;

    private readonly List<(string Column, string Value)> _matches;

    private ChangeFilter(List<(string Column, string Value)> matches) => _matches = matches;

    /// <summary>Reads matches of the form COLUMN=VALUE.</summary>
    /// <exception cref="SpecException">A match has another form, or there are too many.</exception>
    public static ChangeFilter Parse(IReadOnlyCollection<string?> matches)
    {
        if (matches.Count > MaxValues)
            throw Invalid($"A subscription can match {MaxValues} values. For more, subscribe to a view of those keys.");
        var pairs = matches.Select(match => match?.Split('=', 2) is [{ Length: > 0 } column, var value] ? (column, value)
            : throw Invalid($"The match '{match}' must have the form COLUMN=VALUE."));
        return new ChangeFilter([.. pairs.Distinct().OrderBy(pair => $"{pair.column}={pair.value}", StringComparer.Ordinal)]);
    }

    /// <summary>The condition over the columns of a view.</summary>
    /// <exception cref="SpecException">The view lacks a column.</exception>
    public string ConditionOver(IReadOnlyList<ColumnSchema> columns) => string.Join(" AND ", _matches
        .GroupBy(match => ColumnOf(match.Column, columns), match => match.Value)
        .Select(own => $"{SqlText.Name(own.Key.Name)} IN ({string.Join(", ", own.Select(value => Cast("CAST", value, own.Key)))})")
        .Prepend("true"));

    /// <summary>Checks that each value is one of its column's type, as a value that no row can have would match nothing.</summary>
    /// <exception cref="SpecException">A value is of another type, or the view lacks a column.</exception>
    public void Check(IReadOnlyList<ColumnSchema> columns)
    {
        if (_matches.Count == 0) return;
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions());
        session.Confine();
        foreach (var (name, value) in _matches)
        {
            var column = ColumnOf(name, columns);
            if (session.Count($"(SELECT 1 WHERE {Cast("TRY_CAST", value, column)} IS NULL)") > 0)
                throw Invalid($"The column '{column.Name}' has the type {column.Type}, of which '{value}' is no value.");
        }
    }

    public override string ToString() => string.Concat(_matches.Select(match => $"\n{match.Column}={match.Value}"));

    private static string Cast(string function, string value, ColumnSchema column) =>
        $"{function}({SqlText.Literal(value)} AS {column.Type})";

    private static ColumnSchema ColumnOf(string name, IReadOnlyList<ColumnSchema> columns) =>
        columns.FirstOrDefault(column => SqlNames.Same(column.Name, name))
        ?? throw Invalid($"The view has no column '{name}'.{NearestName.Hint(name, columns.Select(column => column.Name))}");

    private static SpecException Invalid(string message) => new("", message, ProblemTypes.InvalidRequest);
}
