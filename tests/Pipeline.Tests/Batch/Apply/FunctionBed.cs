using Microsoft.Extensions.DependencyInjection;
using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Tests.Batch.Statements;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Apply;

/// <summary>An app over remote storage with one batch function, which is named <c>f</c>.</summary>
internal sealed class FunctionBed(Delegate function, Action<IServiceCollection>? configure = null) : IDisposable
{
    public BatchBed Bed { get; } = new(over: store => StorageClient.Remote(store), configure: services =>
    {
        services.AddBatchFunction("f", function);
        configure?.Invoke(services);
    });

    /// <summary>The section <c>apply</c> for some groups.</summary>
    public static object By(params string[] by) => new { function = "f", by, tasks = 2 };

    /// <summary>Runs a job into the table <c>result</c>, each task twice, and returns its first error.</summary>
    public async Task<JobError?> TryAsync(string query, object apply, object? options = null, params string[] partitionBy)
    {
        var output = new { dataset = "result", mode = "replace", partitionBy };
        var run = await Bed.SubmitAsync(query, new { apply, output, options = options ?? new { } });
        var shape = await Bed.Activities.PlanBatch(run, default);
        if (shape.Error is not null) return shape.Error;
        for (var stage = 0; stage < shape.Stages.Count - 1; stage++) await Bed.RunStageAsync(run, shape, stage);
        if (shape.Stages is [.., var last])
        {
            var first = new BatchTaskRef(run.JobId, run.Run, shape.Stages.Count - 1, 0, 0, last.Name);
            var tasks = last.Reduces ? await BatchBed.LayOutAsync(Bed.Activities, first, []) : last.Tasks;
            for (var attempt = 0; attempt < 2 * tasks; attempt++)
            {
                if ((await Bed.Activities.RunStageTask(first with { Index = attempt / 2 }, default)).Error is { } error) return error;
            }
        }

        return (await Bed.Activities.RunFinalTask(run, default)).Report.Error;
    }

    /// <summary>Checks that the table has the columns, types and rows that DuckDB gives for a query.</summary>
    public async Task AssertResultAsync(string expected)
    {
        const string Columns = "select column_name, column_type from";
        Assert.Equal(await RunAsync($"{Columns} (describe {expected})"), await RunAsync($"{Columns} (describe from result)"));
        var differences = $"(from result except all ({expected})) union all (({expected}) except all from result)";
        Assert.Equal("", await RunAsync($"select d::text from ({differences}) d limit 4"));
    }

    public void Dispose() => Bed.Dispose();

    private async Task<string> RunAsync(string query) => await Bed.RunAsync(await Bed.SubmitAsync(query));
}
