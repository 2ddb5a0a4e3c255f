using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Moq;
using Pipeline.Embedded.Durable;
using Pipeline.Jobs;
using Pipeline.Monitoring;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Jobs.Recovery;

/// <summary>Which failures, as the Functions host stores them, the sampling timer restarts.</summary>
public sealed class InstanceShutdownTests
{
    private const string Disposed = "Result: Failure\nException: Cannot access a disposed object.\nObject name: 'IServiceProvider'.";

    private static readonly JobInput s_input = new("job", "job", Kind: "batch") { RunSeed = "s", Restarts = new(0, IsStep: false) };

    private readonly MemoryStore _store = new();

    [Theory]
    [InlineData(Disposed, 1)]
    [InlineData("System.InvalidOperationException: No process is associated with this object.", 1)]
    [InlineData("Cannot access a disposed object.\nObject name: 'FileStream'.", 0)]
    [InlineData($"Pipeline.Jobs.JobFailedException: Task final failed: {Disposed}", 0)]
    public async Task Failure_IsEitherRestartedOrReported(string output, int restarts) =>
        Assert.Equal((restarts, 1 - restarts), await SampleAsync(s_input, output));

    [Fact]
    public async Task Job_OfAnEarlierVersion_IsReported() => Assert.Equal((0, 1), await SampleAsync(s_input with { Restarts = null }));

    [Fact]
    public async Task Step_IsLeftToItsWorkflow() => Assert.Equal((0, 0), await SampleAsync(s_input with { Restarts = new(0, true) }));

    [Fact]
    public async Task Job_ThatWasCancelled_IsNeither()
    {
        await JobCancellation.MarkAsync(_store, "job", DateTimeOffset.UtcNow, default);

        Assert.Equal((0, 0), await SampleAsync(s_input));
    }

    private async Task<(int Restarted, int Reported)> SampleAsync(JobInput input, string output = Disposed)
    {
        var time = TimeProvider.System;
        var failed = new OrchestrationMetadata("BatchJob", "job")
        {
            RuntimeStatus = OrchestrationRuntimeStatus.Failed,
            LastUpdatedAt = time.GetUtcNow(),
            DataConverter = PayloadCodec.Converter,
            SerializedInput = PayloadCodec.Converter.Serialize(input),
            SerializedOutput = output,
        };
        var client = new Mock<DurableTaskClient>("test");
        client.Setup(c => c.GetInstanceAsync("job", true, default)).ReturnsAsync(failed);
        client.Setup(c => c.GetAllInstancesAsync(It.IsAny<OrchestrationQuery>())).Returns((OrchestrationQuery query) => Pageable.Create(
            (_, _) => Task.FromResult(new Page<OrchestrationMetadata>(query.Statuses!.Contains(failed.RuntimeStatus) ? [failed] : []))));
        IJobKind[] kinds = [Mock.Of<IJobKind>(kind => kind.Kind == "batch" && kind.Orchestrator == "BatchJob")];
        var jobs = new JobService(kinds, new JobSpecs(_store, time), _store, new NoDataPolicy(), time);

        var sample = await new JobQueries(jobs, kinds, time).ReadAsync(client.Object, null, default);

        var starts = client.Invocations.Count(call => call.Method.Name == nameof(DurableTaskClient.ScheduleNewOrchestrationInstanceAsync));
        return (starts, sample.Failed.Count);
    }
}
