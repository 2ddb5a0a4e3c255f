using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Runs a job's checks over its output as it would be after the commit: write, audit, publish.</summary>
internal sealed class OutputChecks(DatasetCatalog datasets, TableCommitter committer, BatchInputs inputs, TimeProvider time)
{
    private readonly QueryPlanner _queries = new QueryPlanner(time).ForGenerated;

    /// <summary>Makes a commit depend on the checks. Where there is nothing to commit, the table must pass them as it is.</summary>
    /// <exception cref="StorageException">It does not.</exception>
    public async Task<TableChange?> GuardAsync(BatchPlan plan, TableChange? change, CancellationToken ct)
    {
        if (plan.Checks is not { } checks) return change;
        if (change is null)
        {
            await EnsureAsync(plan, await datasets.FindAsync(checks.Dataset, ct), ct);
            return null;
        }

        // These conditions run outside a plan, so they must pass the planner first.
        List<TableSchema> written = [new(DataCheck.Checked, ParquetCarrier.WithStoredNames(plan.Written()))];
        foreach (var check in change.Added.Count > 0 ? checks.Quarantining() : []) await PlanAsync(check, written, ct);
        var quarantine = new RowQuarantine(datasets, committer, plan, change);
        return await quarantine.SplitAsync(ct) with
        {
            Audit = async after => [.. await EnsureAsync(plan, after, ct), .. await quarantine.CommitAsync(after, ct)],
        };
    }

    /// <summary>Binds checks to the columns that their dataset will have. Errors are added to <paramref name="faults"/>.</summary>
    /// <param name="checks">The checks.</param>
    /// <param name="columns">The columns.</param>
    /// <param name="parentOf">Gives the columns of a referenced table; null if they are not known.</param>
    /// <param name="faults">Collects errors.</param>
    /// <param name="ct">Cancels the work.</param>
    public async Task BindAsync(
        PlannedChecks checks, IReadOnlyList<ColumnSchema> columns, Func<string, IReadOnlyList<ColumnSchema>?> parentOf,
        List<SpecFault> faults, CancellationToken ct)
    {
        foreach (var (index, text) in checks.Checks.Index())
        {
            if (faults.Exists(fault => fault.Pointer == PlannedChecks.Pointer(index))) continue;
            var check = DataCheck.Parse(text);
            var parent = check.Parent is null || checks.Parents[check.Parent] == checks.Dataset ? columns : parentOf(check.Parent);
            if (parent is null) continue;
            try
            {
                await _queries.PlanAsync(
                    check.Violations(columns), [new(DataCheck.Checked, columns), new(DataCheck.Referenced, parent)], null, ct);
            }
            catch (SqlException e)
            {
                faults.Add(new SpecFault(PlannedChecks.Pointer(index), e.Reason));
            }
        }
    }

    private async Task<List<CheckResult>> EnsureAsync(BatchPlan plan, DatasetSnapshot output, CancellationToken ct)
    {
        var failures = new List<string>();
        var results = new List<CheckResult>();
        foreach (var check in plan.Checks!.Checks.Select(DataCheck.Parse).Where(check => check.Action != CheckAction.Quarantine))
        {
            List<OpenTable> tables = [new(datasets, output, DataCheck.Checked)];
            if (check.Parent is { } name && plan.Checks.Parents[name] is var parent)
            {
                var rows = parent == output.Name ? output : await datasets.FindAsync(new DatasetVersion(parent), ct);
                tables.Add(new OpenTable(datasets, rows, DataCheck.Referenced));
            }

            var found = await FindViolationsAsync(check, tables, plan.Options, ct);
            results.Add(new CheckResult(check.Text, check.Action, found?.Count ?? 0));
            if (found is null) continue;
            if (check.Action == CheckAction.Fail) failures.Add($"'{check.Text}' fails for {found.Description}");
            else ReadWarnings.Add([$"The check '{check.Text}' of '{output.Name}' has {ReadReport.Plural(found.Count, "violation")}."]);
        }

        if (failures.Count > 0)
        {
            throw new StorageException($"Nothing was written to dataset '{output.Name}', because its rows would not pass their checks: "
                + $"{string.Join("; ", failures)}.");
        }

        return results;
    }

    private async Task<QueryPlan> PlanAsync(DataCheck check, List<TableSchema> tables, CancellationToken ct)
    {
        try
        {
            return await _queries.PlanAsync(check.Violations(tables[0].Columns), tables, null, ct);
        }
        catch (SqlException e)
        {
            throw new StorageException($"The check '{check.Text}' is not valid, so nothing was written: {e.Reason}", e);
        }
    }

    private async Task<Violations?> FindViolationsAsync(DataCheck check, List<OpenTable> tables, BatchOptions options, CancellationToken ct)
    {
        var query = await PlanAsync(check, tables.ConvertAll(table => table.Schema), ct);
        var plan = await BatchPlanner.PlanAsync(new BatchSpec([], query.Sql, null, null, options), tables, query, null, ct);
        using var folder = TaskFolder.Create();
        using var session = TaskSessions.Open(options, folder, time, plan.Threads);
        var input = new TaskInput(session, folder);
        await inputs.AddAsync(input, plan, new JobRun("query", "check"), plan.FinalInputs, ct);
        session.Confine();
        var result = await session.ReadRowsAsync(plan.FinalSql, plan.ResultColumns, 1, ct);
        await inputs.EnsureUnchangedAsync(input, ct);
        return result.Rows is [var json] && JsonElement.Parse(json) is var row ? new(row[0].GetString()!, row[1].GetInt64()) : null;
    }

    private sealed record Violations(string Description, long Count);
}
