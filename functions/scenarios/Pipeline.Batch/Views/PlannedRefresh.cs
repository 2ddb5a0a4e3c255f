using System.Text.Json.Serialization;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>What a plan records of the refresh of a materialized view.</summary>
/// <param name="Mode">How much is computed: one of the constants.</param>
/// <param name="Reason">Why, as a clause.</param>
/// <param name="State">The view's state afterwards; null if nothing is committed.</param>
internal sealed record PlannedRefresh(string Mode, string Reason, ViewState? State = null)
{
    public const string None = "none";
    public const string Append = "append";
    public const string Partial = "partial";
    public const string Full = "full";

    /// <summary>The <see cref="ViewState.Run"/> of the refresh before; null if the view is new.</summary>
    public string? Previous { get; init; }

    /// <summary>While it is planned, the view's owner for each dataset that they may read only through its plain views.</summary>
    [JsonIgnore]
    public IReadOnlyDictionary<string, string>? HiddenFromOwner { get; init; }

    /// <summary>The view's version that the plan is based on.</summary>
    public long? Version { get; init; }

    /// <summary>For a partial refresh, the files of the view whose rows the result replaces.</summary>
    public IReadOnlyList<string> Replaced { get; init; } = [];

    /// <summary>
    /// Whether the view's earlier versions are deleted afterwards, as they may hold values that were erased from a source.
    /// </summary>
    public bool ErasesHistory { get; init; }

    /// <summary>The commit; null if an earlier attempt has made it.</summary>
    /// <param name="log">Reads logs.</param>
    /// <param name="plan">The job's plan.</param>
    /// <param name="run">The job.</param>
    /// <param name="added">The files of its result.</param>
    /// <param name="view">The view's latest version.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="WriteConflictException">The view has changed since the refresh was planned.</exception>
    public async Task<TableChange?> ChangeAsync(
        DeltaLog log, BatchPlan plan, JobRun run, IReadOnlyList<DeltaAdd> added, DeltaSnapshot? view, CancellationToken ct)
    {
        var (id, stored, output) = (TargetLog.CommitIdOf(run), ViewState.Of(view), plan.Output!);
        if (stored?.Run == id) return null;
        if (stored?.Run != Previous || (stored is null && view is not null)) throw new WriteConflictException(output.Dataset);
        // The query of any other refresh has conditions of its own.
        var periods = Mode == Full ? PeriodsOf(plan) : stored!.Periods;
        var state = State! with { Run = id, Version = (view?.Version ?? -1) + 1, Periods = periods };
        if (log.Committer is StagingCommitter staging) state = AsStaged(state, output.Dataset, await staging.RunningAsync(ct));
        var change = new TableChange(plan.Statement!.Operation)
        {
            Added = added,
            Sources = plan.Sources,
            View = state,
        };
        if (Mode == Full)
        {
            return change with
            {
                Removed = [.. view?.Files.Values ?? []],
                Columns = ParquetCarrier.WithStoredNames(plan.ResultColumns),
                PartitionBy = output.PartitionBy,
                IsWhole = true,
                EndsSources = plan.Sources is not null,
            };
        }

        var replaced = Replaced.ToHashSet();
        List<DeltaAdd> removed = [.. view!.Files.Values.Where(file => replaced.Contains(file.Path))];
        return removed.Count == replaced.Count && !(await Conflicts.SinceAsync(log, view, Version!.Value, ct)).WithTableRead
            ? change with { Removed = removed } : throw new WriteConflictException(output.Dataset);
    }

    private static Dictionary<string, PeriodFilter>? PeriodsOf(BatchPlan plan) =>
        plan.Reads?.Where(read => read.Period is not null).DistinctBy(read => read.Dataset).ToList() is { Count: > 0 } reads
            ? reads.ToDictionary(read => read.Dataset, read => read.Period!) : null;

    // Staged versions get other numbers at the COMMIT. So the view records those before the transaction, and its next refresh is full.
    private ViewState AsStaged(ViewState state, string view, TransactionRecord transaction)
    {
        if (ErasesHistory) throw new WriteConflictException(view);
        if (state.Sources.Select(source => source.Dataset).Append(view).All(name => transaction.Find(name) is null)) return state;
        var sources = state.Sources.Select(source => source.Version is not null && transaction.Find(source.Dataset) is { } table
            ? source with { TableId = table.Id, Version = table.Version } : source);
        return state with { Version = -1, Sources = [.. sources] };
    }
}
