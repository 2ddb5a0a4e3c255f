using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Reads the values of a PIVOT that lists none. They decide its columns, so this happens while the job is planned.</summary>
internal sealed class PivotValues(BatchInputs inputs, IDataPolicy policy, TimeProvider time)
{
    // One task reads them. Columns with few values take about a byte a row.
    private const long MaxBytes = 256 << 20;

    private const string Advice = "List the values: PIVOT … ON column IN (…).";

    /// <summary>Runs the plan, in one task, of a query with one string column.</summary>
    /// <exception cref="SqlException">It reads too much or data with a policy, or it fails.</exception>
    public async Task<IReadOnlyList<string>> ReadAsync(BatchPlan plan, CancellationToken ct)
    {
        // Column names go to plans and the task hub, which no policy covers.
        var read = plan.Tables.Select(table => DataUse.Dataset(table.Dataset)).Distinct();
        var use = new DataUse(DataFlow.Current?.By ?? "query", [.. read], []) { Action = "PIVOT", IsAdmitted = true };
        if (await policy.EnsureAsync(use, ct))
            throw new SqlException(SqlErrorKind.Forbidden, $"Values of data with a residency policy cannot become column names. {Advice}");
        if (plan.FilesOf(plan.FinalInputs).Sum(file => file.Bytes) > MaxBytes)
            throw new SqlException(SqlErrorKind.TooLarge, $"Finding PIVOT's values would read over {ByteSize.Format(MaxBytes)}. {Advice}");

        using var folder = TaskFolder.Create();
        using var session = TaskSessions.Open(plan.Options, folder, time, plan.Threads);
        var input = new TaskInput(session, folder);
        await inputs.AddAsync(input, plan, new JobRun("query", "pivot"), plan.FinalInputs, ct);
        session.Confine();
        try
        {
            var rows = await session.ReadRowsAsync(plan.FinalSql, plan.ResultColumns, OpenPivots.MaxValues + 1, ct);
            await inputs.EnsureUnchangedAsync(input, ct);
            return [.. rows.Rows.Select(row => JsonSerializer.Deserialize<string[]>(row)![0])];
        }
        catch (Exception e) when (e is SqlExecutionException or SqlTimeoutException or SqlMemoryException { MayHeal: false })
        {
            throw new SqlException(SqlErrorKind.Binding, $"PIVOT's values cannot be read: {e.Message}", inner: e);
        }
    }
}
