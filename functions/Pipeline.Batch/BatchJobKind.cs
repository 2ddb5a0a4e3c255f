using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Batch jobs: SQL over datasets of Parquet files.</summary>
public class BatchJobKind(BatchPlanner planner, AzurePrices prices) : IJobKind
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
        // Whether a table exists or has a log yet, and which rows are new, is for the job to find when it starts.
        // A refresh records the versions that it was planned for.
        if (await planner.CheckAsync(spec, cancellationToken) is { Statement: null or { Refresh: not null }, Positions: [] } plan)
            spec.Keep(plan);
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
        var readsOutput = read.Statement is MergeStatement or ViewStatement or CatalogStatement { IsDefinition: false };
        var inputs = read.Tables.Select(table => table.Value.Name).Union(read.Checks?.Parents.Values ?? []);
        var renamed = read.Statement is CatalogStatement { Renames: true } rename
            ? read.DatasetOf(rename.NewName!) : null;
        var use = new DataUse(
            by,
            [
                .. inputs.Union(readsOutput ? [read.Output!.Dataset] : []).Select(DataUse.Dataset),
                .. read.Score is { } score ? [DataUse.Model(score.Model)] : Array.Empty<string>(),
            ],
            [.. new[] { read.Output?.Dataset, renamed }.OfType<string>().Select(DataUse.Dataset)])
        {
            Action = SqlCommand.Of(read),
            LeavesBy = read.Sink is { } sink ? [$"{sink}"] : read.Export is { } export ? [$"{export}"] : [],
            WrittenConnections = (read.Sink?.Connection ?? read.Export?.File.Connection) is { } to ? [DataUse.Connection(to)] : [],
        };
        return use with
        {
            ViewSources = [.. ViewSourcesOf(read).Select(DataUse.Dataset).Except(use.Outputs)],
            IsPrivate = read.Statement is UntargetedStatement || ShowGrants.Is(read.Query)
                || use.InputDatasets.Concat(use.OutputDatasets)
                    .Any(name => SchemaNames.IsTemporary(name) || InformationSchema.Contains(name)),
        };
    }

    private static IEnumerable<string> ViewSourcesOf(BatchSpec spec)
    {
        var tables = spec.Tables.ToLookup(table => ViewDefinition.IsSourceName(table.Key), table => table.Value.Name);
        if (ViewDefinition.MentionsSource(spec.Query)) return [];
        return tables[true].Except(tables[false]).Except(spec.Checks?.Parents.Values ?? []);
    }
}
