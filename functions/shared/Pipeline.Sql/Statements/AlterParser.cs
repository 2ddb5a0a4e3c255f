namespace Pipeline.Sql;

/// <summary>Parses what follows ALTER TABLE, ALTER VIEW or ALTER MATERIALIZED VIEW.</summary>
internal sealed class AlterParser(SqlTokens tokens)
{
    private const string Actions =
        "It can add, drop, rename and alter columns, add and drop constraints, CLUSTER BY, RENAME TO and SET SCHEMA, "
        + "SET or RESET (options), and SET or UNSET TBLPROPERTIES, a SCHEDULE or FRESHNESS.";

    private const string ViewActions =
        "It can RENAME TO and SET SCHEMA, and SET or UNSET a SCHEDULE or FRESHNESS. To change the query, write CREATE OR REPLACE.";

    private readonly ColumnParser _columns = new(tokens);

    /// <summary>Parses the statement.</summary>
    /// <param name="rename">The action that renames the kind of object that it is for.</param>
    public CatalogStatement Statement(CatalogAction rename)
    {
        var ifExists = tokens.Accept("IF EXISTS");
        tokens.Accept("ONLY");
        var target = tokens.TableName();
        if (NewName() is { } name) return new CatalogStatement(target, rename) { NewName = name, IfTargetExists = ifExists };
        if (new TimingParser(tokens).Actions(isTable: rename == CatalogAction.RenameTable) is { } timing)
            return new CatalogStatement(target, CatalogAction.SetTiming) { Timing = timing, IfTargetExists = ifExists };
        if (rename != CatalogAction.RenameTable)
            throw Unsupported("ALTER VIEW", ViewActions);
        var actions = tokens.Items(() => Action(target));
        if (actions.Count > 1 && actions.Exists(action => action.Action != CatalogAction.Redefine))
            throw tokens.Unsupported("ALTER TABLE with a change of columns among several actions", "Write a statement for each.");
        return actions[0] with { Edits = _columns.Edits.Count > 0 ? _columns.Edits : null, IfTargetExists = ifExists };
    }

    // As in PostgreSQL, a table that is renamed stays in its schema.
    private string? NewName()
    {
        var old = tokens.Tables[^1].Name;
        if (tokens.Accept("RENAME TO"))
        {
            var dataset = tokens.TableName(TableRole.NewName);
            return tokens.Tables[^1].Name.Schema is null ? SchemaNames.Join(old.Schema, dataset) : dataset;
        }

        var start = tokens.NextOffset;
        if (!tokens.Accept("SET SCHEMA")) return null;
        var schema = new NamePart(tokens.Name("a schema"), start, tokens.Offset);
        var moved = new QualifiedName([schema, schema with { Text = old.Table }]);
        tokens.Tables.Add(new TableReference(moved, TableRole.NewSchema));
        return moved.Dataset;
    }

    private CatalogStatement Action(string target)
    {
        if (tokens.Accept("ADD")) return Add(target);
        if (tokens.Accept("DROP")) return Drop(target);
        if (tokens.Accept("ALTER")) return AlterColumn(target);
        if (Array.Exists(["SET (", "RESET (", "SET TBLPROPERTIES", "UNSET TBLPROPERTIES"], tokens.At)) return Options(target);
        if (tokens.Accept("CLUSTER BY"))
        {
            var columns = tokens.Accept("NONE") ? [] : tokens.List(tokens.ColumnName);
            return new CatalogStatement(target, CatalogAction.ClusterBy) { ClusterBy = columns };
        }

        if (tokens.At("RENAME CONSTRAINT") || !tokens.Accept("RENAME")) throw Unsupported("ALTER TABLE", Actions);
        tokens.Accept("COLUMN");
        var column = tokens.ColumnName();
        tokens.Expect("TO");
        return new CatalogStatement(target, CatalogAction.RenameColumn) { Column = column, NewName = tokens.ColumnName() };
    }

    private CatalogStatement Options(string target)
    {
        var resets = !tokens.At("SET");
        tokens.Skip();
        if (tokens.Accept("TBLPROPERTIES") && resets) tokens.Accept("IF EXISTS");
        _columns.Edits.AddRange(tokens.List(() => resets ? SetOption.ParseName(tokens) : SetOption.Parse(tokens)));
        return new CatalogStatement(target, CatalogAction.Redefine);
    }

    private CatalogStatement Add(string target)
    {
        if (_columns.IsAtConstraint)
        {
            _columns.ReadConstraint();
            return new CatalogStatement(target, CatalogAction.Redefine);
        }

        tokens.Accept("COLUMN");
        var ifNotExists = tokens.Accept("IF NOT EXISTS");
        var column = _columns.ReadColumn();
        if (_columns.Edits.Exists(edit => edit is SetIdentity || (edit is SetDefault set && IdentityColumn.Is(set.Value))))
            throw tokens.Unsupported("ADD COLUMN with an identity", "Add and fill a plain one, then write ALTER COLUMN … ADD GENERATED.");
        var statement = new CatalogStatement(target, CatalogAction.AddColumn) { Column = column, IsConditional = ifNotExists };
        return tokens.At(",") ? statement : statement with { Query = _columns.Query };
    }

    private CatalogStatement Drop(string target)
    {
        var isConstraint = tokens.Accept("CONSTRAINT");
        if (!isConstraint) tokens.Accept("COLUMN");
        var ifExists = tokens.Accept("IF EXISTS");
        var name = tokens.Name(isConstraint ? "the constraint's name" : "a column name");
        var behavior = DefinitionParser.Behavior(tokens);
        if (!isConstraint)
            return new CatalogStatement(target, CatalogAction.DropColumn) { Column = name, IsConditional = ifExists, Behavior = behavior };
        _columns.Edits.Add(new DropConstraint(name, ifExists));
        return new CatalogStatement(target, CatalogAction.Redefine);
    }

    private CatalogStatement AlterColumn(string target)
    {
        tokens.Accept("COLUMN");
        var column = tokens.ColumnName();
        if (tokens.Accept("TYPE") || tokens.Accept("SET DATA TYPE")) return Widen(target, column);
        if (tokens.Accept("SET NOT NULL")) _columns.Edits.Add(new SetNotNull(column, IsNotNull: true));
        else if (tokens.Accept("DROP NOT NULL")) _columns.Edits.Add(new SetNotNull(column, IsNotNull: false));
        else if (tokens.Accept("SET DEFAULT")) _columns.ReadDefault(column);
        else if (tokens.Accept("DROP DEFAULT")) _columns.Edits.Add(new SetDefault(column, null));
        else if (tokens.Accept("ADD GENERATED")) _columns.ReadIdentity(column);
        else throw Unsupported("ALTER COLUMN", "It can change the TYPE, and SET or DROP a DEFAULT or NOT NULL.");
        return new CatalogStatement(target, CatalogAction.Redefine);
    }

    private CatalogStatement Widen(string target, string column)
    {
        _columns.ReadType(column);
        if (tokens.At("USING"))
            throw tokens.Unsupported("ALTER COLUMN … USING", "Convert the values with CREATE OR REPLACE TABLE … AS SELECT.");
        var statement = new CatalogStatement(target, CatalogAction.WidenColumn) { Column = column };
        return tokens.At(",") ? statement : statement with { Query = _columns.Query };
    }

    private SqlException Unsupported(string statement, string remedy) =>
        tokens.AtName ? tokens.Unsupported($"{statement} … {tokens.Peek()} {tokens.Peek(1)}", remedy) : tokens.Unexpected("an action");
}
