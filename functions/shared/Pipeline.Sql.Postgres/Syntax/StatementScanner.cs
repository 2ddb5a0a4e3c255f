namespace Pipeline.Sql.Postgres;

/// <summary>
/// Finds the queries, expressions and types in a statement. It leaves the keywords between them to the <see cref="StatementParser"/>,
/// which gets the translated statement and rejects what it does not support.
/// </summary>
internal sealed class StatementScanner(TokenCursor tokens)
{
    private readonly QueryParser _queries = new(tokens);

    public List<StatementPart> Parts { get; } = [];

    /// <summary>The existing table whose columns the statement assigns or tests.</summary>
    public TableSource? Target { get; private set; }

    /// <summary>Whether its expressions are stored with a table, as defaults and checks.</summary>
    public bool DefinesColumns { get; private set; }

    /// <summary>The table that is created with PARTITION BY, and whether IF NOT EXISTS is written; null for none.</summary>
    public (TableName Name, bool MayExist)? PartitionedTable { get; private set; }

    /// <summary>The tables whose columns the translation needs.</summary>
    public IReadOnlyList<TableName> Tables => _queries.Tables;

    public void Scan()
    {
        if (tokens.Accept("explain") && !_queries.AtQuery() && tokens.Symbol() is "(" or "analyze" or "analyse" or "verbose")
            throw Errors.Unsupported("EXPLAIN with options", "Write EXPLAIN and the query.");
        var start = tokens.Index;
        var with = _queries.ParseWith();
        if (tokens.At("(") || _queries.AtQuery())
        {
            Parts.Add(new QueryPart(_queries.ParseAfter(with)) { Start = start, End = tokens.Index });
            ExpectEnd();
            return;
        }

        if (with is not null) Parts.Add(new WithPart(with) { Start = start, End = tokens.Index });
        switch (tokens.AcceptAny("insert into", "update", "delete from", "merge", "create", "alter table", "copy ("))
        {
            case "insert into":
                Insert();
                break;
            case "update" or "delete from":
                UpdateOrDelete();
                break;
            case "merge":
                Merge();
                break;
            case "create":
                Create();
                break;
            case "alter table":
                Alter();
                break;
            case "copy (":
                Add(() => new QueryPart(_queries.Parse()));
                tokens.Expect(")");
                break;
        }
    }

    private void Add(Func<StatementPart> parse)
    {
        var start = tokens.Index;
        var part = parse();
        Parts.Add(part with { Start = start, End = tokens.Index });
    }

    private void Omit(string words)
    {
        var start = tokens.Index;
        if (tokens.Accept(words)) Parts.Add(new OmittedPart { Start = start, End = tokens.Index });
    }

    // What follows would reach DuckDB untranslated, unless it is a clause without expressions or one that is rejected.
    private void ExpectEnd(params string[] clauses) => tokens.ExpectEnd(clauses);

    private void ReadTarget(bool mayHaveAlias)
    {
        Omit("only");
        Target = new TableSource(_queries.From.ParseTableName(), mayHaveAlias ? _queries.From.ParseAlias() : null);
        _queries.Tables.Add(Target.Table);
    }

    private void Insert()
    {
        tokens.Accept("table");
        ReadTarget(mayHaveAlias: false);
        if (tokens.Accept("as")) Target = Target! with { Alias = new TableAlias(tokens.Alias(), []) };
        var isByName = tokens.AcceptAny("by name", "by position") == "by name";
        var columns = ColumnList();
        tokens.Accept("overriding system value");
        if (!tokens.Accept("default values")) Add(() => new InsertPart(_queries.Parse(), columns, isByName));
        if (tokens.Accept("on conflict")) OnConflict();
        Returning();
    }

    private void OnConflict()
    {
        while (!tokens.AtEnd && !tokens.At("do")) tokens.Skip();
        if (tokens.Accept("do nothing")) return;
        Add(() =>
        {
            tokens.Expect("do update set");
            return new ConflictUpdatePart();
        });
        Assignments();
        if (tokens.Accept("where")) Add(() => new ConditionPart(_queries.Expressions.Parse()));
    }

    private void Returning()
    {
        if (tokens.Accept("returning")) Add(() => new ReturningPart(tokens.List(_queries.ParseSelectItem)));
        ExpectEnd();
    }

    private List<string> ColumnList() => tokens.At("(") && !_queries.AtSubquery() ? tokens.ListInParentheses(tokens.Name) : [];

    private void UpdateOrDelete()
    {
        ReadTarget(mayHaveAlias: true);
        if (tokens.Accept("set")) Assignments();
        if (tokens.AcceptAny("from", "using") is not null) Add(() => new SourcesPart(tokens.List(_queries.From.Parse)));
        tokens.Reject("where current of", "Name the row by its key.");
        if (tokens.Accept("where")) Add(() => new ConditionPart(_queries.Expressions.Parse()));
        Returning();
    }

    private void Assignments()
    {
        do
        {
            if (tokens.At("(")) throw Errors.Unsupported("SET with a list of columns", "Assign each column by itself.");
            var column = _queries.From.ParseTableName().Parts[^1];
            tokens.Expect("=");
            Add(() => new AssignmentPart(column, _queries.Expressions.Parse()));
        }
        while (tokens.Accept(","));
    }

    private void Merge()
    {
        tokens.Accept("with schema evolution");
        tokens.Expect("into");
        ReadTarget(mayHaveAlias: true);
        tokens.Expect("using");
        Add(() => new SourcesPart([_queries.From.ParseSingle()]));
        if (tokens.Accept("using")) tokens.Skip();
        else if (tokens.Accept("on")) Add(() => new ConditionPart(_queries.Expressions.Parse()));
        while (tokens.Accept("when")) MergeClause();
        ExpectEnd("returning");
    }

    private void MergeClause()
    {
        var match = tokens.AcceptAny("matched", "not matched by source", "not matched by target", "not matched");
        var seesTarget = match is "matched" or "not matched by source";
        if (tokens.Accept("and")) Add(() => new ConditionPart(_queries.Expressions.Parse(), seesTarget));
        tokens.Expect("then");
        tokens.AcceptAny("do nothing", "delete", "update", "insert");
        if (tokens.AcceptAny("set *", "*", "by name", "default values") is not null) return;
        if (tokens.Accept("set")) Assignments();
        var columns = ColumnList();
        if (tokens.Accept("values")) Add(() => new RowPart(tokens.ListInParentheses(_queries.Expressions.Parse), columns));
    }

    private void Create()
    {
        var isPlainTable = tokens.Index == 1 && tokens.At("table");
        tokens.AcceptAny("or replace", "or refresh");
        tokens.AcceptAny("global", "local");
        var isMaterialized = tokens.AcceptAny("temporary", "temp", "unlogged", "materialized") == "materialized";
        var isSink = tokens.At("sink");
        if (tokens.AcceptAny("table", "view", "sink") is null) return;
        var mayExist = tokens.Accept("if not exists");
        var name = _queries.From.ParseTableName();
        var afterName = tokens.Index;
        var names = tokens.At("(") && tokens.Symbol(2) is "," or ")" ? tokens.ListInParentheses(tokens.Name) : [];
        while (!tokens.AtEnd && !tokens.At("as")) tokens.Skip();
        if (tokens.At("as"))
        {
            if (isSink) tokens.Next();
            Add(() => tokens.Accept("as") ? new DefinitionPart(_queries.Parse(), names, isMaterialized) : new QueryPart(_queries.Parse()));
            ExpectEnd("with");
            return;
        }

        if (isSink) return;
        tokens.Index = afterName;
        DefinesColumns = true;
        if (!tokens.Accept("(")) return;
        do TableElement();
        while (tokens.Accept(","));
        if (isPlainTable && tokens.Accept(") partition by") && tokens.Symbol() is "range" or "list" or "hash")
            PartitionedTable = (name, mayExist);
    }

    private void Alter()
    {
        var mayBeMissing = tokens.Accept("if exists");
        Omit("only");
        var table = _queries.From.ParseTableName();
        DefinesColumns = true;
        do AlterAction();
        while (tokens.Accept(","));
        if (!Parts.Exists(part => part is ConditionPart or AssignmentPart)) return;
        if (mayBeMissing) throw Errors.Unsupported("ALTER TABLE IF EXISTS with a CHECK or DEFAULT", "Remove IF EXISTS.");
        Target = new TableSource(table, null);
        _queries.Tables.Add(table);
    }

    private void AlterAction()
    {
        var action = tokens.AcceptAny("add", "alter");
        tokens.Accept("column");
        if (action == "add")
        {
            tokens.Accept("if not exists");
            TableElement();
            return;
        }

        var column = action is null ? "" : tokens.Name();
        if (action is not null && tokens.AcceptAny("type", "set data type") is not null)
            Add(() => new ColumnTypePart(column, TypeParser.Parse(tokens)));
        tokens.Accept("drop default");
        Constraints(column);
    }

    private void TableElement()
    {
        var isColumn = tokens.AtName && !tokens.At("exclude using");
        var column = isColumn ? tokens.Alias() : "";
        if (isColumn) Add(() => new ColumnTypePart(column, TypeParser.Parse(tokens)));
        Constraints(column);
    }

    private void Constraints(string column)
    {
        while (!tokens.AtEnd && tokens.Symbol() is not ("," or ")"))
        {
            if (tokens.Accept("check ("))
            {
                Add(() => new ConditionPart(_queries.Expressions.Parse()));
                tokens.Expect(")");
            }
            else if (tokens.Accept("default nextval")) tokens.Skip();
            else if (tokens.Accept("default")) Add(() => new AssignmentPart(column, _queries.Expressions.Parse()));
            else if (tokens.At("collate")) Add(Collation);
            else if (tokens.AcceptAny("by default", "delete set default", "update set default") is null) tokens.Skip();
        }
    }

    private OmittedPart Collation()
    {
        ExpressionParser.SkipCollation(tokens);
        return new OmittedPart();
    }
}
