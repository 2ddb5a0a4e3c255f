using Pipeline.Sql;

namespace Pipeline.Embedded.Cli.Prompting;

/// <summary>Finds the statements in SQL that is still being read. Each ends with a semicolon token.</summary>
internal static class SqlStatements
{
    /// <summary>Takes the statements that are complete.</summary>
    /// <param name="sql">The SQL.</param>
    /// <param name="rest">What follows the last semicolon.</param>
    public static IReadOnlyList<string> Take(string sql, out string rest)
    {
        var statements = new List<string>();
        var start = 0;
        foreach (var semicolon in SqlTokens.Scan(sql).Where(token => sql[token.Start] == ';'))
        {
            var statement = sql[start..semicolon.Start];
            if (!IsEmpty(statement)) statements.Add(statement.Trim());
            start = semicolon.End;
        }

        rest = sql[start..];
        return statements;
    }

    /// <summary>Whether there is nothing but space and closed comments. An open one would swallow a token on the next line.</summary>
    public static bool IsEmpty(string sql) => SqlTokens.Scan($"{sql}\n;").FirstOrDefault().Start == sql.Length + 1;

    /// <summary>Where the string or quoted name begins that is still open at the end; -1 for none.</summary>
    public static int OpenQuote(string sql)
    {
        // Only an open token takes in a further space.
        var last = SqlTokens.Scan($"{sql} ").LastOrDefault();
        return last.End > sql.Length && sql[last.Start] != '$' ? sql.IndexOfAny(['\'', '"'], last.Start) : -1;
    }
}
