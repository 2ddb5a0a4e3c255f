using System.Text.Json;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Time.Testing;
using Moq;
using Pipeline.Embedded.Durable;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Jobs;

public sealed class JobServiceTests
{
    private static readonly DateTimeOffset s_now = new(2026, 5, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly CancellationToken s_ct = CancellationToken.None;

    private readonly List<OrchestrationMetadata> _instances = [];
    private readonly Mock<DurableTaskClient> _client = new("test");
    private readonly MemoryStore _store = new();
    private readonly JobService _jobs;

    public JobServiceTests()
    {
        var kind = new Mock<IJobKind>();
        kind.SetupGet(k => k.Kind).Returns("batch");
        kind.SetupGet(k => k.Orchestrator).Returns("BatchJob");
        var shortForm = new Mock<IJobKind>();
        shortForm.SetupGet(k => k.Kind).Returns("scoring");
        shortForm.SetupGet(k => k.Orchestrator).Returns("BatchJob");
        shortForm.SetupGet(k => k.FormerOrchestrator).Returns("ScoringJob");
        _client.Setup(c => c.GetAllInstancesAsync(It.IsAny<OrchestrationQuery>())).Returns((OrchestrationQuery query) => Pageable.Create<OrchestrationMetadata>((_, _, _) =>
            Task.FromResult(new Page<OrchestrationMetadata>([.. _instances.Where(i => i.CreatedAt >= query.CreatedFrom && i.CreatedAt <= query.CreatedTo)], null))));
        _client.Setup(c => c.GetInstanceAsync(It.IsAny<string>(), It.IsAny<bool>(), It.IsAny<CancellationToken>()))
            .Returns((string id, bool _, CancellationToken _) => Task.FromResult(_instances.Find(i => i.InstanceId == id)));
        _jobs = new JobService([kind.Object, shortForm.Object], new JobSpecs(_store, TimeProvider.System), _store, Mock.Of<IDataPolicy>(), new FakeTimeProvider(s_now));
    }

    [Fact]
    public async Task List_PageByPage_HasEveryJobOnceAlsoThoseOfTheSameTime()
    {
        // Three at once, one in each of the windows of time that are looked through, and parts of jobs, which are none.
        foreach (var id in new[] { "a", "b", "c" })
            Add("BatchJob", id, s_now.AddMinutes(-30));
        foreach (var (index, hours) in new[] { 0.2, 3, 20, 200, 3_000 }.Index())
        {
            Add("BatchJob", $"d{index}", s_now.AddHours(-hours));
            Add("BatchChunk", $"part{index}", s_now.AddHours(-hours));
        }

        var listed = new List<string>();
        JobPage page;
        string? token = null;
        do
        {
            page = await _jobs.ListAsync(_client.Object, null, null, 1, token, s_ct);
            listed.AddRange(page.Jobs.Select(job => job.Id));
            token = page.ContinuationToken;
        }
        while (token is not null && listed.Count < 100);

        Assert.Equal(["d0", "c", "b", "a", "d1", "d2", "d3", "d4"], listed);
    }

    [Fact]
    public async Task List_JobsMadeWhileTheClockWasAhead_AreThere()
    {
        Add("BatchJob", "now", s_now);
        Add("BatchJob", "hours", s_now.AddHours(5));
        Add("BatchJob", "years", s_now.AddYears(3));

        Assert.Equal(["years", "hours", "now"], (await _jobs.ListAsync(_client.Object, null, null, 10, null, s_ct)).Jobs.Select(job => job.Id));
    }

    [Fact]
    public async Task List_JobsThatHaveCutTheirHistory_StandWhereTheyWereSubmitted()
    {
        // The official task hub takes each new history for a new creation.
        Add("BatchJob", "a", s_now.AddMinutes(-1), submitted: s_now.AddDays(-3));
        Add("BatchJob", "b", s_now.AddHours(-2));
        Add("BatchJob", "c", s_now.AddHours(-1), submitted: s_now.AddHours(-30));
        Add("BatchJob", "d", s_now.AddDays(-2));
        Add("BatchJob", "e", s_now.AddDays(-5));

        var listed = new List<JobView>();
        string? token = null;
        do
        {
            var page = await _jobs.ListAsync(_client.Object, null, null, 2, token, s_ct);
            listed.AddRange(page.Jobs);
            token = page.ContinuationToken;
        }
        while (token is not null && listed.Count < 100);

        Assert.Equal(["b", "c", "d", "a", "e"], listed.Select(job => job.Id));
        Assert.Equal(s_now.AddDays(-3), listed[3].CreatedAt);
        Assert.Equal(s_now.AddDays(-3), (await _jobs.GetAsync(_client.Object, "a", s_ct)).CreatedAt);
    }

    [Fact]
    public async Task Get_JobWhoseTasksHeardOfItsCancellationFirst_IsCanceledAndNotFailed()
    {
        Add("BatchJob", "a", s_now, OrchestrationRuntimeStatus.Failed, new JobError("The job was cancelled.", "scan/3"));
        Add("BatchJob", "b", s_now, OrchestrationRuntimeStatus.Failed, new JobError("The disk is full.", "scan/3"));

        Assert.Equal((JobStatus.Canceled, null), await StandAsync("a"));
        Assert.Equal((JobStatus.Failed, "The disk is full."), await StandAsync("b"));
        Assert.Equal(["a"], (await _jobs.ListAsync(_client.Object, null, JobStatus.Canceled, 10, null, s_ct)).Jobs.Select(job => job.Id));

        async Task<(JobStatus, string?)> StandAsync(string id) => await _jobs.GetAsync(_client.Object, id, s_ct) is var job ? (job.Status, job.Error?.Message) : default;
    }

    [Theory]
    [InlineData(OrchestrationRuntimeStatus.Terminated, null, true)]
    [InlineData(OrchestrationRuntimeStatus.Failed, "The job was cancelled.", true)] // its tasks were quicker
    [InlineData(OrchestrationRuntimeStatus.Failed, "The disk is full.", false)]
    [InlineData(OrchestrationRuntimeStatus.Completed, null, false)] // it was done in this moment
    public async Task Cancel_HoweverTheJobEndsMeanwhile_CleansUpWhereItIsCanceledAndNowhereElse(OrchestrationRuntimeStatus end, string? message, bool isCanceled)
    {
        Add("BatchJob", "a", s_now);
        _client.Setup(c => c.TerminateInstanceAsync("a", It.IsAny<TerminateInstanceOptions>(), s_ct)).Returns(() =>
        {
            _instances.Clear();
            Add("BatchJob", "a", s_now, end, message is null ? null : new JobError(message));
            // The official client says so of an instance that has ended.
            return end == OrchestrationRuntimeStatus.Terminated ? Task.CompletedTask : Task.FromException(new InvalidOperationException("Cannot terminate the orchestration instance 'a'."));
        });

        var error = await Record.ExceptionAsync(() => _jobs.CancelAsync(_client.Object, "a", s_ct));

        Assert.Equal(isCanceled, error is null);
        Assert.True(isCanceled || error is ConflictException, error?.ToString());
        Assert.Equal(isCanceled, await _store.FindAsync(JobFiles.Container, JobFiles.Cancelled("a"), s_ct) is not null);
        _client.Verify(
            c => c.ScheduleNewOrchestrationInstanceAsync(nameof(JobCleanup), "a", It.Is<StartOrchestrationOptions>(options => options.InstanceId == "cleanup-a"), It.IsAny<CancellationToken>()),
            isCanceled ? Times.Once : Times.Never);
    }

    [Fact]
    public async Task Delete_JobThatHasEnded_TakesAllOfItAndNothingElse()
    {
        Add("BatchJob", "a", s_now, OrchestrationRuntimeStatus.Completed);
        foreach (var (container, path) in new[] { ("jobs", "a/spec.json"), ("jobs", "a/1/plan.json"), ("results", "a/1.parquet"), ("jobs", "ab/spec.json"), ("datasets", "d/a~0123456789ab-0.parquet") })
            await _store.WriteAsync(container, path, new MemoryStream([1]), WriteCondition.None, s_ct);

        await _jobs.DeleteAsync(_client.Object, "a", s_ct);

        Assert.Empty(await _store.ListAsync("results", "", s_ct).ToListAsync(s_ct));
        Assert.Equal(["ab/spec.json"], await _store.ListAsync("jobs", "", s_ct).Select(f => f.Path).ToListAsync(s_ct));
        Assert.Single(await _store.ListAsync("datasets", "", s_ct).ToListAsync(s_ct));
        _client.Verify(c => c.PurgeInstanceAsync("a", It.Is<PurgeInstanceOptions>(o => o.Recursive), It.IsAny<CancellationToken>()));
    }

    [Fact]
    public async Task Delete_JobThatRuns_SaysWhatToDoFirst()
    {
        Add("BatchJob", "a", s_now);

        Assert.Equal("Job 'a' is Running. Cancel it before deleting it.", (await Assert.ThrowsAsync<ConflictException>(() => _jobs.DeleteAsync(_client.Object, "a", s_ct))).Message);
    }

    [Fact]
    public async Task Tell_JobThatHasJustBeenAccepted_WaitsForItsStart()
    {
        // What comes before is lost on the official task hub.
        Add("BatchJob", "a", s_now, OrchestrationRuntimeStatus.Pending);
        var log = new List<string>();
        _client.Setup(c => c.WaitForInstanceStartAsync("a", It.IsAny<CancellationToken>())).Callback(() => log.Add("started")).ReturnsAsync(_instances[0]);
        _client.Setup(c => c.RaiseEventAsync("a", "Workers", 3, It.IsAny<CancellationToken>())).Callback(() => log.Add("told")).Returns(Task.CompletedTask);

        await _jobs.TellAsync(_client.Object, "a", "batch", "Workers", 3, s_ct);

        Assert.Equal(["started", "told"], log);
    }

    [Theory]
    [InlineData("3155378975999999999-x")] // the last moment that there is
    [InlineData("0-x")]
    public async Task List_TokenOfAnImpossibleTime_EndsInAPage(string token)
    {
        Add("BatchJob", "a", s_now.AddMinutes(-1));

        Assert.InRange((await _jobs.ListAsync(_client.Object, null, null, 10, token, s_ct)).Jobs.Count, 0, 1);
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("part")] // an orchestration, but none of a job
    [InlineData("../keys")]
    public async Task Get_NoSuchJob_SaysWhereJobsAreListed(string id)
    {
        Add("BatchChunk", "part", s_now);

        var error = await Assert.ThrowsAsync<NotFoundException>(() => _jobs.GetAsync(_client.Object, id, s_ct));

        Assert.Equal($"There is no job '{id}'. GET /api/jobs lists the existing ones.", error.Message);
    }

    [Fact]
    public async Task Get_JobOfAnotherKind_IsNotThere()
    {
        Add("BatchJob", "a", s_now);

        var error = await Assert.ThrowsAsync<NotFoundException>(() => _jobs.GetAsync(_client.Object, "a", "training", s_ct));

        Assert.Equal("There is no training job 'a'. GET /api/jobs?kind=training lists the existing ones.", error.Message);
        Assert.Equal("a", (await _jobs.GetAsync(_client.Object, "a", "batch", s_ct)).Id);
    }

    [Theory]
    [InlineData("BatchJob", null, "batch")]
    [InlineData("BatchJob", "batch", "batch")]
    [InlineData("BatchJob", "scoring", "scoring")]
    [InlineData("ScoringJob", null, "scoring")] // of the version in which it had an orchestrator of its own
    public async Task Get_JobOfAnOrchestratorOfTwoKinds_IsOfItsOwn(string orchestrator, string? told, string kind)
    {
        Add(orchestrator, "a", s_now, kind: told);

        Assert.Equal(kind, (await _jobs.GetAsync(_client.Object, "a", s_ct)).Kind);
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(2_000, true)]
    [InlineData(600, false)] // as version 1.0 stored it
    public async Task GetAndList_CompletedJob_HaveAllColumns(int width, bool mayOffload)
    {
        List<ResultColumn> columns = [.. Enumerable.Range(0, width).Select(i => new ResultColumn($"größe {i}", "DOUBLE"))];
        AddCompleted(mayOffload ? await ResultSchemas.OffloadAsync(_store, "a", columns, s_ct) : columns);

        Assert.Equal(columns, (await _jobs.GetAsync(_client.Object, "a", s_ct)).Output!.Columns);
        Assert.Equal(columns, (await _jobs.ListAsync(_client.Object, null, null, 10, null, s_ct)).Jobs.Single().Output!.Columns);
        Assert.Equal(width == 2_000, await _store.FindAsync(JobFiles.Container, JobFiles.Columns("a"), s_ct) is not null);
    }

    [Fact]
    public async Task Get_WideJobWhoseFilesHaveExpired_StillShows()
    {
        AddCompleted([]);

        Assert.Equal(7, (await _jobs.GetAsync(_client.Object, "a", s_ct)).Output!.Rows);
    }

    private void AddCompleted(IReadOnlyList<ResultColumn> columns) => _instances.Add(new OrchestrationMetadata("BatchJob", "a")
    {
        DataConverter = PayloadCodec.Converter,
        RuntimeStatus = OrchestrationRuntimeStatus.Completed,
        CreatedAt = s_now,
        SerializedOutput = JsonSerializer.Serialize(
            new JobOutput(columns, "results", ["a/0.parquet"], 1, 7, 9, new Dictionary<string, long>())),
    });

    private void Add(
        string name, string id, DateTimeOffset createdAt, OrchestrationRuntimeStatus status = OrchestrationRuntimeStatus.Running, JobError? error = null, DateTimeOffset? submitted = null, string? kind = null) =>
        _instances.Add(new OrchestrationMetadata(name, id)
        {
            DataConverter = PayloadCodec.Converter,
            RuntimeStatus = status,
            CreatedAt = createdAt,
            LastUpdatedAt = createdAt,
            SerializedInput = JsonSerializer.Serialize(new JobInput(id, id, submitted, kind)),
            SerializedCustomStatus = JsonSerializer.Serialize(new JobState(new JobProgress("scan"), error)),
        });
}
