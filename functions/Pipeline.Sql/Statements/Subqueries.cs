namespace Pipeline.Sql;

/// <summary>Cuts the CTEs and derived tables out of a stream's query. It works on the text, which may have syntax of Flink.</summary>
internal sealed class Subqueries
{
    private readonly string _query;
    private readonly List<Cte> _ctes = [];
    private readonly int _mainStart;

    public Subqueries(string query)
    {
        _query = query;
        var tokens = new SqlTokens(query);
        // Deeper CTEs could hide the name of a table.
        var withs = SqlTokens.Spans(query).Count(span => NameScope.Same(query[span.Start..span.End], "WITH"));
        if (withs > (tokens.At("WITH") ? 1 : 0) || tokens.At("WITH RECURSIVE")) return;
        if (tokens.Accept("WITH")) _ctes = tokens.Items(() => ReadCte(tokens));
        _mainStart = tokens.NextOffset;
        All = [.. _ctes.Select(cte => cte.Body).Concat(DerivedTables(query)).OrderBy(body => body.End.Value)];
    }

    /// <summary>Where they are, each after those that it reads.</summary>
    public IReadOnlyList<Range> All { get; } = [];

    /// <summary>One of them, with the CTEs that it reads.</summary>
    public string Extract(Range body) => WithCtes(_query[body], _ctes.FindAll(cte => cte.Whole.End.Value <= body.Start.Value));

    /// <summary>The query that reads a table in place of one of them, without the CTEs that it then no longer reads.</summary>
    public string Replace(Range body, string table)
    {
        var rest = new Subqueries($"{_query[..body.Start]}SELECT * FROM {SqlText.Name(table)}{_query[body.End..]}");
        return rest.WithCtes(rest._query[rest._mainStart..], rest._ctes);
    }

    private static Cte ReadCte(SqlTokens tokens)
    {
        var (start, name) = (tokens.NextOffset, tokens.Name("a name"));
        if (tokens.At("(")) tokens.List(tokens.ColumnName);
        tokens.Until("AS", "(");
        var body = ReadBody(tokens);
        return new Cte(name, start..tokens.Offset, body);
    }

    private static Range ReadBody(SqlTokens tokens)
    {
        tokens.Expect("(");
        var start = tokens.NextOffset;
        tokens.Until("a query");
        var end = tokens.Offset;
        tokens.Expect(")");
        return start..end;
    }

    private static IEnumerable<Range> DerivedTables(string query)
    {
        for (var tokens = new SqlTokens(query); !tokens.AtEnd; tokens.Skip())
        {
            if (tokens.Peek(-1) is not ("FROM" or "JOIN" or ",") || !(tokens.At("( SELECT") || tokens.At("( FROM"))) continue;
            var body = ReadBody(tokens);
            tokens.MoveTo(body.Start.Value);
            yield return body;
        }
    }

    private string WithCtes(string main, List<Cte> visible)
    {
        var (read, needed) = (StreamQueryText.Tables(main).ToHashSet(StringComparer.OrdinalIgnoreCase), new List<string>());
        foreach (var cte in visible.AsEnumerable().Reverse().Where(cte => read.Contains(cte.Name)))
        {
            needed.Insert(0, _query[cte.Whole]);
            read.UnionWith(StreamQueryText.Tables(_query[cte.Body]));
        }

        return needed.Count == 0 ? main : $"WITH {string.Join(",\n", needed)}\n{main}";
    }

    private sealed record Cte(string Name, Range Whole, Range Body);
}
