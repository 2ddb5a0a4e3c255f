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

    /// <summary>
    /// The SAVEPOINT, LOCK or the like that it stands for, in which case its text is a query without rows; otherwise null.
    /// </summary>
    public string? Control { get; init; }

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

    /// <summary>The statements, without those that set the search path, or only begin or end a transaction.</summary>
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
                if (TrySetSearchPath(part.Text, ref searchPath)) continue;
                var statement = new ScriptStatement(part.Text, line, searchPath);
                if (!TryAddControl(statement, statements, ref begun)) Add(statement, statements);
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
        var script = new StringBuilder(TransactionStatement.Parse(block[0].Control ?? "") is TransactionStatement.Begin ? "" : "BEGIN;");
        var line = 1;
        foreach (var statement in block)
        {
            var path = statement.SearchPath is { } schemas ? SqlText.Literal(string.Join(',', schemas)) : "DEFAULT";
            script.Append("SET search_path = ").Append(path).Append(';');
            var text = statement.Control ?? statement.Text;
            script.Append('\n', Math.Max(0, statement.Line - line)).Append(text).Append(';');
            line = statement.Line + text.AsSpan().Count('\n');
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

    // Several changes of columns in one ALTER are a transaction, unless they turn out to be part of another.
    private static void Add(ScriptStatement next, List<ScriptStatement> statements)
    {
        SqlNesting.EnsureStack();
        try
        {
            StatementParser.Parse(next.Text);
            statements.Add(next);
        }
        catch (SqlException) when (AlterActions.Split(next.Text) is { Count: > 1 } actions)
        {
            var block = new ScriptBlock(statements.Count + 1, Commits: true);
            foreach (var action in actions) Add(next with { Text = action, Block = block }, statements);
        }
    }

    // The open transaction starts with the statement at an index.
    private static bool TryAddControl(ScriptStatement next, List<ScriptStatement> statements, ref int? begun)
    {
        if (TransactionStatement.Parse(next.Text) is not { } control) return false;
        var tokens = new SqlTokens(next.Text);
        var begins = control is TransactionStatement.Begin;
        if (begins && begun is not null) throw tokens.Error("A transaction is open already. End it with COMMIT first.");
        if (!begins && begun is null) throw tokens.Error($"{tokens.Peek()} needs an earlier BEGIN.");
        begun ??= statements.Count;
        if (control is TransactionStatement.Commit or TransactionStatement.Rollback)
        {
            var block = new ScriptBlock(begun.Value + 1, Commits: control is TransactionStatement.Commit);
            for (var i = begun.Value; i < statements.Count; i++) statements[i] = statements[i] with { Block = block };
            begun = null;
        }
        else if (control is not TransactionStatement.Begin { Modes: { Isolation: null, IsReadOnly: null } })
        {
            var query = (control as TransactionStatement.LockTables)?.Query ?? "SELECT 1 LIMIT 0";
            statements.Add(next with { Text = query, Control = next.Text });
        }

        return true;
    }
}
