using System.Text;

namespace Pipeline.Sql;

/// <summary>Replaces the keyword DEFAULT in the rows of an INSERT by the defaults of their columns.</summary>
internal static class DefaultValues
{
    public const string Keyword = "DEFAULT";

    /// <summary>The statement without the keyword.</summary>
    /// <param name="insert">The statement.</param>
    /// <param name="target">Its table.</param>
    /// <param name="defaultOf">Gives the SQL for one use of the keyword.</param>
    /// <exception cref="SqlException">It names a column that the target lacks.</exception>
    public static InsertStatement Fill(InsertStatement insert, StatementTarget target, Func<ColumnSchema, string> defaultOf)
    {
        // DEFAULT VALUES lists no column.
        if (insert.Columns is []) insert = insert with { Columns = [target.Schema.Columns[0].Name] };
        var sql = insert.Query.Text;
        if (insert.ByName || !sql.Contains(Keyword, StringComparison.OrdinalIgnoreCase)) return insert;
        var tokens = new SqlTokens(sql);
        if (!tokens.Accept("VALUES")) return insert;
        var columns = insert.Columns?.Select(target.Column).ToList() ?? target.Schema.Columns;
        var filled = new StringBuilder();
        var copied = 0;
        for (var cell = 0; !tokens.AtEnd; tokens.Skip())
        {
            if (tokens.Depth == 0) cell = 0;
            if (tokens.Depth != 1) continue;
            if (tokens.Peek() == ",") cell++;
            if (tokens.Peek() != Keyword || tokens.Peek(-1) is not ("(" or ",") || tokens.Peek(1) is not ("," or ")")) continue;
            var value = cell < columns.Count ? defaultOf(columns[cell]) : "NULL";
            filled.Append(sql, copied, tokens.NextOffset - copied).Append(value);
            copied = tokens.NextOffset + Keyword.Length;
            if (filled.Length > 2 * SqlParser.MaxBytes)
                throw new SqlException(SqlErrorKind.TooLarge, "The rows are too long with their defaults. Leave those columns out.");
        }

        return insert with { Query = insert.Query with { Text = filled.Append(sql, copied, sql.Length - copied).ToString() } };
    }
}
