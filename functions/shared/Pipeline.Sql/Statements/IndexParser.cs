namespace Pipeline.Sql;

/// <summary>Parses CREATE INDEX, DROP INDEX and ANALYZE. A unique index is a constraint, and the others do nothing.</summary>
internal sealed class IndexParser(SqlTokens tokens)
{
    /// <summary>The statement that comes next; null if it is none of them.</summary>
    public WriteStatement? Statement()
    {
        if (tokens.Accept("CREATE INDEX")) return Create(isUnique: false);
        if (tokens.Accept("CREATE UNIQUE INDEX")) return Create(isUnique: true);
        if (tokens.Accept("DROP INDEX")) return Drop();
        return tokens.Accept("ANALYZE") || tokens.Accept("ANALYSE") ? Analyze() : null;
    }

    private WriteStatement Create(bool isUnique)
    {
        tokens.Accept("CONCURRENTLY");
        var ifNotExists = tokens.Accept("IF NOT EXISTS");
        var name = tokens.At("ON") ? null : tokens.Name("the index's name");
        tokens.Expect("ON");
        tokens.Accept("ONLY");
        var table = tokens.TableName();
        if (tokens.Accept("USING")) tokens.Name("an index method");
        var elements = tokens.List(Element);
        var columns = elements.OfType<string>().ToList();
        var hasOptions = !tokens.AtEnd && !tokens.At(";");
        if (isUnique && (hasOptions || columns.Count < elements.Count))
            throw tokens.Unsupported("A unique index with expressions, WHERE or options", "List only columns.");
        if (isUnique)
            return new CatalogStatement(table, CatalogAction.Redefine) { Edits = [new AddKey(name, columns, false, ifNotExists)] };
        if (hasOptions) tokens.Until("the index's options");
        const string Reason = "tables have no indexes. To speed up lookups, write ALTER TABLE … CLUSTER BY (columns)";
        return new NoticeStatement("CREATE INDEX", Reason, Select(table, columns));
    }

    // Null for an expression.
    private string? Element()
    {
        var isColumn = tokens.AtName && tokens.Peek(1) is "," or ")" or "ASC" or "DESC" or "NULLS";
        var column = isColumn ? tokens.ColumnName() : null;
        if (!isColumn || tokens.Peek() is not ("," or ")")) tokens.Until("a column", ",");
        return column;
    }

    private NoticeStatement Drop()
    {
        tokens.Accept("CONCURRENTLY");
        tokens.Accept("IF EXISTS");
        var indexes = tokens.Items(tokens.QualifiedName);
        DefinitionParser.Behavior(tokens);
        return new NoticeStatement("DROP INDEX", "tables have no indexes") { Indexes = indexes };
    }

    private NoticeStatement Analyze()
    {
        if (tokens.At("(")) tokens.List(() => tokens.Until("an option", ","));
        tokens.Accept("VERBOSE");
        // EXPLAIN has been taken off.
        if (tokens.Peek() is "SELECT" or "FROM" or "WITH" or "INSERT" or "UPDATE" or "DELETE" or "MERGE")
            throw tokens.Unsupported("EXPLAIN ANALYZE", "EXPLAIN shows the plan, and a job shows the times of its tasks.");
        var statement = new NoticeStatement("ANALYZE", "statistics are written with every file");
        if (tokens.AtEnd) return statement;
        var tables = tokens.Items(() => Select(tokens.TableName(), tokens.At("(") ? tokens.List(tokens.ColumnName) : []));
        return statement with { Query = $"SELECT 1 FROM ({string.Join("), (", tables)})" };
    }

    private static string Select(string table, List<string> columns) =>
        $"SELECT {string.Join(", ", columns.Select(SqlText.Name).DefaultIfEmpty("1"))} FROM {SqlText.Name(table)}";
}
