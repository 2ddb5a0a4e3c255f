using System.Text.Json.Serialization;

namespace Pipeline.Sql;

/// <summary>Makes an INSERT a <c>COPY INTO t FROM 'lake:inbox'</c>, which reads only the files that are new to the table.</summary>
/// <param name="Source">A folder, a glob or a file behind a connection.</param>
/// <param name="OnChange">What happens to a file that has changed since it was loaded.</param>
internal sealed record LoadClause(string Source, ChangedFiles OnChange)
{
    public const string Keywords = "COPY INTO";

    /// <summary>Whether the table gains the columns that only files have: Databricks' <c>mergeSchema</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MergesSchema { get; init; }

    /// <summary>Whether a bad file is left for a later run, and the others are loaded: Snowflake's <c>SKIP_FILE</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SkipsBadFiles { get; init; }

    /// <summary>Parses what follows <see cref="Keywords"/>.</summary>
    public static InsertStatement ParseStatement(SqlTokens tokens)
    {
        var target = tokens.TableName();
        var start = tokens.NextOffset;
        tokens.Expect("FROM");
        var load = new LoadClause(tokens.Name("a folder behind a connection, such as 'lake:inbox'"), ChangedFiles.Fail);
        while (load.WithNextOption(tokens) is { } next) load = next;
        return new InsertStatement(target, new SqlFragment($"FROM {SqlText.Name(load.Source)}", start), Columns: null, ByName: true)
        {
            Load = load,
            Timing = new TimingParser(tokens).Clauses(),
        };
    }

    /// <summary>The statement, for a table whose name is SQL.</summary>
    public string ToSql(string table) => $"{Keywords} {table} FROM {SqlText.Literal(Source)}"
        + (OnChange == ChangedFiles.Fail ? "" : $" ON CHANGE {OnChange.ToString().ToUpperInvariant()}")
        + (SkipsBadFiles ? " ON_ERROR = SKIP_FILE" : "")
        + (MergesSchema ? " COPY_OPTIONS ('mergeSchema' = 'true')" : "");

    // Null if no option follows.
    private LoadClause? WithNextOption(SqlTokens tokens)
    {
        if (tokens.Accept("ON CHANGE")) return this with { OnChange = ParseOnChange(tokens) };
        if (tokens.Accept("ON_ERROR")) return this with { SkipsBadFiles = ParseSwitch(tokens, "SKIP_FILE", "ABORT_STATEMENT") };
        if (!tokens.Accept("COPY_OPTIONS")) return null;
        tokens.Expect("(");
        if (!AcceptWord(tokens, "MERGESCHEMA")) throw tokens.Unexpected("'mergeSchema', the only copy option");
        var merges = ParseSwitch(tokens, "TRUE", "FALSE");
        tokens.Expect(")");
        return this with { MergesSchema = merges };
    }

    private static bool ParseSwitch(SqlTokens tokens, string on, string off)
    {
        tokens.Expect("=");
        var isOn = AcceptWord(tokens, on);
        return isOn || AcceptWord(tokens, off) ? isOn : throw tokens.Unexpected($"{on} or {off}");
    }

    private static bool AcceptWord(SqlTokens tokens, string word) => tokens.Accept(word) || tokens.Accept($"'{word}'");

    private static ChangedFiles ParseOnChange(SqlTokens tokens)
    {
        if (tokens.Accept("FAIL")) return ChangedFiles.Fail;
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
