using System.Text;

namespace Pipeline.Sql;

/// <summary>
/// Translates each <see cref="WindowTable"/> of a query. Where its SELECT groups by the window, that becomes a window in GROUP BY, which
/// closes. Elsewhere it becomes a subquery. Lines keep their numbers.
/// </summary>
internal static class WindowTables
{
    private static readonly string[] s_columns = ["WINDOW_START", "WINDOW_END", "WINDOW_TIME"];
    private static readonly string[] s_afterSelect = ["UNION", "EXCEPT", "INTERSECT", ";"];
    private static readonly string[] s_afterGroups = ["HAVING", "QUALIFY", "WINDOW", "ORDER", "LIMIT", "OFFSET", .. s_afterSelect];

    public static string Translate(string sql)
    {
        var edits = new List<Edit>();
        var selects = new Dictionary<int, int>();
        for (var tokens = new SqlTokens(sql); !tokens.AtEnd; tokens.Skip())
        {
            if (tokens.At("SELECT")) selects[tokens.Depth] = tokens.NextOffset;
            var isTable = tokens.Peek(-1) is "FROM" or "JOIN" || (tokens.Peek(-1) == "," && tokens.At("TABLE"));
            if (!isTable || !WindowTable.IsFunction(tokens.Peek(tokens.At("TABLE (") ? 2 : 0))) continue;
            var (start, depth, isFirst) = (tokens.NextOffset, tokens.Depth, tokens.Peek(-1) == "FROM");
            if (WindowTable.Read(tokens) is { } table)
            {
                var end = tokens.Offset;
                var grouped = isFirst ? Group(table, tokens, depth, selects.GetValueOrDefault(depth, start)) : [];
                edits.AddRange([new Edit(start, end, grouped.Count > 0 ? table.Table : table.Subquery()), .. grouped]);
            }

            tokens.MoveTo(start);
        }

        return edits.Count == 0 ? sql : Apply(sql, edits);
    }

    // The edits of the SELECT that starts at an offset; none if it does not group by the window.
    private static List<Edit> Group(WindowTable table, SqlTokens tokens, int depth, int select)
    {
        tokens.Accept("AS");
        var alias = TableScanner.IsAtAlias(tokens) ? tokens.NextText : null;
        while (!(tokens.Depth == depth && tokens.Accept("GROUP BY")))
        {
            // A join or a filter needs the window before the rows are grouped.
            if (HasEnded(tokens, depth, s_afterSelect) || IsAtColumn(tokens) || WindowTable.IsFunction(tokens.Peek())) return [];
            tokens.Skip();
        }

        var edits = new List<Edit>();
        for (var comma = tokens.Offset; !HasEnded(tokens, depth, s_afterGroups); comma = tokens.NextOffset, tokens.Accept(","))
        {
            var start = tokens.NextOffset;
            if (alias is not null && SqlNames.Same(tokens.NextText, alias) && tokens.Peek(1) == ".")
                tokens.MoveTo(start + alias.Length + 1);
            var isWindow = IsAtColumn(tokens);
            if (tokens.At(",")) return [];
            var item = tokens.Until("an expression", [",", .. s_afterGroups]);
            if (isWindow && s_columns.Contains(item.Text.Trim('"').ToUpperInvariant()))
                edits.Add(edits.Count == 0 ? new Edit(start, tokens.Offset, table.GroupItem(alias)) : new Edit(comma, tokens.Offset, ""));
        }

        return edits.Count == 0 || alias is null ? edits : [.. edits, .. Unqualify(tokens, depth, select, alias)];
    }

    // The columns of a window in GROUP BY belong to no table.
    private static IEnumerable<Edit> Unqualify(SqlTokens tokens, int depth, int select, string alias)
    {
        for (tokens.MoveTo(select); !HasEnded(tokens, depth, s_afterSelect);)
        {
            var (start, isAlias) = (tokens.NextOffset, SqlNames.Same(tokens.NextText, alias));
            tokens.Skip();
            if (isAlias && tokens.Accept(".") && IsAtColumn(tokens)) yield return new Edit(start, tokens.Offset, "");
        }
    }

    private static bool IsAtColumn(SqlTokens tokens) => s_columns.Contains(tokens.NextText.Trim('"').ToUpperInvariant());

    private static bool HasEnded(SqlTokens tokens, int depth, string[] keywords) =>
        tokens.Depth < depth || (tokens.Depth == depth && keywords.Contains(tokens.Peek()));

    // An edit within another is left out.
    private static string Apply(string sql, List<Edit> edits)
    {
        var (text, done) = (new StringBuilder(), 0);
        foreach (var (start, end, replacement) in edits.OrderBy(edit => edit.Start).ThenByDescending(edit => edit.End))
        {
            if (start < done) continue;
            text.Append(sql, done, start - done).Append(replacement).Append('\n', sql.AsSpan(start..end).Count('\n'));
            done = end;
        }

        return text.Append(sql, done, sql.Length - done).ToString();
    }

    private sealed record Edit(int Start, int End, string Text);
}
