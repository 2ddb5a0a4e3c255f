using System.Text;

namespace Pipeline.Sql;

/// <summary>
/// Classifies every statement. It parses MERGE, UPDATE, DELETE and INSERT itself, and leaves the other kinds to their parsers. DuckDB
/// parses queries.
/// </summary>
internal sealed class StatementParser(SqlTokens tokens)
{
    private const string Returning = "RETURNING";

    private static readonly string[] s_verbs = ["MERGE INTO", "MERGE WITH", "UPDATE", "DELETE FROM", "INSERT"];

    /// <summary>What SQL is. Most queries are known by their first token, so their length costs nothing here.</summary>
    /// <exception cref="SqlException">It is a statement of ours, but not a valid one.</exception>
    public static SqlStatement Classify(string sql, int maxBytes = SqlParser.MaxBytes)
    {
        var (start, end) = SqlTokens.Scan(sql).FirstOrDefault();
        var first = sql[start..end].ToUpperInvariant();
        if (first is "SELECT" or "FROM") return new SelectStatement();
        if (first == "EXPLAIN" && sql[end..].TrimStart() is { Length: > 0 } explained) return new ExplainStatement(explained);
        if (Encoding.UTF8.GetByteCount(sql) > maxBytes) return new SelectStatement();
        var tokens = new SqlTokens(sql);
        return CopyStatement.Parse(sql, tokens) ?? Classify(tokens);
    }

    /// <summary>Classifies tokens, which then have their <see cref="SqlTokens.Tables"/>. COPY TO and EXPLAIN count as queries.</summary>
    /// <inheritdoc cref="Classify(string, int)" path="/exception"/>
    public static SqlStatement Classify(SqlTokens tokens) =>
        ShowTables.Parse(tokens) ?? ShowCreate.Parse(tokens) ?? new AccessParser(tokens).Show() ?? Write(tokens)
        ?? (SqlStatement)new SelectStatement();

    /// <summary>The statement if it changes the app; otherwise null.</summary>
    /// <inheritdoc cref="Classify(string, int)" path="/exception"/>
    public static WriteStatement? Parse(string sql, int maxBytes = SqlParser.MaxBytes) => Classify(sql, maxBytes) as WriteStatement;

    private static WriteStatement? Write(SqlTokens tokens)
    {
        var hasCtes = tokens.At("WITH") && tokens.FirstOf("SELECT", "FROM", "INTO", "SET", "DELETE") is "INTO" or "SET" or "DELETE";
        var with = hasCtes ? tokens.Until("WITH", s_verbs) : null;
        if (new StatementParser(tokens).Statement() is not { } statement)
        {
            UnsupportedStatements.Check(tokens);
            return null;
        }

        if (statement is InsertStatement { Load: null } or MergeStatement { Source: null } && tokens.Accept(Returning))
            statement = statement with { Returning = tokens.Until("the values to return", "FROM") };
        if (tokens.AtEnd) return statement with { With = with };
        throw tokens.Peek() switch
        {
            ";" => tokens.Error("Write one statement. To run several in order, put them into a .sql file or a job."),
            Returning => tokens.Unsupported(Returning, "Only INSERT, UPDATE and DELETE return rows."),
            _ => tokens.Unexpected("the end of the statement"),
        };
    }

    private WriteStatement? Statement()
    {
        if (tokens.Accept("MERGE")) return Merge();
        if (tokens.Accept("UPDATE")) return Update();
        if (tokens.Accept("DELETE")) return Delete();
        if (tokens.Accept("INSERT")) return Insert();
        if (tokens.Accept(LoadClause.Keywords)) return LoadClause.ParseStatement(tokens);
        return new AccessParser(tokens).Statement() ?? new DefinitionParser(tokens).Statement();
    }

    private InsertStatement Insert()
    {
        if (tokens.At("OR")) throw tokens.Unsupported($"INSERT OR {tokens.Peek(1)}", "Use MERGE INTO or ON CONFLICT.");
        if (tokens.At("OVERWRITE"))
            throw tokens.Error("Use CREATE OR REPLACE TABLE … AS, or a job whose output.mode is 'replace-partitions'.");
        tokens.Expect("INTO");
        tokens.Accept("TABLE");
        var target = tokens.TableName();
        var alias = tokens.Accept("AS") ? tokens.Name("an alias") : SchemaNames.WithoutPrefix(target);
        return InsertedRows(target) with { Alias = alias, Conflict = tokens.Accept("ON CONFLICT") ? Conflict(alias) : null };
    }

    private ConflictClause Conflict(string alias)
    {
        var columns = tokens.At("(") ? tokens.List(tokens.ColumnName) : [];
        var constraint = columns.Count == 0 && tokens.Accept("ON CONSTRAINT") ? tokens.Name("the constraint's name") : null;
        if (tokens.At("WHERE")) throw tokens.Unsupported("ON CONFLICT with the condition of an index", "A key covers all rows. Remove it.");
        if (tokens.Accept("DO NOTHING")) return new ConflictClause(columns, constraint, null);
        tokens.Expect("DO UPDATE SET");
        if (columns.Count == 0 && constraint is null) throw tokens.Error("DO UPDATE needs a key. Write ON CONFLICT (columns).");
        var values = Assignments(alias, "WHERE");
        return new ConflictClause(columns, constraint, new MergeClause(MergeMatch.Both, Where(), RowAction.Update, values));
    }

    private InsertStatement InsertedRows(string target)
    {
        if (tokens.Accept("DEFAULT VALUES")) return new InsertStatement(target, new("VALUES (DEFAULT)", tokens.Offset), [], ByName: false);
        var byName = tokens.Accept("BY NAME");
        tokens.Accept("BY POSITION");
        var hasColumns = !byName && tokens.At("(") && tokens.Peek(2) is "," or ")";
        var columns = hasColumns ? tokens.List(tokens.ColumnName) : null;
        tokens.Accept("OVERRIDING SYSTEM VALUE");
        return new InsertStatement(target, tokens.Until("a query or VALUES", Returning, "ON CONFLICT"), columns, byName);
    }

    private MergeStatement Update()
    {
        var target = tokens.TableName(takesAlias: true);
        var alias = Alias("SET") ?? target;
        tokens.Expect("SET");
        var values = Assignments(alias, "FROM", "WHERE");
        var joined = tokens.Accept("FROM") ? tokens.Until("a table", "WHERE", Returning) : null;
        return new MergeStatement("UPDATE", target, alias, [new(MergeMatch.Both, Where(), RowAction.Update, values)]) { Joined = joined };
    }

    private MergeStatement Delete()
    {
        tokens.Expect("FROM");
        var target = tokens.TableName(takesAlias: true);
        var alias = Alias("USING", "WHERE", Returning) ?? target;
        var joined = tokens.Accept("USING") ? tokens.Until("a table", "WHERE", Returning) : null;
        return new MergeStatement("DELETE", target, alias, [new(MergeMatch.Both, Where(), RowAction.Delete, [])]) { Joined = joined };
    }

    private MergeStatement Merge()
    {
        var evolves = tokens.Accept("WITH SCHEMA EVOLUTION");
        tokens.Expect("INTO");
        var target = tokens.TableName(takesAlias: true);
        var alias = Alias("USING") ?? target;
        tokens.Expect("USING");
        var source = Source(alias);
        var clauses = new List<MergeClause>();
        do clauses.Add(Clause(alias, clauses));
        while (tokens.At("WHEN"));
        return new MergeStatement("MERGE", target, alias, clauses) { Source = source, EvolvesSchema = evolves };
    }

    private MergeSource Source(string target)
    {
        var table = tokens.At("(") ? null : tokens.QualifiedName().Dataset;
        var relation = table is null ? Parenthesized() : SqlText.Name(table);
        if (table is not null && tokens.At("(")) relation += Parenthesized();
        var alias = Alias("ON", "USING", "AT", "WHEN", "JOIN") ?? table ?? "source";
        relation += $" AS {SqlText.Name(alias)}{(tokens.At("(") ? Parenthesized() : "")}";
        if (tokens.Accept("AT")) relation += $" AT {Parenthesized()}";
        if (tokens.Accept("USING"))
        {
            var keys = tokens.List(tokens.ColumnName).Select(SqlText.Name)
                .Select(k => $"{SqlText.Name(target)}.{k} = {SqlText.Name(alias)}.{k}");
            return new MergeSource(relation, alias, string.Join(" AND ", keys));
        }

        tokens.Expect("ON");
        return new MergeSource(relation, alias, $"{tokens.Until("a condition", "WHEN")}");
    }

    private MergeClause Clause(string alias, List<MergeClause> earlier)
    {
        tokens.Expect("WHEN");
        var match = tokens.Accept("MATCHED") ? MergeMatch.Both
            : tokens.Accept("NOT MATCHED BY SOURCE") ? MergeMatch.TargetOnly
            : tokens.Accept("NOT MATCHED BY TARGET") || tokens.Accept("NOT MATCHED") ? MergeMatch.SourceOnly
            : throw tokens.Unexpected("MATCHED or NOT MATCHED");
        if (earlier.Exists(clause => clause.Match == match && clause.Condition is null))
            throw tokens.Error("This WHEN clause never applies: an earlier one for the same rows has no condition. Put that one last.");
        var condition = tokens.Accept("AND") ? tokens.Until("a condition", "THEN") : null;
        tokens.Expect("THEN");
        if (tokens.Accept("DO NOTHING")) return new MergeClause(match, condition, RowAction.None, []);
        if (match == MergeMatch.SourceOnly) return new MergeClause(match, condition, RowAction.Insert, InsertedValues());
        if (tokens.Accept("DELETE")) return new MergeClause(match, condition, RowAction.Delete, []);
        if (!tokens.Accept("UPDATE")) throw tokens.Unexpected("UPDATE, DELETE or DO NOTHING");
        if (match == MergeMatch.Both && (tokens.Accept("SET *") || AcceptAllColumns()))
            return new MergeClause(match, condition, RowAction.Update, null);
        tokens.Expect("SET");
        return new MergeClause(match, condition, RowAction.Update, Assignments(alias, "WHEN"));
    }

    private List<(string?, SqlFragment)>? InsertedValues()
    {
        if (!tokens.Accept("INSERT")) throw tokens.Unexpected("INSERT or DO NOTHING");
        if (tokens.Accept("*") || AcceptAllColumns()) return null;
        var columns = tokens.At("(") ? tokens.List(tokens.ColumnName) : null;
        tokens.Expect("VALUES");
        var values = tokens.List(() => tokens.Until("a value", ","));
        return columns is null || columns.Count == values.Count ? [.. values.Select((value, i) => (columns?[i], value))]
            : throw tokens.Error($"INSERT names {columns.Count} columns, but has {values.Count} values.");
    }

    private bool AcceptAllColumns() => tokens.Accept("BY NAME") || tokens.AtEnd || tokens.At("WHEN");

    private List<(string?, SqlFragment)> Assignments(string alias, params string[] ends)
    {
        var values = new List<(string?, SqlFragment)>();
        do
        {
            var column = tokens.ColumnName();
            if (tokens.At(".") && !SqlNames.Same(column, alias))
                throw tokens.Error(
                    $"SET assigns whole columns of {alias}. To change a field, write {column} = struct_update({column}, …).");
            if (tokens.Accept(".")) column = tokens.ColumnName();
            tokens.Expect("=");
            values.Add((column, tokens.Until("a value", [",", Returning, .. ends])));
        }
        while (tokens.Accept(","));
        return values;
    }

    private SqlFragment? Where() => tokens.Accept("WHERE") ? tokens.Until("a condition", Returning) : null;

    private string Parenthesized()
    {
        tokens.Expect("(");
        var inner = tokens.Until("a query or a list");
        tokens.Expect(")");
        return $"({inner})";
    }

    private string? Alias(params string[] clauses) =>
        tokens.Accept("AS") || (tokens.AtName && !clauses.Any(tokens.At)) ? tokens.Name("an alias") : null;
}
