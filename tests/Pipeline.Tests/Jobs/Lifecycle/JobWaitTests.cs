using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Time.Testing;
using Moq;
using Pipeline.Embedded.Cluster;
using Pipeline.Jobs;

namespace Pipeline.Tests.Jobs;

/// <summary>A request that waits for what comes next of a job.</summary>
public sealed class JobWaitTests
{
    private readonly FakeTimeProvider _time = new() { AutoAdvanceAmount = TimeSpan.Zero };
    private readonly Mock<DurableTaskClient> _client = new("test");
    private readonly TaskCompletionSource<OrchestrationMetadata> _end = new();
    private JobView _job = new("j1", "batch", "n", JobStatus.Running, default, default, new JobProgress("scan"), null, null);
    private JobWait _wait;
    private Func<Task<JobView>> _find;
    private int _reads;

    public JobWaitTests()
    {
        _wait = new JobWait(Topology.SingleProcess, _time);
        _find = () => Task.FromResult(_job);
        _client.Setup(c => c.WaitForInstanceCompletionAsync("j1", It.IsAny<CancellationToken>()))
            .Returns((string _, CancellationToken token) => _end.Task.WaitAsync(token));
    }

    [Fact]
    public async Task ForChange_JobEnds_AnswersAtOnce()
    {
        var answer = WaitAsync(30);
        Assert.False(answer.IsCompleted);

        _job = _job with { Status = JobStatus.Completed };
        _end.SetResult(new OrchestrationMetadata("BatchJob", "j1"));

        Assert.Equal(JobStatus.Completed, (await answer).Status);
    }

    [Fact]
    public async Task ForChange_EndThatTheJobDoesNotShowYet_IsLookedForWithPauses()
    {
        _end.SetResult(new OrchestrationMetadata("BatchJob", "j1"));
        var answer = WaitAsync(30);
        Assert.False(answer.IsCompleted);

        _job = _job with { Status = JobStatus.Completed };
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(JobStatus.Completed, (await answer).Status);
    }

    [Fact]
    public async Task ForChange_ProgressIsMade_AnswersWithinASecond()
    {
        var answer = WaitAsync(30);

        _job = _job with { Progress = new JobProgress("merge") };
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal("merge", (await answer).Progress!.Stage);
    }

    [Fact]
    public async Task ForChange_NewJobOnASharedTaskHub_SeesItsEndWithinTwentyMilliseconds()
    {
        (_wait, _job) = (new JobWait(Topology.Distributed, _time), _job with { CreatedAt = _time.GetUtcNow() });
        var answer = WaitAsync(30);

        _job = _job with { Status = JobStatus.Completed };
        _time.Advance(TimeSpan.FromMilliseconds(20));

        Assert.Equal(JobStatus.Completed, (await answer).Status);
    }

    [Fact]
    public async Task ForChange_NewJobWhoseEndIsSignalled_IsReadOnlyThen()
    {
        var signals = new MemberSignals { HearsAllMembers = true };
        (_wait, _job) = (new JobWait(Topology.Distributed, _time, signals), _job with { CreatedAt = _time.GetUtcNow() });
        var answer = WaitAsync(30);
        _time.Advance(TimeSpan.FromMilliseconds(400));
        Assert.Equal(1, _reads);

        _job = _job with { Status = JobStatus.Completed };
        signals.Publish("j1");

        Assert.Equal((JobStatus.Completed, 2), ((await answer).Status, _reads));
    }

    [Fact]
    public async Task ForChange_SignalOfTheEndIsLost_AnswersWithinASecond()
    {
        _wait = new JobWait(Topology.Distributed, _time, new MemberSignals { HearsAllMembers = true });
        var answer = WaitAsync(30);

        _job = _job with { Status = JobStatus.Completed };
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(JobStatus.Completed, (await answer).Status);
    }

    [Fact]
    public async Task ForChange_NothingHappens_AnswersWhenTheTimeIsOver()
    {
        var answer = WaitAsync(2);

        _time.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal(JobStatus.Running, (await answer).Status);
    }

    [Fact]
    public async Task ForChange_WithoutAWait_AnswersAtOnce() => Assert.Equal(JobStatus.Running, (await WaitAsync(0)).Status);

    [Fact]
    public async Task ForChange_ManyRequestsOnASharedTaskHub_ShareOneLoopAndNothingPollsBesideIt()
    {
        _wait = new JobWait(Topology.Distributed, _time);
        var responses = Enumerable.Range(0, 10).Select(_ => WaitAsync(30)).ToList();

        _job = _job with { Status = JobStatus.Completed };
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.All(await Task.WhenAll(responses), job => Assert.Equal(JobStatus.Completed, job.Status));
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(10 + 1, _reads);
        _client.VerifyNoOtherCalls();
    }

    [Fact]
    public async Task ForChange_TheFirstRequestIsCancelled_TheOthersAreStillServed()
    {
        using var cancel = new CancellationTokenSource();
        var (first, second) = (WaitAsync(30, cancel.Token), WaitAsync(30));

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        _job = _job with { Progress = new JobProgress("merge") };
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal("merge", (await second).Progress!.Stage);
    }

    [Fact]
    public async Task ForChange_JoiningDuringARead_DoesNotGetItsOlderState()
    {
        var first = WaitAsync(30);
        var (began, slow) = (new TaskCompletionSource(), new TaskCompletionSource<JobView>());
        _find = () => began.TrySetResult() ? slow.Task : Task.FromResult(_job);
        _time.Advance(TimeSpan.FromSeconds(1));
        await began.Task;
        _job = _job with { Progress = new JobProgress("final") };
        var second = WaitAsync(2);

        slow.SetResult(_job with { Progress = new JobProgress("merge") });
        Assert.Equal("merge", (await first).Progress!.Stage);
        _time.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal("final", (await second).Progress!.Stage);
    }

    [Fact]
    public async Task ForChange_AReadFails_FailsAllRequests()
    {
        Task[] responses = [WaitAsync(30), WaitAsync(30)];

        _find = () => throw new IOException("No task hub.");
        _time.Advance(TimeSpan.FromSeconds(1));

        foreach (var response in responses)
            await Assert.ThrowsAsync<IOException>(() => response);
    }

    private Task<JobView> WaitAsync(int seconds, CancellationToken cancellationToken = default) => _wait.ForChangeAsync(
        "j1",
        _ =>
        {
            Interlocked.Increment(ref _reads);
            return _find();
        },
        _client.Object, TimeSpan.FromSeconds(seconds), cancellationToken);
}
