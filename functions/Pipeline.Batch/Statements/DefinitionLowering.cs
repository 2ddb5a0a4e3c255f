using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Plans what statements do to the definitions of tables, views and schemas.</summary>
/// <param name="datasets">The datasets.</param>
/// <param name="tables">Commits to them.</param>
/// <param name="catalog">Describes views; null if comments on their columns cannot be checked.</param>
/// <param name="describe">Gives the columns of a query over the statement's tables.</param>
/// <param name="forJob">Whether the job is about to run, and not only checked.</param>
internal sealed class DefinitionLowering(
    DatasetCatalog datasets, TableCommitter tables, Lazy<CatalogReader>? catalog, Func<string, Task<IReadOnlyList<ColumnSchema>>> describe,
    bool forJob)
{
    /// <summary>Plans a statement that needs no query.</summary>
    public async Task<PlannedStatement> PlanAsync(BatchSpec spec, CancellationToken ct) => spec.Statement switch
    {
        SchemaStatement schema => await new SchemaCommands(datasets, tables).PlanAsync(schema, forJob, ct),
        AccessStatement access => await AccessAsync(access, ct),
        NoticeStatement notice => await NoticeAsync(notice, ct),
        _ => await CatalogAsync(spec, (CatalogStatement)spec.Statement!, ct),
    };

    /// <summary>Plans the table of a CREATE TABLE.</summary>
    public async Task<PlannedStatement> CreateAsync(string dataset, CreateStatement create, CancellationToken ct)
    {
        var planned = new PlannedStatement(create.Operation) { ClusterBy = create.ClusterBy, DeclaresTypes = create.DeclaresTypes };
        var columns = create.ClusterBy.Count + create.Edits.Count == 0 ? []
            : TableRules.Merge(dataset, [], ParquetCarrier.WithStoredNames(await describe(create.Query)));
        if (create.ClusterBy.Count > 0) Clustering.Check(dataset, create.ClusterBy, columns, create.PartitionBy);

        // The table of another program keeps what that has defined, unless the statement has rules of its own.
        var replaced = create.OrReplace ? await datasets.Log.FindAsync(dataset, ct) : null;
        if (create.Edits.Count == 0 && (replaced is null || !TableRules.IsMaintained(replaced))) return planned;
        var editor = new DefinitionEditor(dataset, new TableDefinition([.. columns.Select(ColumnDefinition.Of)], TableConstraints.None));
        await editor.ApplyAsync(create.Edits, replaced, ct);
        if (replaced is not null && !create.DeclaresTypes && TableDefinition.Of(replaced).HasRules())
            editor.Notices.Add($"The new table '{dataset}' has none of the constraints and defaults of the old one.");
        return planned with { Definition = editor.Result, Notices = editor.Notices };
    }

    private async Task<PlannedStatement> CatalogAsync(BatchSpec spec, CatalogStatement statement, CancellationToken ct)
    {
        var newName = statement.Renames ? spec.DatasetOf(statement.NewName!) : statement.NewName;
        var command = new CatalogCommand(statement with { Target = spec.Output!.Dataset, NewName = newName, Query = null });
        if (statement.Query is { } sql && await describe(sql) is var columns)
        {
            command = statement.IsDefinition ? command with { View = await PlainViews.DefineAsync(spec, sql, datasets, ct) }
                : command with { Type = DeltaColumn.Of("", columns[0].Type).SqlType };
        }

        command = await new CatalogCommands(datasets, tables).PlanAsync(command, forJob, ct);
        if (command is { View: not null, Statement.Edits: [SetComment { Column: { } column } comment] } && catalog is not null)
        {
            var view = new TableSchema(statement.Target, await catalog.Value.ColumnsAsync(command.Statement.Target, ct) ?? []);
            comment = comment with { Column = new StatementTarget(view, new Dictionary<string, string>(), []).Column(column).Name };
            command = command with { Statement = command.Statement with { Edits = [comment] } };
        }

        // Finding views takes a listing of all datasets.
        var planned = new PlannedStatement(statement.Operation) { Command = command };
        return forJob && command is not null ? await DependentViews.PlanAsync(planned, datasets, ct) : planned;
    }

    private async Task<PlannedStatement> AccessAsync(AccessStatement statement, CancellationToken ct)
    {
        var planned = new PlannedStatement(statement.Operation) { Access = statement };
        try
        {
            return planned with { Notices = await datasets.Access.CheckAsync(statement, ct) };
        }
        catch (DatasetNotFoundException) when (!forJob)
        {
            return planned; // An earlier step of a workflow may create it.
        }
    }

    private async Task<PlannedStatement> NoticeAsync(NoticeStatement notice, CancellationToken ct)
    {
        await describe(notice.Query);
        if (forJob && notice.Indexes.Count > 0) await EnsureAreNoKeysAsync(notice.Indexes, ct);
        return new PlannedStatement(notice.Operation) { Notices = [$"{notice.Operation} has no effect: {notice.Reason}."] };
    }

    // A unique index would still be enforced.
    private async Task EnsureAreNoKeysAsync(IReadOnlyList<QualifiedName> indexes, CancellationToken ct)
    {
        var names = indexes.Select(index => index.Table).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var relation in await new Relations(datasets).ListAsync("", ct))
        {
            if (TableConstraints.Of(relation.Table).Keys.FirstOrDefault(own => names.Contains(own.Name)) is not { } key) continue;
            throw new StorageException("DROP INDEX is not supported for a unique index, which is a constraint. "
                + $"Write ALTER TABLE {SqlText.Name(relation.Name)} DROP CONSTRAINT {SqlText.Name(key.Name)}.")
            {
                Code = ErrorCodes.NotSupported,
            };
        }
    }
}
