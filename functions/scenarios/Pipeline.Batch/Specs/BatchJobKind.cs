using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Batch jobs: SQL over datasets of Parquet files.</summary>
internal class BatchJobKind(BatchPlanner planner, AzurePrices prices) : IJobKind, ITransactionalJobKind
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
            TravelsInTime = read.Tables.Any(table => table.Value.IsPast) || TableVariants.MayNameVersion(read.Query),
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

    async Task<TransactionMode> ITransactionalJobKind.PrepareAsync(
        JobSpec spec, TransactionRecord record, string? control, CancellationToken ct)
    {
        var transaction = spec.Catalog!.Transaction!;
        var (read, publisher) = (spec.Once(BatchSpec.Read), planner.Publisher.In(transaction));
        var statement = TransactionHandler.Parse(control ?? "");
        try
        {
            if (statement is not (null or TransactionStatement.LockTables) && record.ControlledStep != record.Step)
                record = await new TransactionHandler(publisher, record with { ControlledStep = record.Step }).ApplyAsync(statement, ct);
            await new StagingRules(publisher, record).AdmitAsync(read, Use(spec, ""), () => Task.CompletedTask, ct);
            record = await publisher.Tables.Transactions.RebaseAsync(record, ct);
            if (record.LocksReads || statement is TransactionStatement.LockTables)
                record = await new StagingRules(publisher, record).LockReadsAsync(publisher.Datasets.Relations, read, ct);
            transaction.Cache(await new StagingRules(publisher, record).LockAsync(read, ct));
            // A new temporary table is staged too, so that a restart can create it again.
            return read.Handler.TransactionMode;
        }
        catch (StorageException e) when (!e.IsTransient)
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
