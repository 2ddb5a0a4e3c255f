using System.Text;

namespace Pipeline.Sql;

/// <summary>One statement of a script.</summary>
/// <param name="Text">The statement, without its semicolon.</param>
/// <param name="Line">The line of the script that it starts on.</param>
/// <param name="SearchPath">What an earlier SET search_path has set; null for the default.</param>
internal sealed record ScriptStatement(string Text, int Line, IReadOnlyList<string>? SearchPath)
{
    /// <summary>The transaction that it is part of; null for none.</summary>
    public ScriptBlock? Block { get; init; }

    /// <summary>The statement after blank lines, so that its errors have the line numbers of the script.</summary>
    public string InPlace => new string('\n', Line - 1) + Text;
}

/// <summary>The statements between a BEGIN and its end.</summary>
/// <param name="Number">Identifies it in its script.</param>
/// <param name="Commits">Whether it ends with COMMIT, and not with ROLLBACK.</param>
internal sealed record ScriptBlock(int Number, bool Commits);

/// <summary>Splits the text of a <c>.sql</c> file into its statements.</summary>
internal static class SqlScript
{
    /// <summary>Whether SQL has several statements.</summary>
    public static bool Is(string sql) => sql.AsSpan().TrimEnd().TrimEnd(';').Contains(';') && Split(sql).Skip(1).Any();

    /// <summary>The statements, without those that set the search path, or begin or end a transaction.</summary>
    /// <exception cref="SqlException">One of them is invalid or not supported, so none should run.</exception>
    public static List<ScriptStatement> Parse(string sql)
    {
        var statements = new List<ScriptStatement>();
        IReadOnlyList<string>? searchPath = null;
        var line = 1;
        var counted = 0;
        int? begun = null;
        foreach (var part in Split(sql))
        {
            line += sql.AsSpan(counted..part.Start).Count('\n');
            counted = part.Start;
            try
            {
                if (TrySetSearchPath(part.Text, ref searchPath) || TryBeginOrEnd(part.Text, statements, ref begun)) continue;
                StatementParser.Parse(part.Text);
                statements.Add(new ScriptStatement(part.Text, line, searchPath));
            }
            catch (SqlException e) when (e.Position is { } position)
            {
                throw new SqlException(e.Kind, e.Reason, part.LocateIn(sql, position), e);
            }
        }

        if (begun is not null) throw new SqlException(SqlErrorKind.Syntax, "The script ends within a transaction. Add COMMIT.");
        return statements.Count > 0 ? statements : throw new SqlException(SqlErrorKind.Syntax, "The script has no statement to run.");
    }

    /// <summary>The statements of one <see cref="ScriptBlock"/> as a script, in which each keeps its line.</summary>
    public static string Print(IReadOnlyList<ScriptStatement> block)
    {
        var script = new StringBuilder("BEGIN;");
        var line = 1;
        foreach (var statement in block)
        {
            var path = statement.SearchPath is { } schemas ? SqlText.Literal(string.Join(',', schemas)) : "DEFAULT";
            script.Append("SET search_path = ").Append(path).Append(';');
            script.Append('\n', statement.Line - line).Append(statement.Text).Append(';');
            line = statement.Line + statement.Text.AsSpan().Count('\n');
        }

        return script.Append(block[0].Block!.Commits ? "COMMIT" : "ROLLBACK").ToString();
    }

    /// <summary>Applies a statement if it is SET or RESET search_path.</summary>
    /// <exception cref="SqlException">It is, but not a valid one.</exception>
    public static bool TrySetSearchPath(string sql, ref IReadOnlyList<string>? searchPath)
    {
        if (!sql.Contains("search_path", StringComparison.OrdinalIgnoreCase)) return false;
        var tokens = new SqlTokens(sql);
        List<string>? schemas = null;
        if (tokens.Accept("SET SEARCH_PATH") || tokens.Accept("SET SESSION SEARCH_PATH"))
        {
            if (!tokens.Accept("=")) tokens.Expect("TO");
            if (!tokens.Accept("DEFAULT")) schemas = tokens.Items(() => tokens.Name("a schema"));
        }
        else if (!tokens.Accept("RESET SEARCH_PATH"))
        {
            return false;
        }

        if (!tokens.AtEnd) throw tokens.Unexpected("the end of the statement");
        // DuckDB's users write them all in one string.
        searchPath = schemas?.SelectMany(names => names.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
            .ToList();
        return true;
    }

    /// <summary>The parts between semicolons that have more than comments.</summary>
    public static IEnumerable<SqlFragment> Split(string sql)
    {
        for (var tokens = new SqlTokens(sql); !tokens.AtEnd;)
        {
            if (tokens.Accept(";")) continue;
            var start = tokens.NextOffset;
            while (!tokens.AtEnd && tokens.Peek() != ";") tokens.Skip();
            yield return new SqlFragment(sql[start..tokens.Offset], start);
        }
    }

    // The open transaction starts with the statement at an index.
    private static bool TryBeginOrEnd(string sql, List<ScriptStatement> statements, ref int? begun)
    {
        if (TransactionStatement.Parse(sql) is not { } statement) return false;
        var tokens = new SqlTokens(sql);
        var begins = statement is TransactionStatement.Begin { Modes: var modes }
            && modes is { Isolation: null or TransactionModes.ReadCommitted, IsReadOnly: not true };
        if (!begins && statement is not (TransactionStatement.Commit or TransactionStatement.Rollback))
            throw tokens.Unsupported("A savepoint or a transaction's mode in a script", "Remove it, or use --postgres-port.");
        if (begins && begun is not null) throw tokens.Error("A transaction is open already. End it with COMMIT first.");
        if (!begins && begun is null) throw tokens.Error($"{tokens.Peek()} needs an earlier BEGIN.");
        var commits = statement is TransactionStatement.Commit;
        for (var i = begun ?? statements.Count; i < statements.Count; i++)
            statements[i] = statements[i] with { Block = new ScriptBlock(begun!.Value + 1, commits) };
        begun = begins ? statements.Count : null;
        return true;
    }
}
