using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A <see cref="SchemaStatement"/> as a plan records it.</summary>
/// <param name="Statement">The statement, with the schema's stored name.</param>
/// <param name="Members">The tables and views that are dropped with the schema.</param>
internal sealed record SchemaCommand(SchemaStatement Statement, IReadOnlyList<DroppedRelation> Members)
{
    /// <summary>The owner of a new schema; null for none.</summary>
    public string? Owner { get; init; }
}

/// <summary>Checks and runs the statements that create, drop and comment on schemas.</summary>
internal sealed class SchemaCommands(DatasetCatalog datasets, TableCommitter tables)
{
    private const int ParallelDrops = 16;

    /// <summary>Plans a statement.</summary>
    /// <param name="statement">The statement.</param>
    /// <param name="forJob">Whether it is about to run. Only then are the schema's tables listed.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="StorageException">It does not fit the schemas that there are.</exception>
    public async Task<PlannedStatement> PlanAsync(SchemaStatement statement, bool forJob, CancellationToken ct)
    {
        var planned = new PlannedStatement(statement.Operation);
        if (await CheckAsync(statement, ct) is not { } name) return planned;
        await datasets.Access.EnsureMayAlterAsync(DataUse.Schema(name), ct);
        planned = planned with { Schema = new SchemaCommand(statement with { Schema = name }, []) };
        if (!forJob || statement.Operation == SchemaStatement.CommentOn) return planned;

        var members = await ListMembersAsync(name, ct);
        // The owner of a schema has ALL on its tables, so one that takes over datasets gets none.
        if (members.Count == 0)
            return planned with { Schema = planned.Schema with { Owner = (await AccessContext.FindUserAsync(ct))?.Name } };
        foreach (var member in members) await datasets.Access.EnsureMayAlterAsync(DataUse.Dataset(member.Name), ct);
        var names = DependentViews.Names(members);
        if (statement.Operation == SchemaStatement.Create)
            return planned with { Notices = [$"By their names, these datasets now belong to schema '{name}': {names}."] };
        if (!statement.Cascades)
            throw Error(ErrorCodes.DependentObjects, $"The schema '{name}' has {names}. Drop them first, or write CASCADE.");
        foreach (var member in members) ClosedTable.EnsureIsOpen(member.Table);
        planned = planned with
        {
            Schema = planned.Schema with { Members = members.ConvertAll(DroppedRelation.Of) },
            Notices = SchemaNames.IsTemporary(name) ? null : [$"CASCADE has dropped {names}."],
        };
        var dependents = await ViewDependencies.FindAsync(datasets.Relations, name, members.Select(member => member.Name), ct);
        return DependentViews.Cascade(planned, dependents);
    }

    /// <summary>Runs a command, which may have run before.</summary>
    public async Task RunAsync(SchemaCommand command, CancellationToken ct)
    {
        var statement = command.Statement;
        // A transaction has one record for all its commits.
        var options = new ParallelOptions { MaxDegreeOfParallelism = tables.Staging is null ? ParallelDrops : 1, CancellationToken = ct };
        await Parallel.ForEachAsync(command.Members, options,
            async (member, token) => await new RelationDrop(datasets, tables, member).TryRunAsync(token));
        await (statement.Operation switch
        {
            SchemaStatement.Create => datasets.Schemas.CreateAsync(new StoredSchema(statement.Schema) { Owner = command.Owner }, ct),
            SchemaStatement.Drop => datasets.Schemas.DeleteAsync(statement.Schema, ct),
            _ => datasets.Schemas.ChangeAsync(statement.Schema, schema => schema with { Comment = statement.Comment }, ct),
        });
    }

    /// <summary>The tables and views of a schema.</summary>
    public async Task<List<Relation>> ListMembersAsync(string schema, CancellationToken ct)
    {
        var names = await datasets.Relations.ListNamesAsync(SchemaNames.IsTemporary(schema) ? $"{schema}." : "", ct);
        return await datasets.Relations.ListAsync(names.FindAll(name => SqlNames.Same(SchemaNames.PrefixOf(name) ?? "", schema)), ct);
    }

    // The schema's name as it is stored; null if there is nothing to do.
    private async Task<string?> CheckAsync(SchemaStatement statement, CancellationToken ct)
    {
        var name = statement.Schema;
        var drops = statement.Operation == SchemaStatement.Drop;
        if (!SchemaFiles.IsName(name))
            throw Error(ErrorCodes.Syntax,
                $"A schema is named as a dataset is, in up to {SchemaFiles.MaxNameLength} characters and no dot.");
        if (drops && SchemaNames.IsTemporary(name)) return name;
        if (name.StartsWith("pg_", StringComparison.OrdinalIgnoreCase) || SqlNames.Same(name, SchemaNames.Information))
            throw Error(ErrorCodes.NotSupported, $"The name '{name}' is reserved for the system's schemas. Choose another.");
        if (drops && SchemaNames.IsPublic(name))
            throw Error(ErrorCodes.NotSupported, "The schema 'public' cannot be dropped. Drop its tables instead.");
        var stored = SchemaNames.IsPublic(name) ? SchemaNames.Public : (await datasets.Schemas.FindAsync(name, ct))?.Name;
        if (statement.Operation == SchemaStatement.Create ? stored is null : stored is not null) return stored ?? name;
        if (statement.IsConditional) return null;
        throw stored is null ? Error(ErrorCodes.UnknownSchema, $"There is no schema '{name}'.")
            : Error(ErrorCodes.DuplicateSchema, $"The schema '{stored}' already exists. Write CREATE SCHEMA IF NOT EXISTS.");
    }

    private static StorageException Error(string code, string message) => new(message) { Code = code };
}
