using System.Globalization;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Runs the small queries whose results a plan depends on, in one task while the job is planned.</summary>
internal sealed class PlanningQueries(BatchInputs inputs, IDataPolicy policy, TimeProvider time)
{
    // One task reads them. Columns with few values take about a byte a row.
    private const long MaxBytes = 256 << 20;

    private const string Advice = "List the values: PIVOT … ON column IN (…).";

    /// <summary>Reads the values of a PIVOT that lists none, from the plan of a query with one string column.</summary>
    /// <exception cref="SqlException">It reads too much or data with a policy, or it fails.</exception>
    public async Task<IReadOnlyList<string>> ReadPivotValuesAsync(BatchPlan plan, CancellationToken ct)
    {
        // Column names go to plans and the task hub, which no policy covers.
        var read = plan.Tables.Select(table => DataUse.Dataset(table.Dataset)).Distinct();
        var use = new DataUse(DataFlow.Current?.By ?? "query", [.. read], []) { Action = "PIVOT", IsAdmitted = true };
        if (await policy.EnsureAsync(use, ct))
            throw new SqlException(SqlErrorKind.Forbidden, $"Values of data with a residency policy cannot become column names. {Advice}");
        return await ReadAsync(plan, "PIVOT's values", Advice, ct);
    }

    /// <summary>Reads the number of rows that an identity column is to number, from the plan of a query with it as a string.</summary>
    /// <exception cref="SqlException">It reads too much, or it fails.</exception>
    public async Task<long> CountAsync(BatchPlan plan, CancellationToken ct) => long.Parse(
        (await ReadAsync(plan, "the rows for an identity column", "Insert fewer at a time, or supply its values.", ct))[0],
        CultureInfo.InvariantCulture);

    private async Task<IReadOnlyList<string>> ReadAsync(BatchPlan plan, string what, string advice, CancellationToken ct)
    {
        if (plan.FilesOf(plan.FinalInputs).Sum(file => file.Bytes) > MaxBytes)
            throw new SqlException(SqlErrorKind.TooLarge, $"Finding {what} would read over {ByteSize.Format(MaxBytes)}. {advice}");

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
        catch (Exception e) when (e is SqlExecutionException or SqlTimeoutException or SqlMemoryException { IsTransient: false })
        {
            throw new SqlException(SqlErrorKind.Binding, $"Finding {what} has failed: {e.Message}", inner: e);
        }
    }
}
