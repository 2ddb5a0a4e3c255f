using System.Collections.Immutable;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Handles the domains and enums of PostgreSQL's dialect. Their schema stores them, and no table depends on them.</summary>
internal sealed class TypeHandler(TypeStatement statement) : WriteHandler(statement)
{
    private readonly TypeStatement _statement = statement;

    public static IReadOnlyList<StatementForm> Forms =>
    [
        new("CREATE POSTGRES TYPE public.year AS 'int'", "Stands for CREATE DOMAIN and CREATE TYPE on the PostgreSQL port.", Pages.Types),
        new("DROP POSTGRES TYPE public.year", "Stands for DROP DOMAIN and DROP TYPE there.", Pages.Types),
    ];

    public override TransactionMode TransactionMode => TransactionMode.Stages;

    public override string CommandOf(BatchSpec spec) => _statement.Operation;

    public override DataUse UseOf(BatchSpec spec, DataUse use) => use with { IsPrivate = true };

    public override async Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct)
    {
        await lowering.Datasets.Access.EnsureAsync(DataUse.Schema(_statement.Schema), Privilege.Modify, ct);
        return WithoutQuery(job, new PlannedStatement(_statement.Operation) { Type = _statement });
    }
}

/// <summary>Commits those statements.</summary>
internal sealed class TypeTarget(PlannedStatement statement, TypeStatement type) : CatalogTarget(statement)
{
    // Statements read the file of a schema to resolve its names.
    private const int MaxCharacters = 1_000_000;

    protected override async Task<StatementResult> RunAsync(BatchPublisher publisher, JobRun run, CancellationToken ct)
    {
        await publisher.Datasets.Schemas.ChangeAsync(type.Schema, schema => schema with { Types = Apply(schema.Types ?? []) }, ct);
        return StatementResult.Nothing;
    }

    private ImmutableDictionary<string, string> Apply(ImmutableDictionary<string, string> types)
    {
        if (type.Definition is not { } definition) return types.Remove(type.Name);
        if (types.GetValueOrDefault(type.Name, definition) != definition)
            throw new StorageException($"The type '{type.Name}' already exists. Drop it first.");
        types = types.SetItem(type.Name, definition);
        return types.Sum(one => one.Key.Length + one.Value.Length) <= MaxCharacters ? types
            : throw new StorageException($"The types of a schema can have {MaxCharacters:N0} characters. Use a lookup table instead.");
    }
}
