using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// PIVOT without a list of values. DuckDB runs it as several statements, so it gives no syntax tree. The parser therefore puts a name
/// in place of each missing list, <c>ON year IN __pl_pivot_0</c>, and a batch job replaces the name with the values that it finds.
/// </summary>
internal static class OpenPivots
{
    /// <summary>The most values of one column.</summary>
    public const int MaxValues = 5_000;

    private const string Prefix = "__pl_pivot_";
    private const string NoValue = "__pl_no_value";

    private static readonly string[] s_clauses = ["USING", "GROUP", "ORDER", "LIMIT", "OFFSET"];
    private static readonly string[] s_ends = ["UNION", "EXCEPT", "INTERSECT", ";"];

    /// <summary>The SQL with a name for each missing list.</summary>
    public static string Mark(string sql)
    {
        var tokens = new SqlTokens(sql);
        var (open, ends) = (new Stack<Scan>(), new List<int>());
        for (; ; tokens.Skip())
        {
            while (open.TryPeek(out var outer) && outer.EndsAt(tokens)) ends.AddRange(open.Pop().Finish(tokens));
            if (tokens.AtEnd) break;
            if (open.TryPeek(out var current)) current.Read(tokens);
            if (tokens.Peek() is "PIVOT" or "PIVOT_WIDER") open.Push(new Scan(tokens.Depth));
        }

        foreach (var (number, end) in ends.OrderDescending().Index()) sql = sql.Insert(end, $" IN {Prefix}{SqlText.Number(number)}");
        return sql;
    }

    /// <summary>Whether a tree has a PIVOT whose values are still to be found.</summary>
    public static bool AreIn(JsonObject query) => ColumnsIn(query).Any();

    /// <summary>Puts the values into a query's PIVOTs, the inner ones first.</summary>
    /// <param name="sql">The query, without parameters.</param>
    /// <param name="read">Runs a query of one string column.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="SqlException">The query is not valid, or a column has too many values.</exception>
    public static async Task<string> ResolveAsync(string sql, Func<string, Task<IReadOnlyList<string>>> read, CancellationToken ct)
    {
        if (!sql.Contains("pivot", StringComparison.OrdinalIgnoreCase)) return sql;
        using var binder = new QueryBinder([]);
        var query = await binder.Parser.ParseGeneratedAsync(sql, ct);
        if (!AreIn(query)) return sql;
        while (ColumnsIn(query).Select(column => (Column: column, Query: ValuesQuery(binder.Parser, column)))
            .FirstOrDefault(next => !AreIn(next.Query)) is ({ } column, var valuesQuery))
        {
            var values = await read(await binder.Parser.PrintAsync(valuesQuery, ct));
            if (values.Count > MaxValues)
            {
                throw new SqlException(SqlErrorKind.TooLarge,
                    $"PIVOT would make over {MaxValues:N0} columns. Pivot on a column with fewer values, or list them: ON column IN (…).");
            }

            Fill(binder.Parser, column, values);
        }

        return await binder.Parser.PrintAsync(query, ct);
    }

    private static IEnumerable<JsonObject> ColumnsIn(JsonObject query) =>
        query.Everything().Where(node => node.Text("pivot_enum").StartsWith(Prefix, StringComparison.Ordinal));

    private static JsonObject PivotOf(JsonObject column) => column.Parent!.Parent!.AsObject();

    // As DuckDB's own: the distinct values as strings, without null, in their order as strings.
    private static JsonObject ValuesQuery(SqlParser parser, JsonObject column)
    {
        var query = parser.ParseGenerated("SELECT CAST(x AS VARCHAR) AS v FROM t");
        query.Objects("select_list").Single()["child"] = column.Objects("pivot_expressions").Single().Copy().WithAlias("");
        query["from_table"] = PivotOf(column)["source"]!.DeepClone();
        var path = new List<JsonNode>();
        for (JsonNode? node = column; node is not null; node = node.Parent)
        {
            path.Add(node);
            // Within a CTE, only those before it can be read.
            var ctes = (node as JsonObject)?.Object("cte_map")?.Objects("map").TakeWhile(cte => !path.Contains(cte)).ToList() ?? [];
            if (ctes.Count == 0) continue;
            query = Around("SELECT v FROM (SELECT 1)", query);
            query["cte_map"] = new JsonObject { ["map"] = new JsonArray([.. ctes.Select(cte => cte.Copy())]) };
        }

        return Around($"SELECT DISTINCT v FROM (SELECT 1) WHERE v IS NOT NULL ORDER BY v LIMIT {SqlText.Number(MaxValues + 1)}", query);

        JsonObject Around(string outer, JsonObject inner)
        {
            var select = parser.ParseGenerated(outer);
            select["from_table"]!["subquery"]!["node"] = inner;
            return select;
        }
    }

    private static void Fill(SqlParser parser, JsonObject column, IReadOnlyList<string> values)
    {
        var list = string.Join(", ", values.DefaultIfEmpty(NoValue).Select(SqlText.Literal));
        column["entries"] = parser.ParseGenerated($"PIVOT t ON x IN ({list})")["from_table"]!["pivots"]![0]!["entries"]!.DeepClone();
        column["pivot_enum"] = "";
        // A list cannot be empty, so the columns of its placeholder are left out.
        if (values.Count == 0)
        {
            PivotOf(column).Parent!["select_list"] =
                parser.ParseGenerated($"SELECT COLUMNS(lambda c: NOT contains(c, '{NoValue}'))")["select_list"]!.DeepClone();
        }
    }

    /// <summary>Finds the items after one PIVOT's ON that have no IN. Its source may be a join, so the last ON is its own.</summary>
    private sealed class Scan(int depth)
    {
        private readonly List<int> _ends = [];
        private bool _isInItem;
        private bool _hasList;
        private bool _isStandard;

        // The standard's form, t PIVOT (sum(x) FOR c IN (…)), ends with its parenthesis.
        public bool EndsAt(SqlTokens tokens) =>
            tokens.Depth < depth || (tokens.Depth == depth && (_isStandard || s_ends.Contains(tokens.Peek())));

        public void Read(SqlTokens tokens)
        {
            _isStandard |= tokens.Depth == depth + 1 && tokens.Peek() == "FOR" && !_isInItem && _ends.Count == 0;
            if (tokens.Depth != depth) return;
            if (tokens.Peek() == "ON")
            {
                _ends.Clear();
                (_isInItem, _hasList) = (true, false);
            }
            else if (_isInItem && tokens.Peek() == "IN")
            {
                _hasList = true;
            }
            else if (_isInItem && (tokens.Peek() == "," || s_clauses.Contains(tokens.Peek())))
            {
                Finish(tokens);
                (_isInItem, _hasList) = (tokens.Peek() == ",", false);
            }
        }

        public List<int> Finish(SqlTokens tokens)
        {
            if (_isInItem && !_hasList) _ends.Add(tokens.Offset);
            return _ends;
        }
    }
}
