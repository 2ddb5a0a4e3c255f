using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Runs a job's checks over its output as it would be after the commit: write, audit, publish.</summary>
internal sealed class OutputChecks(DatasetCatalog datasets, BatchInputs inputs, TimeProvider time)
{
    private readonly QueryPlanner _queries = new QueryPlanner(time).ForGenerated;

    /// <summary>Makes a commit depend on the checks. Where there is nothing to commit, the table must pass them as it is.</summary>
    /// <exception cref="StorageException">It does not.</exception>
    public async Task<TableChange?> GuardAsync(BatchPlan plan, TableChange? change, CancellationToken ct)
    {
        if (plan.Checks is not { } checks) return change;
        if (change is not null) return change with { Audit = after => EnsureAsync(plan, after, ct) };
        await EnsureAsync(plan, await datasets.FindAsync(checks.Dataset, ct), ct);
        return null;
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

    private async Task EnsureAsync(BatchPlan plan, DatasetSnapshot output, CancellationToken ct)
    {
        var failures = new List<string>();
        foreach (var check in plan.Checks!.Checks.Select(DataCheck.Parse))
        {
            List<OpenTable> tables = [new(datasets, output, DataCheck.Checked)];
            if (check.Parent is { } name && plan.Checks.Parents[name] is var parent)
            {
                var rows = parent == output.Name ? output : await datasets.FindAsync(new DatasetVersion(parent), ct);
                tables.Add(new OpenTable(datasets, rows, DataCheck.Referenced));
            }

            if (await FindViolationsAsync(check, tables, plan.Options, ct) is { } found) failures.Add($"'{check.Text}' fails for {found}");
        }

        if (failures.Count > 0)
        {
            throw new StorageException($"Nothing was written to dataset '{output.Name}', because its rows would not pass their checks: "
                + $"{string.Join("; ", failures)}.");
        }
    }

    private async Task<string?> FindViolationsAsync(DataCheck check, List<OpenTable> tables, BatchOptions options, CancellationToken ct)
    {
        QueryPlan query;
        try
        {
            query = await _queries.PlanAsync(
                check.Violations(tables[0].Schema.Columns), [.. tables.Select(table => table.Schema)], null, ct);
        }
        catch (SqlException e)
        {
            throw new StorageException($"The check '{check.Text}' is not valid, so nothing was written: {e.Reason}", e);
        }

        var plan = await BatchPlanner.PlanAsync(new BatchSpec([], query.Sql, null, null, options), tables, query, null, ct);
        using var folder = TaskFolder.Create();
        using var session = TaskSessions.Open(options, folder, time, plan.Threads);
        var input = new TaskInput(session, folder);
        await inputs.AddAsync(input, plan, new JobRun("query", "check"), plan.FinalInputs, ct);
        session.Confine();
        var result = await session.ReadRowsAsync(plan.FinalSql, plan.ResultColumns, 1, ct);
        await inputs.EnsureUnchangedAsync(input, ct);
        return result.Rows is [var row] ? JsonSerializer.Deserialize<string[]>(row)![0] : null;
    }
}
