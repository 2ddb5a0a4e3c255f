using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>
/// The rows of <c>INSERT … VALUES</c>, with the type of each value. DuckDB gives the values of a column a common type, which may round
/// them: beside <c>1e3</c>, 9007199254740993 becomes a DOUBLE. So where types differ, each value is wrapped in a struct whose one field is
/// named after its type. The common type is then a struct with a field for each type, and every value arrives unchanged.
/// </summary>
internal sealed partial class ValuesList
{
    // The columns of one query that finds types.
    private const int ProbeWidth = 1_000;

    private readonly List<List<SqlFragment>> _rows;
    private readonly Dictionary<string, string> _typeOfShape = [];

    private ValuesList(List<List<SqlFragment>> rows) => _rows = rows;

    /// <summary>Binds the values of a statement; null if its rows come from a query, or there is only one.</summary>
    /// <param name="statement">The statement.</param>
    /// <param name="describe">Gives the columns of a query.</param>
    /// <exception cref="SqlException">A value does not bind.</exception>
    public static async Task<InsertedRows?> BindAsync(InsertStatement statement, Func<string, Task<IReadOnlyList<ColumnSchema>>> describe)
    {
        if (Parse(statement.Query) is not [var first, _, ..] rows || rows.Exists(row => row.Count != first.Count)) return null;
        var list = new ValuesList(rows);
        foreach (var values in rows.SelectMany(row => row).Where(value => !IsNull(value)).DistinctBy(ShapeOf).Chunk(ProbeWidth))
        {
            var items = values.Select((value, i) => $"({value}) AS \"${SqlText.Number(i)}\"");
            var columns = await describe($"{statement.With} SELECT {string.Join(", ", items)}");
            foreach (var (value, column) in values.Zip(columns)) list._typeOfShape[ShapeOf(value)] = column.Type;
        }

        return list.Write();
    }

    private InsertedRows Write()
    {
        var types = Enumerable.Range(0, _rows[0].Count)
            .Select(column => _rows.Select(row => row[column]).Where(value => !IsNull(value)).Select(TypeOf).Distinct().ToList()).ToList();
        var rows = _rows.Select(row => $"({string.Join(", ", row.Zip(types, Wrap))})");
        return new InsertedRows(
            $"VALUES {string.Join(", ", rows)}", [.. types.Select((own, i) => new InsertedColumn($"col{SqlText.Number(i)}", own))]);
    }

    private string Wrap(SqlFragment value, List<string> types) => types.Count < 2 || IsNull(value) ? value.ToString()
        : $"{{{InsertedColumn.Field(types.IndexOf(TypeOf(value)))}: {value}}}";

    private string TypeOf(SqlFragment value) => _typeOfShape[ShapeOf(value)];

    private static bool IsNull(SqlFragment value) => SqlNames.Same(value.Text, "NULL");

    // Literals of one shape have one type, so a long list needs few of them bound.
    private static string ShapeOf(SqlFragment value)
    {
        if (PlainString().IsMatch(value.Text)) return "''";
        return ShortNumber().IsMatch(value.Text) ? Digit().Replace(value.Text, "1") : value.Text;
    }

    // Null for anything but a list of rows, which may stand in parentheses. DuckDB reports what is no valid SQL.
    private static List<List<SqlFragment>>? Parse(SqlFragment query)
    {
        var tokens = new SqlTokens(query.Text);
        var parentheses = 0;
        while (tokens.Accept("(")) parentheses++;
        if (!tokens.Accept("VALUES")) return null;
        var rows = new List<List<SqlFragment>>();
        do
        {
            if (!tokens.Accept("(")) break;
            if (ParseRow(tokens, query.Start) is not { } row) return null;
            rows.Add(row);
        }
        while (tokens.Accept(","));
        while (tokens.Accept(")")) parentheses--;
        return tokens.AtEnd && parentheses == 0 ? rows : null;
    }

    private static List<SqlFragment>? ParseRow(SqlTokens tokens, int start)
    {
        var row = new List<SqlFragment>();
        do
        {
            if (tokens.AtEnd || tokens.Peek() is ")" or "]" or "}" or ",") break;
            var value = tokens.Until("a value", ",");
            row.Add(value with { Start = start + value.Start });
        }
        while (tokens.Accept(","));
        return row.Count > 0 && tokens.Accept(")") ? row : null;
    }

    [GeneratedRegex(@"\A'(?>[^']+|'')*'\z")]
    private static partial Regex PlainString();

    // The type of a longer integer depends on its value.
    [GeneratedRegex(@"\A-?(?:[0-9]{1,9}|[0-9]*\.[0-9]+)\z")]
    private static partial Regex ShortNumber();

    [GeneratedRegex("[0-9]")]
    private static partial Regex Digit();
}
