namespace Pipeline.Sql;

/// <summary>Parses the statements that define tables, views and schemas: CREATE, REFRESH, ALTER, DROP, TRUNCATE and OPTIMIZE.</summary>
internal sealed class DefinitionParser(SqlTokens tokens)
{
    private static readonly string[] s_temporary =
        ["TEMP", "TEMPORARY", "LOCAL TEMP", "LOCAL TEMPORARY", "GLOBAL TEMP", "GLOBAL TEMPORARY"];

    /// <summary>The statement that comes next; null if it is none of them.</summary>
    public WriteStatement? Statement()
    {
        if (tokens.Accept("REFRESH")) return Refresh();
        if (tokens.Accept("FLUSH")) return new FlushStatement();
        if (tokens.Accept("ALTER TABLE")) return new AlterParser(tokens).Statement(CatalogAction.RenameTable);
        if (tokens.Accept("ALTER VIEW")) return new AlterParser(tokens).Statement(CatalogAction.RenameView);
        if (tokens.Accept("ALTER MATERIALIZED VIEW")) return new AlterParser(tokens).Statement(CatalogAction.RenameMaterializedView);
        if (tokens.Accept("DROP TABLE")) return Drop(CatalogAction.DropTable);
        if (tokens.Accept("DROP VIEW")) return Drop(CatalogAction.DropView);
        if (tokens.Accept("DROP MATERIALIZED VIEW")) return Drop(CatalogAction.DropMaterializedView);
        if (tokens.Accept("DROP SOURCE")) return Drop(CatalogAction.DropView) with { Stream = new StreamPart(StreamPartKind.Source) };
        if (tokens.Accept("DROP SINK")) return Drop(CatalogAction.DropView) with { Stream = new StreamPart(StreamPartKind.ViewSink) };
        if (TypeStatement.Parse(tokens) is { } type) return type;
        if (tokens.Accept("UNDROP")) return Undrop();
        if (tokens.Accept("TRUNCATE TABLE") || tokens.Accept("TRUNCATE")) return Truncate();
        if (tokens.Accept("OPTIMIZE TABLE") || tokens.Accept("OPTIMIZE")) return Optimize();
        return CreateMaterializedView() ?? Create() ?? Schema() ?? CommentParser.Statement(tokens) ?? new IndexParser(tokens).Statement()
            ?? IdentityColumn.SequenceStatement(tokens);
    }

    /// <summary>Consumes CASCADE or RESTRICT, if one comes next.</summary>
    public static DropBehavior Behavior(SqlTokens tokens)
    {
        if (tokens.Accept("CASCADE")) return DropBehavior.Cascade;
        return tokens.Accept("RESTRICT") ? DropBehavior.Restrict : DropBehavior.Warn;
    }

    private ViewStatement? CreateMaterializedView()
    {
        if (tokens.Accept("CREATE MATERIALIZED VIEW IF NOT EXISTS")) return CreateMaterializedView(ViewAction.CreateIfNotExists);
        if (tokens.Accept("CREATE MATERIALIZED VIEW")) return CreateMaterializedView(ViewAction.Create);
        if (tokens.Accept("CREATE OR REPLACE MATERIALIZED VIEW")) return CreateMaterializedView(ViewAction.Replace);
        if (tokens.Accept("CREATE OR REFRESH MATERIALIZED VIEW")) return CreateMaterializedView(ViewAction.CreateOrRefresh);
        return null;
    }

    private WriteStatement? Create()
    {
        var start = tokens.NextOffset;
        if (!tokens.Accept("CREATE")) return null;
        var orReplace = tokens.Accept("OR REPLACE");
        if (CreateStreamPart(orReplace) is WriteStatement ofStream) return ofStream;
        var isTemporary = s_temporary.Any(tokens.Accept);
        // UNLOGGED only permits a database to lose the rows.
        if (tokens.Accept("TABLE") || tokens.Accept("UNLOGGED TABLE")) return CreateTable(orReplace) with { IsTemporary = isTemporary };
        if (tokens.Accept("VIEW")) return CreateView(orReplace) with { IsTemporary = isTemporary };
        tokens.MoveTo(start);
        return null;
    }

    private CatalogStatement? CreateStreamPart(bool orReplace)
    {
        if (tokens.Accept("SOURCE")) return new StreamParser(tokens).Source(Head(orReplace));
        return tokens.Accept("SINK") ? new StreamParser(tokens).Sink(Head(orReplace)) : null;
    }

    private CreateStatement CreateTable(bool orReplace)
    {
        var ifNotExists = IfNotExists(orReplace);
        var target = tokens.TableName(TableRole.Created);
        var definition = new ColumnParser(tokens);
        var names = ColumnNames();
        var declaresTypes = names.Count == 0 && tokens.At("(");
        if (declaresTypes) definition.ReadElements();
        tokens.Accept("USING DELTA");
        var partitionBy = PartitionBy();
        var clusterBy = tokens.Accept("CLUSTER BY") ? tokens.List(tokens.ColumnName) : [];
        if (tokens.Peek(1) == "(" && tokens.Accept("WITH")) definition.Edits.AddRange(tokens.List(() => SetOption.Parse(tokens)));
        if (tokens.Accept("COMMENT")) definition.Edits.Add(new SetComment(null, CommentParser.Text(tokens)));
        if (tokens.Accept("TBLPROPERTIES")) definition.Edits.AddRange(tokens.List(() => SetOption.Parse(tokens)));
        if (definition.Edits.Exists(edit => edit is SetOption { Name: SetOption.Closed }))
            throw tokens.Unsupported("Closing a table in CREATE TABLE", "Create the table, and close it with ALTER TABLE.");
        var timing = new TimingParser(tokens).Clauses();
        tokens.Accept("ON COMMIT PRESERVE ROWS");
        RejectTableOptions();
        definition.Edits.AddRange(PostgresTypes() ?? []);
        var query = declaresTypes ? definition.Query : AsQuery(names);
        if (tokens.Accept("WITH NO DATA")) query = $"SELECT * FROM ({query}) LIMIT 0";
        tokens.Accept("WITH DATA");
        return new CreateStatement(target, query, partitionBy, orReplace, ifNotExists)
        {
            ClusterBy = clusterBy,
            DeclaresTypes = declaresTypes,
            Edits = definition.Edits,
            Timing = timing,
        };
    }

    private void RejectTableOptions()
    {
        if (tokens.At("ON COMMIT"))
            throw tokens.Unsupported($"ON COMMIT {tokens.Peek(2)}", "Drop the table when you are done with it.");
        if (tokens.At("PARTITION"))
            throw tokens.Unsupported($"PARTITION {tokens.Peek(1)}", "Write PARTITIONED BY (columns): each value gets a partition.");
        if (tokens.At("TBLPROPERTIES"))
            throw tokens.Unsupported("TBLPROPERTIES in this position", "Write it once, before any SCHEDULE or FRESHNESS.");
        if (tokens.Peek() is "INHERITS" or "TABLESPACE" or "WITH" or "LOCATION")
            throw tokens.Unsupported($"CREATE TABLE … {tokens.Peek()}", "Remove that clause.");
    }

    private ViewStatement CreateMaterializedView(ViewAction action)
    {
        var target = tokens.TableName(TableRole.Created);
        var partitionBy = PartitionBy();
        var checks = new List<string>();
        while (tokens.Accept("CHECK"))
        {
            tokens.Expect("(");
            var condition = tokens.Until("a condition").Text;
            tokens.Expect(")");
            checks.Add(DataCheck.WithAction(condition, DataCheck.ParseAction(tokens)));
        }

        var timing = new TimingParser(tokens).Clauses();
        var options = tokens.At("WITH (") ? new StreamPart(StreamPartKind.View, new WithOptions(tokens).Read()) : null;
        var query = Query();
        if (tokens.At("WITH NO DATA")) throw tokens.Unsupported("WITH NO DATA", "A materialized view always has its rows. Remove it.");
        tokens.Accept("WITH DATA");
        return new ViewStatement(target, action, query, partitionBy) { Stream = options, Checks = checks, Timing = timing };
    }

    private CatalogStatement CreateView(bool orReplace)
    {
        var (head, names) = (Head(orReplace), ColumnNames());
        return head with { Edits = PostgresTypes(), Query = AsQuery(names) };
    }

    private List<SetPostgresType>? PostgresTypes() =>
        tokens.Accept(PostgresType.ListKeywords) ? ListedTypes(tokens) : null;

    // Even an empty list says that the query was translated from that dialect.
    private static List<SetPostgresType> ListedTypes(SqlTokens tokens) =>
        tokens.Accept("( )") ? [] : tokens.List(() => SetPostgresType.Parse(tokens.ColumnName(), tokens));

    private CatalogStatement Head(bool orReplace)
    {
        var ifNotExists = IfNotExists(orReplace);
        return new CatalogStatement(tokens.TableName(TableRole.Created), orReplace ? CatalogAction.ReplaceView : CatalogAction.CreateView)
        {
            IsConditional = ifNotExists,
        };
    }

    private bool IfNotExists(bool orReplace) =>
        orReplace && tokens.At("IF NOT EXISTS") ? throw tokens.Error("Write either OR REPLACE or IF NOT EXISTS.")
        : tokens.Accept("IF NOT EXISTS");

    private List<string> ColumnNames() => tokens.At("(") && tokens.Peek(2) is "," or ")" ? tokens.List(tokens.ColumnName) : [];

    private string AsQuery(List<string> names) =>
        names.Count == 0 ? $"{Query()}" : $"SELECT * FROM ({Query()}) AS named({string.Join(", ", names.Select(SqlText.Name))})";

    // The final space stands for the end of the statement: elsewhere, "data" is the name of a CTE.
    private SqlFragment Query()
    {
        tokens.Expect("AS");
        return tokens.Until("a query", "WITH DATA ", "WITH NO DATA");
    }

    private SchemaStatement? Schema()
    {
        if (tokens.Accept("DISCARD TEMP") || tokens.Accept("DISCARD TEMPORARY"))
            return new SchemaStatement(SchemaStatement.Drop, SchemaNames.Temporary) { IsConditional = true, Cascades = true };
        if (Array.Find([SchemaStatement.Create, SchemaStatement.Drop], tokens.Accept) is not { } operation) return null;
        var drops = operation == SchemaStatement.Drop;
        var isConditional = tokens.Accept(drops ? "IF EXISTS" : "IF NOT EXISTS");
        var name = tokens.At("AUTHORIZATION") ? "" : tokens.Name("a schema");
        if (tokens.At("AUTHORIZATION")) throw tokens.Unsupported("AUTHORIZATION", "Write ALTER SCHEMA … OWNER TO afterwards.");
        RejectList(operation);
        return new SchemaStatement(operation, name)
        {
            IsConditional = isConditional,
            Cascades = drops && Behavior(tokens) == DropBehavior.Cascade,
        };
    }

    private ViewStatement Refresh()
    {
        tokens.Expect("MATERIALIZED VIEW");
        // No refresh blocks readers.
        if (tokens.Peek(1) is not ("" or "FULL")) tokens.Accept("CONCURRENTLY");
        var target = tokens.TableName();
        return new ViewStatement(target, tokens.Accept("FULL") ? ViewAction.RefreshFull : ViewAction.Refresh, null, []);
    }

    private CatalogStatement Optimize()
    {
        var statement = new CatalogStatement(tokens.TableName(), CatalogAction.Optimize) { IsFull = tokens.Accept("FULL") };
        return tokens.At("ZORDER") ? throw tokens.Error("ZORDER BY is not supported. Write ALTER TABLE … CLUSTER BY (columns) first.")
            : tokens.At("WHERE") ? throw tokens.Error("Remove WHERE: OPTIMIZE rewrites only the partitions that need it.") : statement;
    }

    private CatalogStatement Drop(CatalogAction action)
    {
        var ifExists = tokens.Accept("IF EXISTS");
        var target = tokens.TableName();
        RejectList("DROP");
        var behavior = Behavior(tokens);
        return new CatalogStatement(target, action) { IsConditional = ifExists, Behavior = behavior, Purges = tokens.Accept("PURGE") };
    }

    private CatalogStatement Undrop()
    {
        var isTable = tokens.Accept("TABLE") || tokens.Accept("MATERIALIZED VIEW");
        if (!isTable && !tokens.Accept("VIEW")) throw tokens.Unexpected("TABLE, VIEW or MATERIALIZED VIEW");
        return new CatalogStatement(tokens.TableName(TableRole.Created), isTable ? CatalogAction.UndropTable : CatalogAction.UndropView);
    }

    private CatalogStatement Truncate()
    {
        tokens.Accept("ONLY");
        var target = tokens.TableName();
        RejectList("TRUNCATE");
        var restarts = tokens.Accept("RESTART IDENTITY");
        if (!restarts) tokens.Accept("CONTINUE IDENTITY");
        var cascades = Behavior(tokens) == DropBehavior.Cascade;
        return new CatalogStatement(target, CatalogAction.Truncate) { RestartsIdentity = restarts, TruncatesReferrers = cascades };
    }

    private void RejectList(string statement)
    {
        if (tokens.At(",")) throw tokens.Unsupported($"{statement} with several names", "Write a statement for each.");
    }

    private List<string> PartitionBy() => tokens.Accept("PARTITIONED BY") ? tokens.List(tokens.ColumnName) : [];
}
