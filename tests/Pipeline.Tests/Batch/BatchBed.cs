using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Postgres;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch;

/// <summary>Runs batch jobs task by task over a folder, as their orchestration does.</summary>
internal sealed class BatchBed : IDisposable
{
    private readonly ServiceProvider _services;

    /// <param name="models">What scores rows.</param>
    /// <param name="over">Puts a layer over the store.</param>
    /// <param name="settings">More settings, such as connections.</param>
    /// <param name="configure">Adds services.</param>
    public BatchBed(
        IRowScorers? models = null, Func<IObjectStore, IObjectStore>? over = null, Dictionary<string, string?>? settings = null,
        Action<IServiceCollection>? configure = null)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(
            new Dictionary<string, string?>(settings ?? []) { [ObjectStoreFactory.StoreRootKey] = Folder.Path }).Build();
        var services = new ServiceCollection().AddSingleton(TimeProvider.System).AddSingleton<IConfiguration>(configuration);
        PostgresDatabases.Register(services, configuration);
        configure?.Invoke(services);
        if (over is not null)
            services.AddSingleton(over(ObjectStoreFactory.Create(configuration)));
        _services = services.AddPipelineStorage(configuration).AddJobs().AddBatch()
            .AddSingleton(models ?? new NoRowScorers()).AddSingleton<BatchActivities>().BuildServiceProvider();
    }

    public TemporaryFolder Folder { get; } = new();

    public DuckDb Duck { get; } = new();

    /// <summary>What the tasks of stages told, in the order in which they ran.</summary>
    public List<(BatchTaskRef Task, TaskReport Report)> Reports { get; } = [];

    public BatchActivities Activities => Get<BatchActivities>();

    public IServiceProvider Services => _services;

    public T Get<T>() where T : notnull => _services.GetRequiredService<T>();

    /// <summary>Writes a file of a dataset as a plain one.</summary>
    public void Add(string path, string sql)
    {
        var file = Folder["datasets", path];
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        Duck.Write(sql, file);
    }

    public Task CheckAsync(string spec)
    {
        var read = JobSpec.Parse(Encoding.UTF8.GetBytes(spec), null);
        return _services.GetServices<IJobKind>().Single(kind => kind.Kind == read.Kind).ValidateAsync(read, default);
    }

    /// <summary>Plans a job, and begins it.</summary>
    public async Task<(JobRun Run, BatchShape Shape)> PlanAsync(string spec, string jobId = "job", string run = "0123456789ab")
    {
        await Get<IObjectStore>().WriteAsync(JobFiles.Container, JobFiles.Spec(jobId), new MemoryStream(Encoding.UTF8.GetBytes(spec)), WriteCondition.None, default);
        var planned = new JobRun(jobId, run);
        return (planned, await Activities.PlanBatch(planned, default));
    }

    /// <summary>Runs all tasks before the last one.</summary>
    public async Task<(JobRun Run, BatchShape Shape)> RunStagesAsync(string spec, string jobId = "job", string run = "0123456789ab")
    {
        var (planned, shape) = await PlanAsync(spec, jobId, run);
        Assert.True(shape.Error is null, $"{shape.Error}");
        for (var stage = 0; stage < shape.Stages.Count; stage++)
            await RunStageAsync(planned, shape, stage);
        return (planned, shape);
    }

    /// <summary>Runs all tasks of a stage, with its merges.</summary>
    /// <returns>How many tasks it had, merges aside.</returns>
    public Task<int> RunStageAsync(JobRun run, BatchShape shape, int stage) =>
        RunStageAsync(Activities, run, shape.Stages[stage], stage, Reports);

    /// <summary>The same with the activities of any app.</summary>
    public static async Task<int> RunStageAsync(
        BatchActivities activities, JobRun run, BatchShapeStage of, int stage, List<(BatchTaskRef Task, TaskReport Report)> reports)
    {
        if (of.Reduces) of = of.With(await LayOutAsync(activities, new BatchTaskRef(run.JobId, run.Run, stage, 0, 0, of.Name), reports));
        foreach (var (level, tasks) in of.Levels().Index())
        {
            for (var task = 0; task < tasks; task++)
            {
                var at = new BatchTaskRef(run.JobId, run.Run, stage, level, task, of.Name);
                var report = await (level == 0 ? activities.RunStageTask(at, default) : activities.RunMergeTask(at, default));
                Assert.True(report.Error is null, $"{report.Error}");
                reports.Add((at, report));
            }
        }

        return of.Tasks;
    }

    /// <summary>Lays a stage out, after the second level of its shuffles if they have one, and returns its number of tasks.</summary>
    public static async Task<int> LayOutAsync(
        BatchActivities activities, BatchTaskRef stage, List<(BatchTaskRef Task, TaskReport Report)> reports)
    {
        var layout = await activities.LayOutPartitions(stage, default);
        Assert.True(layout.Error is null, $"{layout.Error}");
        var relay = stage with { IsRelay = true };
        foreach (var task in Enumerable.Range(0, layout.Relays).Select(index => relay with { Index = index }))
        {
            reports.Add((task, await activities.RunStageTask(task, default)));
            Assert.Null(reports[^1].Report.Error);
        }

        return layout.Relays == 0 ? layout.Tasks : await LayOutAsync(activities, relay, reports);
    }

    public async Task<(BatchShape Shape, BatchOutcome Outcome)> RunAsync(string spec, string jobId = "job", string run = "0123456789ab")
    {
        var (planned, shape) = await RunStagesAsync(spec, jobId, run);
        var outcome = await Activities.RunFinalTask(planned, default);
        Assert.True(outcome.Report.Error is null, $"{outcome.Report.Error}");
        return (shape, outcome);
    }

    /// <summary>Removes what a cancelled job leaves.</summary>
    public Task CleanUpAsync(string jobId = "job") => new JobCleanup(Get<IObjectStore>(), _services.GetServices<IJobRemains>()).RemoveJobFiles(jobId, default);

    /// <summary>The values of an expression over a dataset, sorted.</summary>
    public async Task<IReadOnlyList<string?>> ValuesAsync(string dataset, string sql)
    {
        using var fetcher = new DatasetFetcher(Get<IObjectStore>(), Get<FooterReader>());
        return [.. (await fetcher.RowsAsync(await Get<DatasetCatalog>().OpenAsync(dataset, default), $"CAST({sql} AS VARCHAR)")).Select(r => (string?)r[0]).Order(StringComparer.Ordinal)];
    }

    public void Dispose()
    {
        _services.Dispose();
        Duck.Dispose();
        Folder.Dispose();
    }
}
