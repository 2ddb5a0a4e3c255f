using Microsoft.DurableTask;
using Moq;
using Pipeline.Batch;
using Pipeline.Jobs;

namespace Pipeline.Tests.Batch;

/// <summary>The orchestration of a batch job against a mocked context: what it calls, in which order, and how it fails.</summary>
public class BatchOrchestratorTests
{
    private readonly Mock<TaskOrchestrationContext> _context = new();
    private readonly List<(string Name, object? Input)> _calls = [];
    private readonly List<JobState> _shown = [];
    private int _running;
    private int _mostRunning;

    [Fact]
    public async Task Run_UnsplitQuery_IsOneFinalTask()
    {
        Plan(new BatchShape([], 8, 1));
        Tasks(_ => new TaskReport());

        var output = await RunAsync();

        Assert.Equal(["PlanBatch", "RunFinalTask"], _calls.Select(c => c.Name));
        Assert.Equal(3, output.Rows);
        Assert.Equal(1, output.Statistics["tasks"]);
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(9, 0)]
    public async Task Run_StorageFailsAfterTheCommit_CompletesWithOrWithoutItsResult(int failures, int files)
    {
        var attempts = 0;
        Plan(new BatchShape([], 8, 1));
        Activity(_ => attempts++ switch
        {
            0 => new BatchOutcome(new TaskReport(), [], []) { IsUnfinished = true },
            var attempt when attempt < failures => throw new TaskFailedException("RunFinalTask", 1, new IOException()),
            _ => new BatchOutcome(new TaskReport(), [], ["summary"]),
        }, false, null);

        Assert.Equal(files, (await RunAsync()).FileCount);
    }

    [Theory]
    [InlineData(10, 2, 4)]
    [InlineData(10, 0, 10)]
    [InlineData(1_202, 300, 302)]
    public async Task Run_ProbesReportBundles_RunsEachOnceAndCountsTheirSplits(int splits, int bundles, int activities)
    {
        Plan(new BatchShape([new BatchShapeStage("t", splits, false) { Probes = 2 }], 8, 1));
        Tasks(task => task.IsProbe || bundles == 0 ? new TaskReport { Bundles = bundles } : new TaskReport(Tasks: 4), slowly: true);
        _context.Setup(c => c.CallSubOrchestratorAsync<TaskReport>(It.IsAny<TaskName>(), It.IsAny<object>(), It.IsAny<TaskOptions>()))
            .Returns((TaskName _, object chunk, TaskOptions _) => BatchOrchestrator.RunChunkAsync(_context.Object, (BatchChunk)chunk));

        var output = await RunAsync();

        Assert.Equal(Enumerable.Range(0, activities), Called<BatchTaskRef>("RunStageTask").Select(task => task.Index).Order());
        Assert.Equal((splits + 1L, activities + 1L), (output.Statistics["tasks"], output.Statistics["activities"]));
        Assert.Equal(splits + 1, _shown[^1].Progress!.TasksDone);
    }

    [Fact]
    public async Task Run_ProbeFails_StartsNoOtherTask()
    {
        Plan(new BatchShape([new BatchShapeStage("t", 10, false) { Probes = 2 }], 8, 1));
        Tasks(_ => new TaskReport(Error: new JobError("The file is corrupt.")), slowly: true);

        await Assert.ThrowsAsync<JobFailedException>(RunAsync);

        Assert.Equal([0, 1], Called<BatchTaskRef>("RunStageTask").Select(task => task.Index));
    }

    [Fact]
    public async Task Run_FewTasks_ScansThenFinishes()
    {
        Plan(new BatchShape([new BatchShapeStage("flights", 7, true)], 8, 1));
        Tasks(_ => new TaskReport(RowsRead: 10, BytesRead: 100));

        var output = await RunAsync();

        Assert.Equal(Enumerable.Range(0, 7), Called<BatchTaskRef>("RunStageTask").Select(t => t.Index));
        Assert.Single(Called<JobRun>("RunFinalTask"));
        Assert.Equal(70, output.Statistics["rowsRead"]);
        Assert.Equal(new JobProgress("final", 2, 2, 8, 8, 70, 700), _shown[^1].Progress);
    }

    [Theory]
    [InlineData(null, "a0 a1 b0 b1 c0")]
    [InlineData("a0", "a0 a1 b0")]
    public async Task Run_IndependentStages_RunTogetherWithinTheLimitUntilOneFails(string? failing, string started)
    {
        static BatchShapeStage Stage(string name, int tasks, params int[] inputs) => new(name, tasks, false) { DependsOn = inputs };
        static string NameOf(BatchTaskRef task) => $"{task.StageName}{task.Index}";
        Plan(new BatchShape([Stage("a", 2), Stage("b", 2), Stage("c", 1, 0, 1)], 3, 1));
        var runningBesideLast = 0;
        Tasks(task =>
        {
            if (task.StageName == "c") runningBesideLast = _running;
            return new TaskReport(Error: NameOf(task) == failing ? new JobError("It failed.") : null);
        }, slowly: true);

        var error = await Record.ExceptionAsync(RunAsync);

        Assert.Equal(started, string.Join(' ', Called<BatchTaskRef>("RunStageTask").Select(NameOf)));
        Assert.Equal((3, 0), (_mostRunning, runningBesideLast));
        Assert.Equal(failing is not null, error is JobFailedException);
        Assert.Equal(failing is null ? "final" : "a", _shown[^1].Progress.Stage);
    }

    [Fact]
    public async Task Run_PlanGiven_ShowsHowFarItsStagesAreAndTheSlowestTasks()
    {
        Plan(new BatchShape([new BatchShapeStage("scan 1", 7, true)], 8, 1, Plan: [new StageProgress("scan 1", [], 0, 7), new StageProgress("final", ["scan 1"], 0, 1)]));
        Tasks(task => new TaskReport(RowsRead: 10, FetchMs: 1, QueryMs: 10 * task.Index, WriteMs: 2));

        await RunAsync();

        Assert.Equal([("scan 1", 0, 7), ("final", 0, 1)], Shown(_shown.First(s => s.Tasks is not null)));
        Assert.Equal([("scan 1", 7, 7), ("final", 1, 1)], Shown(_shown[^1]));
        Assert.Equal(
            [new TaskTiming("scan 1/6", 63, 10, 0), new TaskTiming("scan 1/5", 53, 10, 0), new TaskTiming("scan 1/4", 43, 10, 0), new TaskTiming("scan 1/3", 33, 10, 0), new TaskTiming("scan 1/2", 23, 10, 0)],
            _shown[^1].Tasks!.Slowest);

        static IEnumerable<(string, int, int)> Shown(JobState state) => state.Tasks!.Stages.Select(s => (s.Name, s.TasksDone, s.TasksTotal));
    }

    [Fact]
    public async Task Run_PlanGiven_ShowsWhatEachStageDid()
    {
        Plan(new BatchShape([new BatchShapeStage("scan 1", 3, true)], 8, 1, Plan: [new StageProgress("scan 1", [], 0, 3), new StageProgress("final", ["scan 1"], 0, 1)]));
        Tasks(task => new TaskReport(Rows: 2, Bytes: 20, RowsRead: 10, BytesRead: 100, QueryMs: 5 * (task.Index + 1), RowsTaken: 1, BytesSpilled: 7));

        await RunAsync();

        Assert.Equal([new StageFigures(33, 300, 6, 60, 30, 15, 21), new StageFigures(0, 0, 3, 0, 0, 0)], _shown[^1].Tasks!.Stages.Select(s => s.Figures));
        Assert.Equal(30, _shown[^1].Progress.RowsRead);
    }

    [Fact]
    public async Task Run_ResultWrittenByStages_TheFinalTaskWritesNoRows()
    {
        Plan(new BatchShape([], 8, 1, Plan: [new StageProgress("final", [], 0, 1)]));
        Activity(_ => new BatchOutcome(new TaskReport(Rows: 3), [], [], IsWrittenBefore: true), false, null);

        var output = await RunAsync();

        Assert.Equal(3, output.Rows);
        Assert.Equal(0, _shown[^1].Tasks!.Stages[0].Figures!.RowsWritten);
    }

    [Theory]
    [InlineData(100, 0, 10, 0, false, null)]
    [InlineData(299, 0, 10, 0, false, null)]
    [InlineData(1_250, 9, 0, 0, false, "read 12 times as much data as the other tasks")]
    [InlineData(100, 9, 1, 0, false, "spent most of its time fetching input")]
    [InlineData(100, 0, 1, 9, false, "spent most of its time writing output")]
    [InlineData(100, 0, 0, 10, false, null)]
    [InlineData(100, 9, 1, 0, true, "exceeded its memory limit and ran in parts")]
    public async Task Run_SlowTask_ShowsTheReasonThatItsFiguresTell(long bytes, long fetchMs, long queryMs, long writeMs, bool isDivided, string? reason)
    {
        Plan(new BatchShape([new BatchShapeStage("scan 1", 4, true)], 8, 1, Plan: [new StageProgress("scan 1", [], 0, 4), new StageProgress("final", ["scan 1"], 0, 1)]));
        Tasks(task => task.Index == 2 ? new TaskReport(BytesRead: bytes, FetchMs: fetchMs, QueryMs: queryMs, WriteMs: writeMs, IsDivided: isDivided) : new TaskReport(BytesRead: 100, QueryMs: 1));

        await RunAsync();

        Assert.Equal(("scan 1/2", reason), (_shown[^1].Tasks!.Slowest[0].Task, _shown[^1].Tasks!.Slowest[0].Reason));
    }

    [Fact]
    public async Task Run_ManyStages_TheStatusStaysSmall()
    {
        var stages = Enumerable.Range(1, 49).Select(i => $"scan {i}").ToList();
        Plan(new BatchShape([.. stages.Select(s => new BatchShapeStage(s, 2, true))], 8, 1, Plan: [.. stages.Select(s => new StageProgress(s, [], 0, 2)), new StageProgress("final", [stages[^1]], 0, 1)]));
        Tasks(_ => new TaskReport(1, 1L << 40, 1L << 40, 1L << 40, 1L << 40, 1L << 30, 1L << 30, 1L << 30));

        await RunAsync();

        Assert.InRange(System.Text.Json.JsonSerializer.Serialize(_shown[^1]).Length * sizeof(char), 1, 16 << 10);
    }

    [Theory]
    [InlineData(32, true, new[] { 32 })]
    [InlineData(33, true, new[] { 33, 2 })]
    [InlineData(5_000, true, new[] { 5_000, 157, 5 })]
    [InlineData(5_000, false, new[] { 5_000 })]
    public void Levels_ManyStates_AreMergedInATree(int tasks, bool merges, int[] expected) =>
        Assert.Equal(expected, new BatchShapeStage("t", tasks, merges).Levels());

    [Fact]
    public async Task Run_ManyTasks_MergesEveryStateOnce()
    {
        Plan(new BatchShape([new BatchShapeStage("t", 100, true)], 8, 1));
        Tasks(_ => new TaskReport());

        await RunAsync();

        Assert.Equal([(1, 0), (1, 1), (1, 2), (1, 3)], Called<BatchTaskRef>("RunMergeTask").Select(t => (t.Level, t.Index)));
    }

    [Fact]
    public async Task Run_ParallelTasks_NeverExceedsTheLimit()
    {
        Plan(new BatchShape([new BatchShapeStage("t", 50, true)], 4, 1));
        Tasks(_ => new TaskReport(), slowly: true);

        await RunAsync();

        Assert.Equal(4, _mostRunning);
    }

    [Fact]
    public async Task Run_WideFanOut_GoesThroughSubOrchestrations()
    {
        Plan(new BatchShape([new BatchShapeStage("t", 600, true)], 512, 1));
        Tasks(_ => new TaskReport());
        _context.Setup(c => c.CallSubOrchestratorAsync<TaskReport>(It.IsAny<TaskName>(), It.IsAny<object>(), It.IsAny<TaskOptions>()))
            .Returns((TaskName name, object input, TaskOptions _) =>
            {
                _calls.Add((name.Name, input));
                return BatchOrchestrator.RunChunkAsync(_context.Object, (BatchChunk)input);
            });

        var output = await RunAsync();

        Assert.Equal([(0, 256, 256), (256, 256, 256), (512, 88, 256)], Called<BatchChunk>("BatchChunk").Select(c => (c.First.Index, c.Count, c.Parallel)));
        Assert.Equal(Enumerable.Range(0, 600), Called<BatchTaskRef>("RunStageTask").Select(t => t.Index).Order());
        Assert.Equal(600 + 19 + 1, output.Statistics["tasks"]);
    }

    [Theory]
    [InlineData(300, 4, 75)]
    [InlineData(1_100, 8, 138)]
    public async Task Run_WideFanOutOnASharedTaskHub_KeepsSeveralEvenSubOrchestrationsRunning(int tasks, int chunks, int maxCount)
    {
        Plan(new BatchShape([new BatchShapeStage("t", tasks, false)], 64, 1) { MinChunks = 4 });
        Tasks(_ => new TaskReport());
        var started = new TaskCompletionSource();
        _context.Setup(c => c.CallSubOrchestratorAsync<TaskReport>(It.IsAny<TaskName>(), It.IsAny<object>(), It.IsAny<TaskOptions>()))
            .Returns(async (TaskName name, object input, TaskOptions _) =>
            {
                _calls.Add((name.Name, input));
                // None runs a task before four have started.
                if (Called<BatchChunk>("BatchChunk").Count() == 4) started.SetResult();
                await started.Task;
                return await BatchOrchestrator.RunChunkAsync(_context.Object, (BatchChunk)input);
            });

        await RunAsync();

        Assert.Equal(chunks, Called<BatchChunk>("BatchChunk").Count());
        Assert.All(Called<BatchChunk>("BatchChunk"), chunk => Assert.True(chunk.Parallel == 16 && maxCount - chunk.Count is 0 or 1));
        Assert.Equal(Enumerable.Range(0, tasks), Called<BatchTaskRef>("RunStageTask").Select(t => t.Index).Order());
    }

    [Fact]
    public async Task Run_TaskWithAnIncurableError_FailsWithItAndStartsNoMore()
    {
        var error = new JobError("The file is damaged.", "scan t/3", "datasets/t/3.parquet", "Upload it again.");
        Plan(new BatchShape([new BatchShapeStage("t", 50, true)], 2, 1));
        Tasks(t => t.Index == 3 ? new TaskReport(Error: error) : new TaskReport(), slowly: true);

        var e = await Assert.ThrowsAsync<JobFailedException>(RunAsync);

        Assert.Equal("Task scan t/3 failed: The file is damaged.", e.Message);
        Assert.Equal(error, _shown[^1].Error);
        Assert.InRange(Called<BatchTaskRef>("RunStageTask").Count(), 4, 5);
        Assert.DoesNotContain(_calls, c => c.Name == "RunFinalTask");
    }

    [Fact]
    public async Task RunChunk_JobCancelledAndOnlyTheParentTerminated_EndsByTheWordOfItsTasks()
    {
        Tasks(t => new TaskReport(Error: t.Index < 10 ? null : new JobError(JobError.Cancelled, $"t/{t.Index}")), slowly: true);

        var sum = await BatchOrchestrator.RunChunkAsync(_context.Object, new BatchChunk(new BatchTaskRef("job1", "run", 0, 0, 0, "t"), 256, 4));

        Assert.True(sum.Error!.IsCancellation);
        Assert.InRange(_calls.Count, 11, 14);
    }

    [Fact]
    public async Task Run_TaskThatFailsEveryTime_FailsWithWhatItSaid()
    {
        Plan(new BatchShape([new BatchShapeStage("t", 2, true)], 2, 1));
        Tasks(t => t.Index == 1
            ? throw new TaskFailedException("RunStageTask", 7, new TaskFailureDetails("IOException", "The disk is full.", null, null, null))
            : new TaskReport());

        var e = await Assert.ThrowsAsync<JobFailedException>(RunAsync);

        Assert.Equal("The disk is full.", e.Error.Message);
        Assert.Equal("t/1", e.Error.Task);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Run_TaskFails_RemovesWhatTasksLeftForEachOther(bool shuffles)
    {
        Plan(new BatchShape([new BatchShapeStage("t", 2, false)], 2, 1, Shuffles: shuffles));
        Tasks(_ => new TaskReport(Error: new JobError("The file is damaged.")));
        _context.Setup(c => c.CallActivityAsync(It.IsAny<TaskName>(), It.IsAny<object>(), It.IsAny<TaskOptions>()))
            .Returns((TaskName name, object input, TaskOptions _) =>
            {
                _calls.Add((name.Name, input));
                throw new TaskFailedException(name.Name, 7, new TaskFailureDetails("IOException", "The disk is full.", null, null, null));
            });

        var e = await Assert.ThrowsAsync<JobFailedException>(RunAsync);

        Assert.Equal("The file is damaged.", e.Error.Message);
        Assert.Equal(shuffles ? 1 : 0, Called<JobRun>("RemoveBatchRemains").Count());
    }

    [Fact]
    public async Task Run_SpecThatNoLongerHolds_FailsWithThePlannersReason()
    {
        Plan(new BatchShape([], 8, 0, new JobError("There is no dataset 'flights'.")));

        var e = await Assert.ThrowsAsync<JobFailedException>(RunAsync);

        Assert.Equal("There is no dataset 'flights'.", e.Message);
        Assert.Equal(["PlanBatch"], _calls.Select(c => c.Name));
    }

    [Fact]
    public async Task Run_EveryActivity_HasARetryPolicy()
    {
        var options = new List<TaskOptions?>();
        Plan(new BatchShape([new BatchShapeStage("t", 3, true)], 2, 1), options);
        Tasks(_ => new TaskReport(), options: options);

        await RunAsync();

        Assert.Equal(5, options.Count);
        Assert.All(options, o => Assert.Equal(5, o?.Retry?.Policy?.MaxNumberOfAttempts));
    }

    [Theory]
    [InlineData(100, 5_000, 5_000)]
    [InlineData(300, null, 300)] // a history of version 1.0
    public async Task Run_ResultOfManyFiles_CountsAllAndListsTheFirst(int listed, int? counted, int files)
    {
        Plan(new BatchShape([], 8, 1));
        Activity(_ => new BatchOutcome(new TaskReport(), [], [.. Enumerable.Repeat("part", listed)]) { FileCount = counted }, false, null);

        var output = await RunAsync();

        Assert.Equal((100, files), (output.Files.Count, output.FileCount));
    }

    private Task<JobOutput> RunAsync()
    {
        _context.Setup(c => c.InstanceId).Returns("job1");
        _context.Setup(c => c.NewGuid()).Returns(Guid.Parse("01234567-89ab-cdef-0123-456789abcdef"));
        _context.Setup(c => c.SetCustomStatus(It.IsAny<object>())).Callback((object state) => _shown.Add((JobState)state));
        // One thing at a time, as a host runs orchestrators.
        var turns = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
        return Task.Factory.StartNew(() => BatchOrchestrator.RunAsync(_context.Object, new JobInput("job1", "test")), default, TaskCreationOptions.None, turns).Unwrap();
    }

    private void Plan(BatchShape shape, List<TaskOptions?>? options = null) => Activity<BatchShape>(_ => shape, false, options);

    private void Tasks(Func<BatchTaskRef, TaskReport> run, bool slowly = false, List<TaskOptions?>? options = null)
    {
        Activity(input => run((BatchTaskRef)input), slowly, options);
        Activity(_ => new BatchOutcome(new TaskReport(Rows: 3), [], ["job1/part-0.parquet"]), slowly, options);
    }

    private void Activity<T>(Func<object, T> run, bool slowly, List<TaskOptions?>? options) =>
        _context.Setup(c => c.CallActivityAsync<T>(It.IsAny<TaskName>(), It.IsAny<object>(), It.IsAny<TaskOptions>()))
            .Returns(async (TaskName name, object input, TaskOptions given) =>
            {
                _calls.Add((name.Name, input));
                options?.Add(given);
                _mostRunning = Math.Max(_mostRunning, ++_running);
                if (slowly)
                    await Task.Yield();
                _running--;
                return run(input);
            });

    private IEnumerable<T> Called<T>(string name) => _calls.Where(c => c.Name == name).Select(c => (T)c.Input!);
}
