using Pipeline.NetCdf;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Gives each reference to NetCDF files the table of the variables that the query names there.</summary>
internal static class NetCdfLowering
{
    private static readonly string[] s_described =
        ["column_name", "column_type", "null", "key", "default", "extra", "dimensions", "units", "calendar", "long_name"];

    /// <summary>The query with such tables.</summary>
    /// <param name="sql">The query.</param>
    /// <param name="open">Its tables. The first reference to one replaces it, and a reference to other variables adds a variant.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="SqlException">The query is not valid.</exception>
    /// <exception cref="StorageException">The files do not align, or a sum would count values several times.</exception>
    public static async Task<string> ResolveAsync(string sql, List<OpenTable> open, CancellationToken ct)
    {
        if (!open.Exists(table => table.Dataset.NetCdf is not null)) return sql;
        using var parser = new QueryBinder([]);
        var editor = new TreeEditor(parser.Parser, sql, await parser.Parser.ParseGeneratedAsync(sql, ct));
        var binder = new ArrayBinder(
            editor, name => Find(name)?.Dataset.NetCdf is { } files ? ColumnsOf(files.Collection) : null,
                name => Find(name)?.Schema.Columns);
        new CalendarRewriter(editor).Rewrite(binder);
        foreach (var references in binder.References.GroupBy(reference => Find(reference.Table)!))
        {
            var table = references.Key;
            foreach (var (number, same) in references.GroupBy(KeyOf).Index())
            {
                var first = same.First();
                var request = new CellRequest(first.Named, first.HasStar, first.CountsRows);
                var cells = table.Dataset.NetCdf!.Select(request, [.. same.SelectMany(binder.SumsOver)]);
                var name = number == 0 ? table.Schema.Name : $"{table.Schema.Name} ({SqlText.Number(open.Count)})";
                if (number == 0) open[open.IndexOf(table)] = table.With(cells, name);
                else open.Add(table.With(cells, name));
                foreach (var reference in same.Where(_ => number > 0)) editor.Redirect(reference.Node, name);
            }
        }

        return await editor.ToSqlAsync(ct);

        OpenTable? Find(string name) => open.Find(table => SqlNames.Same(table.Schema.Name, name));
    }

    /// <summary>The query for DESCRIBE: the columns of <c>SELECT *</c>, and then those that a query must name.</summary>
    public static string Describe(NetCdfCollection files)
    {
        var rows = files.DefaultColumns.Union(files.Columns).Select(column =>
        {
            var variable = column.IsStored ? column.Variable : null;
            var type = files.HasCalendarText(column) ? ValueKind.CalendarText : column.Cell.Kind;
            var extra = files.DefaultColumns.Contains(column) ? null : "only if named";
            return (string?[])
            [
                column.Spelling, type.ToSql(), "YES", null, null, extra,
                string.Join(", ", column.Dimensions), variable?.Units, variable?.Calendar, variable?.LongName,
            ];
        });
        return QuerySpec.OfRows(s_described.Select(column => new ColumnSchema(column, "VARCHAR")), rows);
    }

    private static (string, bool, bool) KeyOf(ArrayReference reference) =>
        (string.Join('\n', reference.Named), reference.HasStar, reference.CountsRows);

    private static List<ArrayColumn> ColumnsOf(NetCdfCollection files) =>
    [
        .. files.Columns.Select(column => new ArrayColumn(column.Name, column.Spelling, files.DefaultColumns.Contains(column))
        {
            IsCalendarText = files.HasCalendarText(column),
            HasOtherDates = files.HasCalendarText(column) && files.HasOtherDates(column),
        }),
    ];
}
