namespace Pipeline.Sql.Postgres;

/// <summary>
/// Partitioned tables as a dump has them: it creates and fills each partition as a table, and attaches it. The parent is a view of them.
/// </summary>
internal static class PartitionedTables
{
    /// <summary>The view for a CREATE TABLE … PARTITION BY; null for other SQL.</summary>
    public static Translation? Create(StatementScanner statement, TranslationContext context)
    {
        if (statement.PartitionedTable is not var (table, mayExist)) return null;
        var columns = statement.Parts.OfType<ColumnTypePart>()
            .Select(part => DeclaredTypes.OfColumn(part.Column, part.Type, context, out _)).ToList();
        var notice = $"{table.Quoted} is a view of the tables that ATTACH PARTITION names. It has no constraints, and takes no writes. "
            + "For a table, write PARTITIONED BY (columns) or CLUSTER BY (columns) instead.";
        var sql = $"CREATE VIEW {(mayExist ? "IF NOT EXISTS " : "")}{table.Quoted} {Definition(columns, [])}";
        return new Translation(sql, [], [], [notice, .. context.Notices]);
    }

    /// <summary>Translates ALTER TABLE … ATTACH PARTITION; null for other SQL.</summary>
    public static async Task<Translation?> AttachAsync(TokenCursor tokens, ISqlCatalog catalog, CancellationToken ct)
    {
        if (!tokens.Accept("alter table")) return null;
        var names = new QueryParser(tokens).From;
        tokens.Accept("only");
        if (tokens.At("if exists") || names.ParseTableName() is var parent && !tokens.Accept("attach partition"))
        {
            tokens.Index = 0;
            return null;
        }

        var child = names.ParseTableName();
        var columns = await catalog.ColumnsAsync(parent, ct) ?? [];
        if ((await catalog.ResolveAsync(parent, ct)).View is not { } view || !view.IsPartitioned())
            throw Errors.Invalid($"{parent.Quoted} was not created with PARTITION BY.", ErrorCodes.WrongObjectType);
        if (!TypesOf(columns).SetEquals(TypesOf(await catalog.ColumnsAsync(child, ct) ?? [])))
            throw Errors.Invalid($"{child.Quoted} must have the columns and types of {parent.Quoted}.", ErrorCodes.TypeMismatch);
        var partitions = view.Tables.Values.Union([(await catalog.ResolveAsync(child, ct)).Dataset], StringComparer.OrdinalIgnoreCase);
        var sql = $"CREATE OR REPLACE VIEW {parent.Quoted} {Definition(columns, partitions)}";
        return new Translation(sql, [], [], [$"The bounds of the partition {child.Quoted} are not enforced. For that, add a CHECK."]);

        static HashSet<(string, string)> TypesOf(IEnumerable<ColumnSchema> all) => [.. all.Select(column => (column.Name, column.Type))];
    }

    private static string Definition(IReadOnlyList<ColumnSchema> columns, IEnumerable<string> partitions)
    {
        var names = string.Join(", ", columns.Select(column => SqlText.Name(column.Name)));
        var sources = partitions.Select(name => name.Contains('.') ? SqlText.Name(name) : $"{SchemaNames.Public}.{SqlText.Name(name)}")
            .Prepend($"({SqlText.EmptySelect(columns)}) AS {ViewDefinition.PartitionedAlias}");
        var types = PostgresType.ToSql(columns.Select(column => (column.Name, column.PostgresType)));
        return $"{types}AS {string.Join(" UNION ALL ", sources.Select(source => $"SELECT {names} FROM {source}"))}";
    }
}
