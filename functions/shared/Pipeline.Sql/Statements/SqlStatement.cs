namespace Pipeline.Sql;

/// <summary>One statement, as the <see cref="StatementParser"/> has classified it.</summary>
internal abstract record SqlStatement;

/// <summary>A query, or something else for DuckDB's parser to reject.</summary>
internal sealed record SelectStatement : SqlStatement;

/// <summary><c>EXPLAIN</c>.</summary>
/// <param name="Sql">The statement whose plan is asked for.</param>
internal sealed record ExplainStatement(string Sql) : SqlStatement;

/// <summary><c>SHOW TABLES</c>.</summary>
internal sealed record ShowTables : SqlStatement
{
    /// <summary>The statement that comes next; null if it is another.</summary>
    public static ShowTables? Parse(SqlTokens tokens)
    {
        var isAt = Array.Exists(["SHOW TABLES", "SHOW ALL TABLES", "SHOW DATASETS", "SHOW ALL DATASETS"],
            words => tokens.At(words) && tokens.Peek(words.Split(' ').Length) == "");
        return isAt ? new ShowTables() : null;
    }
}
