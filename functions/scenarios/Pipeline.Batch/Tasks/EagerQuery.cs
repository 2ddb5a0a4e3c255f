using System.Diagnostics;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The query of a plan without stages, run into a local file before that plan is stored.</summary>
/// <param name="Plan">The plan.</param>
/// <param name="Run">The job.</param>
/// <param name="Columns">The columns of the file.</param>
/// <param name="Compression">Its codec.</param>
/// <param name="UsesCache">See <see cref="TaskInput.UsesCache"/>.</param>
internal sealed record EagerQuery(BatchPlan Plan, JobRun Run, IReadOnlyList<ColumnSchema> Columns, string Compression, bool UsesCache)
{
    public async Task<TaskReport> WriteAsync(
        string path, BatchInputs inputs, TaskSessions sessions, InstanceMemory.Lease lease, CancellationToken ct)
    {
        var watch = Stopwatch.StartNew();
        using var folder = TaskFolder.Create();
        using var session = sessions.Open(Plan, folder, lease);
        var input = new TaskInput(session, folder) { UsesCache = UsesCache };
        await inputs.AddAsync(input, Plan, Run, Plan.FinalInputs, ct);
        var fetchMs = watch.ElapsedMilliseconds;
        session.Confine(path);
        var written = await session.WriteAsync(Plan.FinalSql, Columns, path, Compression, [], ct);
        await inputs.EnsureUnchangedAsync(input, ct);
        var rows = written.Sum(file => file.Rows);
        return input.Report with { Rows = rows, FetchMs = fetchMs, QueryMs = watch.ElapsedMilliseconds - fetchMs };
    }
}
