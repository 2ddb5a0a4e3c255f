using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>Runs SQL as jobs, the way their orchestration does.</summary>
internal static class StatementRuns
{
    /// <summary>The spec of a statement whose tables are the datasets that it names. Other fields replace those.</summary>
    public static async Task<string> SpecAsync(string sql, object? fields = null)
    {
        var more = JsonSerializer.SerializeToNode(fields ?? new { })!.AsObject();
        var spec = JsonNode.Parse(await QuerySpec.MakeAsync(sql, "job", more["parameters"]?.AsObject() ?? [], null, default))!;
        foreach (var (name, value) in more) spec[name] = value?.DeepClone();
        return spec.ToJsonString();
    }

    /// <summary>The spec that is accepted in place of one; null if it stays as it is.</summary>
    public static Task<JsonObject?> ExpandAsync(this BatchBed bed, string spec, bool isStep = false) =>
        bed.Get<ISpecExpander>().ExpandAsync(JobSpec.Parse(Encoding.UTF8.GetBytes(spec), null), isStep, default);

    /// <summary>Why a statement is rejected, whose tables are the datasets that it names.</summary>
    public static async Task<string> RejectionAsync(this BatchBed bed, string sql)
    {
        var spec = await SpecAsync(sql);
        spec = (await bed.ExpandAsync(spec, isStep: true))?.ToJsonString() ?? spec;
        return (await Assert.ThrowsAsync<SpecException>(() => bed.CheckAsync(spec))).Message;
    }

    /// <summary>Runs a job up to the stage that writes to its table, or else to its final task.</summary>
    public static async Task<JobRun> BeginAsync(this BatchBed bed, string sql, object? fields = null)
    {
        var run = await bed.SubmitAsync(sql, fields);
        await bed.RunQueryStagesAsync(run, await bed.Activities.PlanBatch(run, default));
        return run;
    }

    private static async Task RunQueryStagesAsync(this BatchBed bed, JobRun run, BatchShape shape)
    {
        Assert.True(shape.Error is null, $"{shape.Error}");
        foreach (var (index, _) in (await StagesAsync(bed, run)).Where(stage => !WritesTable(stage.Item)))
            await bed.RunStageAsync(run, shape, index);
    }

    /// <summary>Runs the stages that write to a table, and returns the first error.</summary>
    public static async Task<string?> WriteFilesAsync(this BatchBed bed, JobRun run)
    {
        foreach (var (index, stage) in (await StagesAsync(bed, run)).Where(stage => WritesTable(stage.Item)))
        {
            var first = new BatchTaskRef(run.JobId, run.Run, index, 0, 0, stage.Title);
            var layout = await bed.Activities.LayOutPartitions(first, default);
            if (layout.Error is not null) return layout.Error.Message;
            foreach (var task in Enumerable.Range(0, layout.Tasks).Select(number => first with { Index = number }))
            {
                bed.Reports.Add((task, await bed.Activities.RunStageTask(task, default)));
                if (bed.Reports[^1].Report.Error is { } failure) return failure.Message;
            }
        }

        return null;
    }

    /// <summary>Runs the rest of a job, and returns its rows or its error.</summary>
    public static async Task<string> EndAsync(this BatchBed bed, JobRun run)
    {
        if (await bed.WriteFilesAsync(run) is { } failure) return failure;
        return bed.RowsOf(await bed.Activities.RunFinalTask(run, default));
    }

    /// <summary>Stores the spec of a job.</summary>
    public static async Task<JobRun> SubmitAsync(this BatchBed bed, string sql, object? fields = null)
    {
        var id = Guid.NewGuid().ToString("n")[..12];
        var spec = await SpecAsync(sql, fields);
        using var json = new MemoryStream(Encoding.UTF8.GetBytes((await bed.ExpandAsync(spec, isStep: true))?.ToJsonString() ?? spec));
        await bed.Get<IObjectStore>().WriteAsync(JobFiles.Container, JobFiles.Spec($"job-{id}"), json, WriteCondition.None, default);
        return new JobRun($"job-{id}", id);
    }

    /// <summary>Runs a job that has been submitted, a small write in one activity, and returns its rows or its error.</summary>
    public static async Task<string> RunAsync(this BatchBed bed, JobRun run)
    {
        var shape = await bed.Activities.StartBatch(run, default);
        if (shape.Outcome is { } outcome) return bed.RowsOf(outcome);
        await bed.RunQueryStagesAsync(run, shape);
        return await bed.EndAsync(run);
    }

    public static string RowsOf(this BatchBed bed, BatchOutcome outcome)
    {
        if (outcome.Report.Error is { } error) return error.Message;
        var files = string.Join(", ", outcome.Files.Select(file => $"'{bed.Folder[JobFiles.Results, file]}'"));
        var rows = bed.Duck.Rows($"SELECT coalesce(COLUMNS(*)::VARCHAR, '-') FROM read_parquet([{files}])");
        return string.Join(' ', rows.Select(row => string.Join(',', row)).Order(StringComparer.Ordinal));
    }

    /// <summary>Runs a job. A statement returns <c>inserted,updated,deleted,version</c>.</summary>
    public static async Task<string> SqlAsync(this BatchBed bed, string sql, object? fields = null) =>
        await bed.RunAsync(await bed.SubmitAsync(sql, fields));

    /// <summary>Why a job is refused.</summary>
    public static async Task<string> RefusedAsync(this BatchBed bed, string sql, object? fields = null)
    {
        var spec = JsonSerializer.SerializeToNode(fields ?? new { tables = new { t = "t" } })!;
        (spec["kind"], spec["name"], spec["query"]) = ("batch", spec["name"]?.DeepClone() ?? "job", sql);
        var refusal = await Assert.ThrowsAsync<SpecException>(() => bed.CheckAsync(spec.ToJsonString()));
        return string.Join('\n', refusal.Faults.Select(fault => $"{fault.Pointer}: {fault.Detail}"));
    }

    /// <summary>Crashes the rest of a job at one of its writes, and retries it.</summary>
    public static async Task<string> EndDespiteCrashAsync(this BatchBed bed, JobRun run, StorageClient store, int step)
    {
        store.KillAt(step);
        try
        {
            return await bed.EndAsync(run);
        }
        catch (StorageClient.KilledException)
        {
            return await bed.EndAsync(run);
        }
        finally
        {
            store.KillAt(0);
        }
    }

    private static async Task<IEnumerable<(int Index, Stage Item)>> StagesAsync(BatchBed bed, JobRun run) =>
        (await bed.Get<JobPlans>().ReadAsync<BatchPlan>(run, default)).Graph.Index();

    private static bool WritesTable(Stage stage) => stage is RewriteStage or SortRunsStage or CompactStage or ConvertStage;
}
