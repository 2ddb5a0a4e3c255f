using System.Text;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Moq;
using Pipeline.Batch;
using Pipeline.Embedded.Durable;
using Pipeline.Governance;
using Pipeline.Grid;
using Pipeline.Jobs;
using Pipeline.Simulation;
using Pipeline.Storage;
using Pipeline.Tests.Storage;
using Pipeline.Training;
using Pipeline.Uploads;

namespace Pipeline.Tests.Jobs;

/// <summary>After a crash, Azure's task hub repeats an orchestration's first turn, with another time and other GUIDs.</summary>
public sealed class RunIdTests
{
    private static readonly DateTime s_now = new(2026, 5, 1, 12, 0, 0, DateTimeKind.Utc);
    private static readonly Guid s_guid = Guid.Parse("01234567-89ab-cdef-0123-456789abcdef");

    private static readonly Dictionary<string, Func<TaskOrchestrationContext, string, Task>> s_orchestrators = new()
    {
        [BatchOrchestrator.Name] = (context, input) => BatchOrchestrator.RunAsync(context, Read<JobInput>(input)),
        [ImportOrchestrator.Name] = (context, input) => ImportOrchestrator.RunAsync(context, Read<JobInput>(input)),
        [TotalsOrchestrator.Name] = (context, input) => TotalsOrchestrator.RunAsync(context, Read<JobInput>(input)),
        [SubjectOrchestrator.Name] = (context, input) => SubjectOrchestrator.RunAsync(context, Read<JobInput>(input)),
        [WorkflowOrchestrator.Name] = (context, input) => WorkflowOrchestrator.RunAsync(context, Read<JobInput>(input)),
        [GridOrchestrator.Name] = (context, input) => GridOrchestrator.RunAsync(context, Read<GridInput>(input)),
        [SimulationOrchestrator.Name] = (context, input) => SimulationOrchestrator.RunAsync(context, Read<SimulationInput>(input)),
        [TrainingOrchestrator.Name] = (context, input) => TrainingOrchestrator.RunAsync(context, Read<TrainingInput>(input)),
    };

    public static TheoryData<string> Orchestrators => [.. s_orchestrators.Keys];

    [Theory]
    [MemberData(nameof(Orchestrators))]
    public async Task FirstTurn_Repeated_SchedulesTheSameTask(string orchestrator)
    {
        var input = await SubmitAsync(Topology.Distributed);

        var first = await FirstTaskAsync(orchestrator, input, Guid.NewGuid(), s_now);

        Assert.Equal(first, await FirstTaskAsync(orchestrator, input, Guid.NewGuid(), s_now.AddMinutes(1)));
    }

    [Theory]
    [MemberData(nameof(Orchestrators))]
    public async Task FirstTurn_OfAnotherSubmissionOrInstance_NamesAnotherRun(string orchestrator)
    {
        var input = await SubmitAsync(Topology.Distributed);

        var first = await FirstTaskAsync(orchestrator, input, s_guid, s_now);

        Assert.NotEqual(first.Run, (await FirstTaskAsync(orchestrator, await SubmitAsync(Topology.Distributed), s_guid, s_now)).Run);
        Assert.NotEqual(first.Run, (await FirstTaskAsync(orchestrator, input, s_guid, s_now, instance: "restarted")).Run);
    }

    [Theory]
    [MemberData(nameof(Orchestrators))]
    public async Task FirstTurn_InputOfASingleProcess_TakesTheRunFromTheContext(string orchestrator)
    {
        var expected = new JobRun("job", orchestrator == GridOrchestrator.Name ? "012345" : "0123456789ab", s_now);

        Assert.Equal(expected, await FirstTaskAsync(orchestrator, await SubmitAsync(Topology.SingleProcess), s_guid, s_now));
    }

    [Fact]
    public async Task FirstTurn_AfterTheJobWasCancelled_LeavesItCancelled()
    {
        var (store, input) = (new MemoryStore(), await SubmitAsync(Topology.Distributed));
        var submittedAt = Read<JobInput>(input).SubmittedAt!.Value;
        await JobCancellation.MarkAsync(store, "job", submittedAt.AddSeconds(30), CancellationToken.None);

        var run = await FirstTaskAsync(BatchOrchestrator.Name, input, s_guid, submittedAt.AddMinutes(1).UtcDateTime);
        await JobCancellation.ForgetAsync(store, "job", run.StartedAt, CancellationToken.None);

        Assert.Equal([JobFiles.Cancelled("job")], store.Paths(JobFiles.Container));
    }

    private static T Read<T>(string json) => PayloadCodec.Converter.Deserialize<T>(json)!;

    private static async Task<string> SubmitAsync(Topology topology)
    {
        var kind = Mock.Of<IJobKind>(k => k.Kind == "batch" && k.Orchestrator == BatchOrchestrator.Name);
        Mock.Get(kind).Setup(k => k.Use(It.IsAny<JobSpec>(), It.IsAny<string>())).Returns(new DataUse("test", [], []));
        await using var services = new ServiceCollection().AddSingleton<IObjectStore>(new MemoryStore()).AddSingleton(TimeProvider.System)
            .AddSingleton<IDataPolicy, NoDataPolicy>().AddSingleton(kind).AddSingleton(topology).AddJobs().BuildServiceProvider();
        var client = new Mock<DurableTaskClient>("test");
        var spec = Encoding.UTF8.GetBytes("""{ "kind": "batch", "name": "test" }""");
        await services.GetRequiredService<JobService>().SubmitAsync(client.Object, spec, "job", CancellationToken.None);
        var start = client.Invocations.Single(call => call.Method.Name == nameof(DurableTaskClient.ScheduleNewOrchestrationInstanceAsync));
        return PayloadCodec.Converter.Serialize(start.Arguments[1])!;
    }

    private static async Task<JobRun> FirstTaskAsync(string orchestrator, string input, Guid guid, DateTime now, string instance = "job")
    {
        var context = new Mock<TaskOrchestrationContext>();
        context.Setup(c => c.InstanceId).Returns(instance);
        context.Setup(c => c.NewGuid()).Returns(guid);
        context.Setup(c => c.CurrentUtcDateTime).Returns(now);
        context.Setup(c => c.CallActivityAsync<It.IsAnyType>(It.IsAny<TaskName>(), It.IsAny<object>(), It.IsAny<TaskOptions>()))
            .Throws<EndOfStreamException>();
        await Assert.ThrowsAsync<EndOfStreamException>(() => s_orchestrators[orchestrator](context.Object, input));
        var call = context.Invocations.Single(call => call.Method.Name == nameof(TaskOrchestrationContext.CallActivityAsync));
        return Read<JobRun>(PayloadCodec.Converter.Serialize(call.Arguments[1])!);
    }
}
