using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary><c>COPY … TO STDOUT</c>.</summary>
internal sealed record CopyToClient(SqlTokenList Query, CopyOptions Options) : CopyCommand;

/// <summary><c>COPY … FROM STDIN</c>.</summary>
/// <param name="Table">The table, as SQL.</param>
/// <param name="Query">A query with the columns that are copied.</param>
/// <param name="Options">The format.</param>
internal sealed record CopyFromClient(string Table, string Query, CopyOptions Options) : CopyCommand;

/// <summary>A COPY between the endpoint and its client.</summary>
internal abstract record CopyCommand
{
    /// <summary>The command; null for any other statement, such as a COPY to a connection's file.</summary>
    public static CopyCommand? Parse(SqlTokenList sql, SessionSettings settings)
    {
        if (sql.Word(0) != "COPY") return null;
        var tableEnd = sql[1] == "(" ? 1 : 2;
        while (sql[tableEnd] == ".") tableEnd += 2;
        var direction = sql[tableEnd] == "(" ? sql.Closing(tableEnd) + 1 : tableEnd;
        if (sql.Word(direction) is not ("TO" or "FROM") || sql.Word(direction + 1) is not ("STDIN" or "STDOUT")) return null;
        var isToClient = sql.Word(direction) == "TO";
        var options = CopyOptions.Parse(sql.Slice(direction + 2, sql.Count), settings.Style.Encoding);
        if (tableEnd == 1)
        {
            var inner = sql.Slice(2, direction - 1);
            return isToClient && StatementKinds.IsQuery(inner) ? new CopyToClient(inner, options)
                : throw new PgException(SqlState.Syntax, "Write COPY (SELECT …) TO STDOUT, or COPY table FROM STDIN.");
        }

        var table = Names(1, tableEnd, ".");
        var query = $"SELECT {(direction == tableEnd ? "*" : Names(tableEnd + 1, direction - 1, ","))} FROM {table}";
        return isToClient ? new CopyToClient(SqlTokenList.Split(query)[0], options) : new CopyFromClient(table, query, options);

        string Names(int start, int end, string separator)
        {
            var names = new List<string>();
            for (var i = start; i <= end; i += 2)
            {
                if (i == end || (i + 1 < end && sql[i + 1] != separator))
                    throw new PgException(SqlState.Syntax, "Write COPY table (column, …).");
                names.Add(SqlText.Name(settings.IsPostgres || sql[i][0] == '"' ? sql.Name(i) : sql[i]));
            }

            return string.Join(separator, names);
        }
    }
}
