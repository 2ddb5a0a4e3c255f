using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Batch jobs: SQL over datasets of Parquet files.</summary>
public class BatchJobKind(BatchPlanner planner, AzurePrices prices) : IJobKind, ITransactionalJobKind
{
    /// <inheritdoc/>
    public virtual string Kind => "batch";

    /// <inheritdoc/>
    public string Orchestrator => BatchOrchestrator.Name;

    /// <inheritdoc/>
    public virtual string? FormerOrchestrator => null;

    /// <inheritdoc/>
    public virtual SpecTable Fields => BatchSpec.Fields.Table;

    /// <inheritdoc/>
    public async Task ValidateAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        var plan = await planner.CheckAsync(spec, cancellationToken);
        if (plan.MayPrecedeJob) spec.Keep(plan);
        await InlineStatements.MarkAsync(spec, plan, spec.CatalogOf(planner.Datasets).Relations, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<JobPlan> PlanAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        var plan = await planner.CheckAsync(spec, cancellationToken);
        return PlanExplanation.Of(spec, plan) with { Cost = BatchCost.Of(plan, prices) };
    }

    /// <inheritdoc/>
    public DataUse Use(JobSpec spec, string by)
    {
        var read = spec.Once(BatchSpec.Read);
        var inputs = read.Tables.Select(table => table.Value.Name).Union(read.Checks?.Parents.Values ?? []).Select(DataUse.Dataset);
        var ofFields = new DataUse(by, [.. inputs], read.Output is { } output ? [DataUse.Dataset(output.Dataset)] : [])
        {
            Action = read.Handler.CommandOf(read),
            LeavesBy = read.Sink is { } sink ? [$"{sink}"] : [],
            WrittenConnections = read.Sink?.Connection is { } to ? [DataUse.Connection(to)] : [],
        };
        var use = read.Handler.UseOf(read, ofFields);
        return use with
        {
            Inputs = read.Score is { } score ? [.. use.Inputs, DataUse.Model(score.Model)] : use.Inputs,
            ViewSources = [.. ViewSourcesOf(read).Select(DataUse.Dataset).Except(use.Outputs)],
            IsPrivate = use.IsPrivate
                || use.InputDatasets.Concat(use.OutputDatasets)
                    .Any(name => SchemaNames.IsTemporary(name) || InformationSchema.Contains(name)),
        };
    }

    async Task ITransactionalJobKind.PrepareAsync(JobSpec spec, TransactionRecord record, TransactionMode mode, CancellationToken ct)
    {
        var (read, use) = (spec.Once(BatchSpec.Read), Use(spec, ""));
        var rules = new StagingRules(planner.Publisher, record);
        var fits = mode == TransactionMode.Outside
            ? rules.FindObstacle(read, use) is null
            : mode == read.Handler.TransactionMode && await rules.ModeOfAsync(read, use, ct) != TransactionMode.Outside;
        if (!fits)
            throw new SpecException("/query", $"This {read.Handler.CommandOf(read)} cannot be rolled back. Put it after the COMMIT.");
        if (mode == TransactionMode.Outside) return;
        try
        {
            record = await planner.Publisher.Tables.Transactions.RebaseAsync(record, ct);
            TransactionScope.Current?.Keep(await new StagingRules(planner.Publisher, record).LockAsync(read, ct));
        }
        catch (StorageException e) when (!e.MayHeal)
        {
            throw new SpecException([SpecFault.From("/query", e)]);
        }
    }

    private static IEnumerable<string> ViewSourcesOf(BatchSpec spec)
    {
        var tables = spec.Tables.ToLookup(table => ViewDefinition.IsSourceName(table.Key), table => table.Value.Name);
        if (ViewDefinition.MentionsSource(spec.Query)) return [];
        return tables[true].Except(tables[false]).Except(spec.Checks?.Parents.Values ?? []);
    }
}
