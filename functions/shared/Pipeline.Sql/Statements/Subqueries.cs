namespace Pipeline.Sql;

/// <summary>Cuts the CTEs and derived tables out of a stream's query. It works on the text, which may have syntax of Flink.</summary>
internal sealed class Subqueries
{
    private readonly string _query;
    private readonly List<CteText> _ctes = [];
    private readonly int _mainStart;

    public Subqueries(string query)
    {
        _query = query;
        var tokens = new SqlTokens(query);
        // Deeper CTEs could hide the name of a table.
        if (NestedCtes.Exist(query) || tokens.At("WITH RECURSIVE")) return;
        _ctes = CteText.ReadAll(tokens);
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

    private static IEnumerable<Range> DerivedTables(string query)
    {
        for (var tokens = new SqlTokens(query); !tokens.AtEnd; tokens.Skip())
        {
            if (tokens.Peek(-1) is not ("FROM" or "JOIN" or ",") || !(tokens.At("( SELECT") || tokens.At("( FROM"))) continue;
            var body = CteText.ReadBody(tokens);
            tokens.MoveTo(body.Start.Value);
            yield return body;
        }
    }

    private string WithCtes(string main, List<CteText> visible)
    {
        var (read, needed) = (StreamQueryText.Tables(main).ToHashSet(StringComparer.OrdinalIgnoreCase), new List<string>());
        foreach (var cte in visible.AsEnumerable().Reverse().Where(cte => read.Contains(cte.Name)))
        {
            needed.Insert(0, _query[cte.Whole]);
            read.UnionWith(StreamQueryText.Tables(_query[cte.Body]));
        }

        return needed.Count == 0 ? main : $"WITH {string.Join(",\n", needed)}\n{main}";
    }
}
