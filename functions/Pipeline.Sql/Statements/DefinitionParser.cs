namespace Pipeline.Sql;

/// <summary>Parses the statements that define tables and views: CREATE, REFRESH, ALTER, DROP, TRUNCATE and OPTIMIZE.</summary>
internal sealed class DefinitionParser(SqlTokens tokens)
{
    private static readonly string[] s_constraints =
        ["PRIMARY KEY", "NOT NULL", "UNIQUE", "DEFAULT", "CHECK", "REFERENCES", "FOREIGN KEY", "CONSTRAINT"];

    /// <summary>The statement that comes next; null if it is none of them.</summary>
    public WriteStatement? Statement() =>
        tokens.Accept("CREATE TABLE") ? CreateTable(orReplace: false)
        : tokens.Accept("CREATE OR REPLACE TABLE") ? CreateTable(orReplace: true)
        : tokens.Accept("CREATE MATERIALIZED VIEW IF NOT EXISTS") ? CreateMaterializedView(ViewAction.CreateIfNotExists)
        : tokens.Accept("CREATE MATERIALIZED VIEW") ? CreateMaterializedView(ViewAction.Create)
        : tokens.Accept("CREATE OR REPLACE MATERIALIZED VIEW") ? CreateMaterializedView(ViewAction.Replace)
        : tokens.Accept("CREATE OR REFRESH MATERIALIZED VIEW") ? CreateMaterializedView(ViewAction.CreateOrRefresh)
        : tokens.Accept("CREATE VIEW") ? CreateView(CatalogAction.CreateView, tokens.Accept("IF NOT EXISTS"))
        : tokens.Accept("CREATE OR REPLACE VIEW") ? CreateView(CatalogAction.ReplaceView, ifNotExists: false)
        : tokens.Accept("REFRESH") ? Refresh()
        : tokens.Accept("ALTER TABLE") ? Alter(tokens.TableName())
        : tokens.Accept("DROP TABLE") ? Drop(CatalogAction.DropTable)
        : tokens.Accept("DROP VIEW") ? Drop(CatalogAction.DropView)
        : tokens.Accept("DROP MATERIALIZED VIEW") ? Drop(CatalogAction.DropMaterializedView)
        : tokens.Accept("TRUNCATE TABLE") || tokens.Accept("TRUNCATE") ? new CatalogStatement(tokens.TableName(), CatalogAction.Truncate)
        : tokens.Accept("OPTIMIZE TABLE") || tokens.Accept("OPTIMIZE") ? Optimize()
        : null;

    private CreateStatement CreateTable(bool orReplace)
    {
        if (orReplace && tokens.At("IF NOT EXISTS")) throw tokens.Error("Write either OR REPLACE or IF NOT EXISTS.");
        var ifNotExists = tokens.Accept("IF NOT EXISTS");
        var target = tokens.TableName();
        var columns = tokens.At("(") ? tokens.List(() => NullOfType(NewColumn())) : null;
        tokens.Accept("USING DELTA");
        var partitionBy = PartitionBy();
        var clusterBy = tokens.Accept("CLUSTER BY") ? tokens.List(tokens.ColumnName) : [];
        if (columns is null) tokens.Expect("AS");
        var query = columns is null ? $"{tokens.Until("a query")}" : $"SELECT {string.Join(", ", columns)} WHERE false";
        return new CreateStatement(target, query, partitionBy, orReplace, ifNotExists)
        {
            ClusterBy = clusterBy,
            DeclaresTypes = columns is not null,
        };
    }

    private ViewStatement CreateMaterializedView(ViewAction action)
    {
        var (target, partitionBy) = (tokens.TableName(), PartitionBy());
        tokens.Expect("AS");
        return new ViewStatement(target, action, tokens.Until("a query"), partitionBy);
    }

    private CatalogStatement CreateView(CatalogAction action, bool ifNotExists)
    {
        var target = tokens.TableName();
        tokens.Expect("AS");
        return new CatalogStatement(target, action) { Query = $"{tokens.Until("a query")}", IsConditional = ifNotExists };
    }

    private ViewStatement Refresh()
    {
        tokens.Expect("MATERIALIZED VIEW");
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
        return new CatalogStatement(tokens.TableName(), action) { IsConditional = ifExists };
    }

    private CatalogStatement Alter(string target)
    {
        if (tokens.Accept("RENAME TO")) return new CatalogStatement(target, CatalogAction.RenameTable) { NewName = tokens.TableName() };
        if (tokens.Accept("CLUSTER BY"))
        {
            var columns = tokens.Accept("NONE") ? [] : tokens.List(tokens.ColumnName);
            return new CatalogStatement(target, CatalogAction.ClusterBy) { ClusterBy = columns };
        }

        var action = tokens.Accept("ADD") ? CatalogAction.AddColumn
            : tokens.Accept("DROP") ? CatalogAction.DropColumn
            : tokens.Accept("RENAME") ? CatalogAction.RenameColumn
            : tokens.Accept("ALTER") ? CatalogAction.WidenColumn
            : throw tokens.Unexpected("ADD COLUMN, DROP COLUMN, RENAME COLUMN, ALTER COLUMN, CLUSTER BY or RENAME TO");
        tokens.Accept("COLUMN");
        var isConditional = action == CatalogAction.AddColumn ? tokens.Accept("IF NOT EXISTS")
            : action == CatalogAction.DropColumn && tokens.Accept("IF EXISTS");
        var statement = new CatalogStatement(target, action) { Column = NewColumn(), IsConditional = isConditional };
        if (action == CatalogAction.DropColumn) return statement;
        if (action == CatalogAction.RenameColumn)
        {
            tokens.Expect("TO");
            return statement with { NewName = tokens.ColumnName() };
        }

        if (action == CatalogAction.WidenColumn && !tokens.Accept("SET DATA TYPE")) tokens.Expect("TYPE");
        return statement with { Query = $"SELECT {NullOfType(statement.Column)}" };
    }

    private List<string> PartitionBy() => tokens.Accept("PARTITIONED BY") ? tokens.List(tokens.ColumnName) : [];

    private string NewColumn()
    {
        RejectConstraint();
        return tokens.ColumnName();
    }

    private string NullOfType(string column)
    {
        var type = tokens.Until("a type", [",", "USING", .. s_constraints]);
        RejectConstraint();
        return $"CAST(NULL AS {type}) AS {SqlText.Name(column)}";
    }

    private void RejectConstraint()
    {
        if (Array.Find(s_constraints, tokens.At) is { } found)
            throw tokens.Error($"{found} is not supported: datasets have no constraints or defaults. Remove it.");
    }
}
