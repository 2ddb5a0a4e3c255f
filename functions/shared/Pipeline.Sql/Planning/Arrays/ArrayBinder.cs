using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Finds which columns a query names of its tables of arrays, such as NetCDF files. That decides the rows of such a table, so it precedes
/// DuckDB's binding. A name that it misses is not in the table, and DuckDB then rejects it.
/// </summary>
internal sealed class ArrayBinder
{
    private static readonly string[] s_sums = ["sum", "fsum", "kahan_sum", "sumkahan", "product", "count", "count_if", "countif"];

    private readonly JsonObject _query;
    private readonly TreeEditor _editor;
    private readonly List<JsonObject> _sums;
    private readonly Dictionary<JsonObject, ArrayReference> _arrays = [];
    private readonly Dictionary<JsonObject, IReadOnlyList<ColumnSchema>> _tables = [];

    /// <param name="editor">The query.</param>
    /// <param name="arrayColumnsOf">Gives the columns of a table of arrays; null for any other table.</param>
    /// <param name="columnsOf">Gives the columns of any other table; null if there is none.</param>
    /// <exception cref="SqlException">The query is not valid.</exception>
    public ArrayBinder(
        TreeEditor editor, Func<string, IReadOnlyList<ArrayColumn>?> arrayColumnsOf, Func<string, IReadOnlyList<ColumnSchema>?> columnsOf)
    {
        (_editor, _query) = (editor, editor.Query);
        new SqlChecker(editor.Sql, []) { Unknown = _ => { }, Found = Add }.Check(_query);
        var nodes = _query.Everything().ToList();
        foreach (var reference in _arrays.Values) BindUnnamed(reference);
        foreach (var column in nodes.Where(node => node.IsExpression("COLUMN_REF"))) Bind(column);
        _sums = nodes.FindAll(node => s_sums.Contains(node.Text("function_name")) && !node.Flag("distinct"));

        void Add(JsonObject table)
        {
            if (arrayColumnsOf(table.Text("table_name")) is { } columns) _arrays[table] = new ArrayReference(table, columns);
            else _tables[table] = columnsOf(table.Text("table_name")) ?? [];
        }
    }

    public IReadOnlyCollection<ArrayReference> References => _arrays.Values;

    /// <summary>The references to columns of arrays.</summary>
    public Dictionary<JsonObject, ArrayColumn> Bound { get; } = [];

    /// <summary>The references to aliases and to columns of subqueries, whose origins are not known.</summary>
    public List<JsonObject> Indirect { get; } = [];

    /// <summary>The aggregates whose result may change if the rows of a reference repeat.</summary>
    /// <remarks>An aggregate of an array's own columns reads the tables of its SELECT. One over a subquery's may read any.</remarks>
    public IEnumerable<ArraySum> SumsOver(ArrayReference reference) =>
        from sum in _sums
        let columns = ColumnsIn(sum)
        let scope = ScopesOf(reference.Node).First()
        where ScopesOf(sum).FirstOrDefault() == scope || !columns.TrueForAll(Bound.ContainsKey)
        select ArraySum.Of(sum, columns, scope, IsOriginal);

    // Whether a name has the values of the array's column. A subquery may have computed others under it.
    private bool IsOriginal(JsonObject column) => Bound.ContainsKey(column) || (Indirect.Contains(column)
        && !_query.Everything().Any(node => node.Texts("column_name_alias").Concat(node.Texts("aliases")).Append(node.Text("alias"))
            .Contains(column.Texts("column_names")[^1], StringComparer.OrdinalIgnoreCase)));

    private static List<JsonObject> ColumnsIn(JsonObject call) =>
        [.. call.Objects("children").SelectMany(argument => argument.Everything()).Where(node => node.IsExpression("COLUMN_REF"))];

    private static IEnumerable<JsonObject> ScopesOf(JsonObject node) => node.Ancestors().Where(above => above.Type() == "SELECT_NODE");

    private static List<JsonObject> SourcesOf(JsonObject select)
    {
        var (sources, pending) = (new List<JsonObject>(), new Stack<JsonObject?>([select.Object("from_table")]));
        while (pending.TryPop(out var next))
        {
            if (next?.Type() is "JOIN" or "PIVOT")
                new[] { next.Object("source"), next.Object("right"), next.Object("left") }.ToList().ForEach(pending.Push);
            else if (next is not null && next.Type() != "EMPTY") sources.Add(next);
        }

        return sources;
    }

    // An alias does not hide a column within its own expression.
    private static bool IsAlias(JsonObject select, JsonObject column, string name) =>
        select.Objects("select_list").Any(item => SqlNames.Same(item.Text("alias"), name)
            && item != column && !column.Ancestors().Contains(item));

    private void BindUnnamed(ArrayReference reference)
    {
        var select = ScopesOf(reference.Node).First();
        var joins = reference.Node.Ancestors().TakeWhile(above => above != select).ToList();
        var own = select.Everything().Where(node => node.IsExpression() && ScopesOf(node).First() == select).ToList();
        reference.CountsRows = own.Exists(node => node.Text("function_name") is "count_star" or "count"
            && node.Objects("children").All(argument => argument.IsExpression("CONSTANT")));
        reference.HasStar = reference.Node.Texts("column_name_alias").Count > 0 || own.Exists(IsStar)
            || joins.Exists(join => join.Type() != "JOIN" || join.Text("ref_type") is "NATURAL" or "POSITIONAL");
        foreach (var column in joins.SelectMany(join => join.Texts("using_columns")).Select(reference.Find).OfType<ArrayColumn>())
            reference.Use(column);

        // ORDER BY ALL is written as a star, too.
        bool IsStar(JsonObject node) => node.IsExpression("POSITIONAL_REFERENCE") || (node.IsExpression("STAR")
            && (node.Parent as JsonObject)?.ContainsKey("null_order") != true
            && (node.Text("relation_name") is "" || SqlNames.Same(node.Text("relation_name"), TreeEditor.AliasOf(reference.Node))));
    }

    private void Bind(JsonObject column)
    {
        var names = column.Texts("column_names");
        foreach (var select in ScopesOf(column))
        {
            var sources = SourcesOf(select);
            var qualifier = sources.Find(source => SqlNames.Same(TreeEditor.AliasOf(source), names[0]));
            if (qualifier is not null && names.Count > 1)
            {
                if (_arrays.TryGetValue(qualifier, out var array)) TryBind(column, [array], names, first: 1, _ => true);
                else if (!_tables.ContainsKey(qualifier)) Indirect.Add(column);
                return;
            }

            if (TryBindIn(select, sources, column, names)) return;
            if (qualifier is null) continue;
            // The name of a table stands for its whole row.
            _arrays.GetValueOrDefault(qualifier)?.HasStar = true;
            return;
        }

        Indirect.Add(column);
    }

    private bool TryBindIn(JsonObject select, List<JsonObject> sources, JsonObject column, IReadOnlyList<string> names)
    {
        var isAlias = names.Count == 1 && IsAlias(select, column, names[0]);
        var isSortKey = (column.Parent as JsonObject)?.ContainsKey("null_order") == true;
        var isInTable = sources.Exists(source => _tables.GetValueOrDefault(source)?.Any(own => SqlNames.Same(own.Name, names[0])) == true);
        var derived = sources.FindAll(source => !_arrays.ContainsKey(source) && !_tables.ContainsKey(source));
        var hasRival = isAlias || isInTable || derived.Exists(source => Mentions(source, names[0]));
        var arrays = sources.Where(_arrays.ContainsKey).Select(source => _arrays[source]).ToList();
        if (!(isAlias && isSortKey) && TryBind(column, arrays, names, first: 0, found => found.IsDefault || !hasRival)) return true;
        if (isInTable) return true;
        if (!isAlias && derived.Count == 0) return false;
        Indirect.Add(column);
        return true;
    }

    // The variable of a group is written as a path: forecast.tas.
    private bool TryBind(
        JsonObject column, List<ArrayReference> arrays, IReadOnlyList<string> names, int first, Predicate<ArrayColumn> takes)
    {
        var written = string.Join('.', names.Skip(first));
        foreach (var array in arrays)
        {
            if (array.Find(written) is not { } found || !takes(found)) continue;
            array.Use(found);
            if (!Bound.TryAdd(column, found) || (names.Count == first + 1 && SqlNames.Same(found.Name, written))) continue;
            _editor.Replace(column, TreeBuilder.Column([.. names.Take(first), found.Name]));
        }

        return Bound.ContainsKey(column);
    }

    // Whether a subquery, a CTE or a table function may have a column of a name.
    private bool Mentions(JsonObject source, string name)
    {
        var ctes = _query.Everything()
            .Where(node => node.ContainsKey("key") && SqlNames.Same(node.Text("key"), source.Text("table_name")));
        return ctes.Append(source).SelectMany(definition => definition.Everything()).Any(node => SqlNames.Same(node.Text("alias"), name)
            || node.Texts("column_name_alias").Concat(node.Texts("aliases")).Concat(node.Texts("column_names").TakeLast(1))
                .Contains(name, StringComparer.OrdinalIgnoreCase));
    }
}
