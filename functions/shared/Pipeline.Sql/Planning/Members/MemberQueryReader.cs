using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Reads queries for totals over people from their syntax trees. Only what is known to keep people apart from the answer passes.</summary>
internal sealed class MemberQueryReader
{
    private static readonly string[] s_groupTypes =
    [
        "BOOLEAN", "TINYINT", "SMALLINT", "INTEGER", "BIGINT", "HUGEINT", "UTINYINT", "USMALLINT", "UINTEGER", "UBIGINT", "DECIMAL", "VARCHAR", "ENUM", "DATE", "TIME", "TIMESTAMP",
    ];

    private readonly string _sql;
    private readonly string _member;

    private MemberQueryReader(string sql, string member) => (_sql, _member) = (sql, member);

    /// <summary>Reads a query.</summary>
    /// <param name="sql">One SELECT.</param>
    /// <param name="member">The column that says whose row it is.</param>
    /// <param name="table">The table that it may read.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="SqlException">It is wrong, or asks for more than totals; the message says what, and what to do.</exception>
    public static async Task<MemberQuery> ReadAsync(string sql, string member, TableSchema table, CancellationToken cancellationToken)
    {
        using var binder = new QueryBinder([table]);
        var query = await binder.Parser.ParseAsync(sql, cancellationToken);
        new SqlChecker(sql, [table]).Check(query);
        var reader = new MemberQueryReader(sql, member);
        reader.CheckShape(query);
        var bound = await binder.BindAsync(sql, cancellationToken);
        return await reader.ReadAsync(query, table, bound, binder.Parser, cancellationToken);
    }

    private async Task<MemberQuery> ReadAsync(JsonObject query, TableSchema table, IReadOnlyList<ColumnSchema> bound, SqlParser parser, CancellationToken cancellationToken)
    {
        var items = query.Objects("select_list").ToList();
        var kinds = items.ConvertAll(KindOf);
        if (kinds.TrueForAll(k => k == MemberColumnKind.Group))
            throw Refused("The query has no aggregates. Add count(*), count(DISTINCT member), sum(x) or avg(x)", query);
        CheckGroups(query, items, kinds);
        var arguments = items.Zip(kinds, (item, kind) => kind switch
        {
            MemberColumnKind.Group => item,
            MemberColumnKind.Members or MemberColumnKind.Rows => null,
            _ => item.Objects("children").Single(),
        }).ToList();
        var condition = query.Object("where_clause");
        foreach (var part in arguments.Append(condition).OfType<JsonObject>())
            CheckPart(part, table);
        var texts = new Queue<string>(await parser.PrintExpressionsAsync([.. arguments.Append(condition).OfType<JsonObject>()], cancellationToken));
        var columns = new List<MemberColumn>();
        foreach (var (index, kind) in kinds.Index())
        {
            var column = bound[index];
            if (columns.Exists(c => string.Equals(c.Name, column.Name, StringComparison.OrdinalIgnoreCase)))
                throw Refused($"Two result columns are named {column.Name}. Rename one with AS", items[index]);
            if (kind == MemberColumnKind.Group && !s_groupTypes.Contains(column.Type.Split('(', ' ')[0]))
                throw Refused($"Cannot group by {column.Name} of type {column.Type}: nearly every row would be its own group. Round it, or cast it to INTEGER, DATE or VARCHAR", items[index]);
            columns.Add(new MemberColumn(column.Name, column.Type, kind, arguments[index] is null ? null : texts.Dequeue()));
        }
        return new MemberQuery(table.Name, _member, condition is null ? null : texts.Dequeue(), columns);
    }

    private void CheckShape(JsonObject query)
    {
        if (query.Type() != "SELECT_NODE" || query.Object("cte_map")?.Objects("map").Any() == true || query.Object("from_table")?.Type() != "BASE_TABLE")
            throw Refused("A release must aggregate a single dataset: SELECT … FROM dataset WHERE … GROUP BY …, without joins, subqueries, WITH or UNION. Use a batch job to add data from other datasets first", query);
        var clause = query.Objects("modifiers").Any() ? "ORDER BY, LIMIT or DISTINCT" : query.Object("having") is not null ? "HAVING" : query.Object("qualify") is not null ? "QUALIFY"
            : query.Object("sample") is not null || query.Object("from_table")!.Object("sample") is not null ? "a sample" : query["group_sets"] is JsonArray { Count: > 1 } ? "ROLLUP, CUBE or GROUPING SETS" : null;
        if (clause is not null)
            throw Refused($"A release cannot use {clause}: the requester gets all groups that are large enough and can filter them", query);
    }

    private void CheckGroups(JsonObject query, List<JsonObject> items, List<MemberColumnKind> kinds)
    {
        var groups = items.Where((_, i) => kinds[i] == MemberColumnKind.Group).ToList();
        if (query.Text("aggregate_handling") == "FORCE_AGGREGATES")
            return; // GROUP BY ALL
        var named = query.Objects("group_expressions").Select(group =>
            group.WholeNumber() is { } position && position >= 1 && position <= items.Count ? items[(int)position - 1]
            : items.Find(item => TreeComparer.SameExpression(item, group) || (group.IsExpression("COLUMN_REF") && group.Texts("column_names") is [var alias] && string.Equals(item.Text("alias"), alias, StringComparison.OrdinalIgnoreCase)))
                ?? throw Refused("Every GROUP BY expression must also be a result column", group)).ToList();
        if (groups.Find(g => !named.Contains(g)) is { } other)
            throw Refused("Every result column must be a GROUP BY expression or a plain count, sum or avg. Compute derived values after the release", other);
    }

    private MemberColumnKind KindOf(JsonObject item)
    {
        if (!AggregateCall.Is(item))
            return MemberColumnKind.Group;
        var (name, children) = (item.Text("function_name").ToLowerInvariant(), item.Objects("children").ToList());
        if (item.Object("filter") is not null || item.Object("order_bys")?.Objects("orders").Any() == true)
            throw Refused("FILTER and ORDER BY are not allowed in an aggregate. Use sum(CASE WHEN … THEN x END)", item);
        if (item.Flag("distinct"))
        {
            return name == "count" && children is [var only] && IsMember(only) ? MemberColumnKind.Members
                : throw Refused($"DISTINCT is only allowed in count(DISTINCT {_member}): the number of distinct values may depend on one person", item);
        }
        return (name, children.Count) switch
        {
            ("count_star", _) or ("count", 0) => MemberColumnKind.Rows,
            ("count", 1) => MemberColumnKind.Values,
            ("sum", 1) => MemberColumnKind.Sum,
            ("avg" or "mean", 1) => MemberColumnKind.Average,
            _ => throw Refused($"{name} cannot be released: it can reveal one person's value, or who is in the data. Use count, sum or avg", item),
        };
    }

    private void CheckPart(JsonObject part, TableSchema table)
    {
        foreach (var item in part.Everything())
        {
            if (item.IsQuery() || item.IsExpression("SUBQUERY") || item.IsExpression("WINDOW") || item.IsExpression("STAR"))
                throw Refused(
                    "Subqueries, window functions and * are not allowed, as they read other rows. Use columns and scalar functions", item);
            if (AggregateCall.Is(item))
                throw Refused("An aggregate cannot be part of an expression. Compute derived values after the release", item);
            if (IsMember(item))
                throw Refused($"{_member} identifies a person and is only allowed in count(DISTINCT {_member})", item);
            // The name of the table stands for a whole row.
            if (item.IsExpression("COLUMN_REF") && item.Texts("column_names") is [var name] && !table.Columns.Any(c => string.Equals(c.Name, name, StringComparison.OrdinalIgnoreCase)))
                throw Refused($"{name} is not a column of {table.Name}", item);
        }
    }

    private bool IsMember(JsonObject item) => item.IsExpression("COLUMN_REF") && item.Texts("column_names").Any(part => string.Equals(part, _member, StringComparison.OrdinalIgnoreCase));

    private SqlException Refused(string message, JsonObject item) => new(SqlErrorKind.Forbidden, message + ".", item.Location() is { } offset ? SqlPosition.FromByteOffset(_sql, offset) : null);
}
