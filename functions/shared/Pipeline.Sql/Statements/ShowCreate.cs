namespace Pipeline.Sql;

/// <summary><c>SHOW CREATE TABLE</c> or <c>VIEW</c>: a query whose one row has a definition.</summary>
/// <param name="Table">The table or view.</param>
internal sealed record ShowCreate(string Table) : SqlStatement
{
    /// <summary>The one column of its result.</summary>
    public const string Column = "create_statement";

    /// <summary>The statement; null if the SQL is something else.</summary>
    /// <exception cref="SqlException">It is not a valid one.</exception>
    public static ShowCreate? Parse(SqlTokens tokens)
    {
        if (!tokens.Accept("SHOW CREATE")) return null;
        if (!Array.Exists(["VIEW", "MATERIALIZED VIEW", "SOURCE", "SINK"], tokens.Accept)) tokens.Expect("TABLE");
        var show = new ShowCreate(tokens.TableName());
        return tokens.AtEnd ? show : throw tokens.Unexpected("the end of the statement");
    }
}
