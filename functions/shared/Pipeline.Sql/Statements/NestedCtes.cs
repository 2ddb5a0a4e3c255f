namespace Pipeline.Sql;

/// <summary>Moves the CTEs of subqueries into the query's own WITH clause, where <see cref="Subqueries"/> can cut them out.</summary>
internal static class NestedCtes
{
    /// <summary>Whether a subquery has a WITH clause.</summary>
    public static bool Exist(string query) => Find(query) is not null;

    /// <summary>
    /// The query without nested WITH clauses. The query is returned as it is if it is invalid, has too many CTEs or a recursive CTE, or
    /// uses the name of a nested CTE for something else too.
    /// </summary>
    public static string Hoist(string query, int maxCount)
    {
        try
        {
            var text = query;
            while (Find(text) is { } nested)
            {
                if (HoistOne(text, nested, maxCount) is not { } hoisted) return query;
                text = hoisted;
            }

            return text;
        }
        catch (SqlException)
        {
            return query;
        }
    }

    // A cursor before the parenthesis of the first subquery with a WITH clause. No other nested clause is visible there.
    private static SqlTokens? Find(string query)
    {
        var tokens = new SqlTokens(query);
        while (!tokens.AtEnd && !tokens.At("( WITH")) tokens.Skip();
        return tokens.AtEnd ? null : tokens;
    }

    private static string? HoistOne(string query, SqlTokens nested, int maxCount)
    {
        var top = new SqlTokens(query);
        if (top.At("WITH RECURSIVE") || nested.At("( WITH RECURSIVE")) return null;
        var (outer, scope) = (CteText.ReadAll(top), CteText.ReadBody(nested));
        nested.MoveTo(scope.Start.Value);
        var inner = CteText.ReadAll(nested);
        var outside = query[..scope.Start] + query[scope.End..];
        if (outer.Count + inner.Count > maxCount || inner.Exists(cte => SqlTokens.Mentions(outside, cte.Name))) return null;

        var moved = query[inner[0].Whole.Start..inner[^1].Whole.End];
        var rest = query[..scope.Start] + query[nested.NextOffset..];
        if (outer.Count == 0) return $"WITH {moved}\n{rest}";
        return outer.Find(cte => cte.Whole.End.Value > scope.Start.Value) is { } reader
            ? rest.Insert(reader.Whole.Start.Value, $"{moved},\n")
            : rest.Insert(outer[^1].Whole.End.Value, $",\n{moved}");
    }
}
