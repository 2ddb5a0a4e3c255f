namespace Pipeline.Sql;

/// <summary>Makes an INSERT a <c>COPY INTO t FROM 'lake:inbox'</c>, which reads only the files that are new to the table.</summary>
/// <param name="Source">A folder, a glob or a file behind a connection.</param>
/// <param name="OnChange">What happens to a file that has changed since it was loaded.</param>
internal sealed record LoadClause(string Source, ChangedFiles OnChange)
{
    public const string Keywords = "COPY INTO";

    /// <summary>Parses what follows <see cref="Keywords"/>.</summary>
    public static InsertStatement ParseStatement(SqlTokens tokens)
    {
        var target = tokens.TableName();
        var start = tokens.NextOffset;
        tokens.Expect("FROM");
        var load = new LoadClause(tokens.Name("a folder behind a connection, such as 'lake:inbox'"), ParseOnChange(tokens));
        return new InsertStatement(target, new SqlFragment($"FROM {SqlText.Name(load.Source)}", start), Columns: null, ByName: true)
        {
            Load = load,
            Timing = new TimingParser(tokens).Clauses(),
        };
    }

    /// <summary>The statement, for a table whose name is SQL.</summary>
    public string ToSql(string table) => $"{Keywords} {table} FROM {SqlText.Literal(Source)}"
        + (OnChange == ChangedFiles.Fail ? "" : $" ON CHANGE {OnChange.ToString().ToUpperInvariant()}");

    private static ChangedFiles ParseOnChange(SqlTokens tokens)
    {
        if (!tokens.Accept("ON CHANGE") || tokens.Accept("FAIL")) return ChangedFiles.Fail;
        if (tokens.Accept("SKIP")) return ChangedFiles.Skip;
        return tokens.Accept("APPEND") ? ChangedFiles.Append : throw tokens.Unexpected("FAIL, SKIP or APPEND");
    }
}

/// <summary>The choices of ON CHANGE. Schedules store these numbers.</summary>
internal enum ChangedFiles
{
    Fail = 0,
    Skip = 1,
    Append = 2,
}
