namespace Pipeline.Sql.Postgres;

/// <summary>
/// Parses DuckDB's PIVOT and UNPIVOT. Their keys and aggregates are translated; their lists of names and values are kept.
/// </summary>
internal sealed class PivotParser(TokenCursor tokens, QueryParser queries)
{
    /// <summary>A list of items with their aliases, from the SQL of their values.</summary>
    public static string Print(IEnumerable<SelectItem> items, IEnumerable<string> sql) =>
        string.Join(", ", items.Zip(sql, (item, value) => item.Alias is null ? value : $"{value} AS {SqlText.Name(item.Alias)}"));

    /// <summary><c>PIVOT t ON … USING … GROUP BY …</c>, or <c>UNPIVOT t ON … INTO …</c>.</summary>
    public PivotQuery ParseStatement()
    {
        var keyword = tokens.Name().ToUpperInvariant();
        var source = queries.From.Parse();
        var keys = keyword == "PIVOT" && tokens.Accept("on") ? tokens.List(Key) : [];
        var aggregates = tokens.Accept("using") ? tokens.List(queries.ParseSelectItem) : [];
        var rest = Rest();
        List<Expr> operands = [.. keys.Select(key => key.Value), .. aggregates.Select(item => item.Value)];
        return new PivotQuery(keyword, source, new DuckDbSyntax(Clauses, operands));

        string Clauses(IReadOnlyList<string> sql)
        {
            var on = keys.Count == 0 ? "" : $"ON {string.Join(", ", keys.Zip(sql, (key, value) => value + key.Values))} ";
            var @using = aggregates.Count == 0 ? "" : $"USING {Print(aggregates, sql.Skip(keys.Count))} ";
            return on + @using + rest;
        }
    }

    /// <summary><c>PIVOT (… FOR … IN (…))</c> or <c>UNPIVOT (…)</c> after a table.</summary>
    public DuckDbSyntax ParseClause()
    {
        if (tokens.Accept("unpivot"))
        {
            var clause = $"UNPIVOT {tokens.AcceptAny("include nulls", "exclude nulls")} {tokens.Skip()}";
            return new DuckDbSyntax(_ => clause);
        }

        tokens.Expect("pivot (");
        var aggregates = tokens.List(queries.ParseSelectItem);
        var rest = Rest();
        tokens.Expect(")");
        return new DuckDbSyntax(sql => $"PIVOT ({Print(aggregates, sql)} {rest})", aggregates.ConvertAll(item => item.Value));
    }

    private (Expr Value, string Values) Key() => (queries.Expressions.ParseArithmetic(), tokens.Accept("in") ? $" IN {tokens.Skip()}" : "");

    private string Rest()
    {
        var start = tokens.Index;
        while (!tokens.AtEnd && tokens.Symbol() is not (")" or "order" or "limit" or "offset" or "union" or "except" or "intersect"))
            tokens.Skip();
        return tokens.Text(start, tokens.Index);
    }
}
