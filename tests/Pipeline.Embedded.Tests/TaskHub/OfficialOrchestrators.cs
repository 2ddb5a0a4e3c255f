using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.DurableTask.Worker.Grpc;
using Microsoft.DurableTask.Worker.Shims;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Embedded.Durable;
using Pipeline.Embedded.Worker;

namespace Pipeline.Tests.Durable;

/// <summary>
/// The functions of a test with their orchestrators run by the official engine, as it runs them in the worker. Their inputs are integers.
/// </summary>
internal sealed class OfficialOrchestrators(DelegateFunctions functions) : IDurableFunctions, IRemoteOrchestrators
{
    private static readonly ServiceProvider s_services = new ServiceCollection()
        .AddSingleton(new DurableTaskShimFactory(new DurableTaskWorkerOptions { DataConverter = PayloadCodec.Converter }))
        .BuildServiceProvider();

    public IReadOnlyCollection<string> OrchestratorNames => functions.OrchestratorNames;

    public bool HasOrchestrator(string name) => functions.HasOrchestrator(name);

    public bool HasActivity(string name) => functions.HasActivity(name);

    public bool HasEntity(string name) => functions.HasEntity(name);

    public async Task<RemoteTurn> RunTurnAsync(InstanceInfo info, string? input, IReadOnlyList<HistoryEvent> past, IReadOnlyList<HistoryEvent> news)
    {
        // The answer of another process comes later, on another thread.
        await Task.Yield();
        var answer = GrpcOrchestrationRunner.LoadAndRun<int, object>(
            OrchestratorMessages.Request(info, input, past, news), (context, _) => functions.RunOrchestratorAsync(info.Name, context), s_services);
        return OrchestratorMessages.Response(answer, past, news);
    }

    public Task<object?> RunOrchestratorAsync(string name, TaskOrchestrationContext context) => throw new NotSupportedException();

    public Task<string?> RunActivityAsync(string name, string instanceId, string? serializedInput, CancellationToken cancellationToken) =>
        functions.RunActivityAsync(name, instanceId, serializedInput, cancellationToken);

    public Task<string> RunEntityAsync(string name, string request) => functions.RunEntityAsync(name, request);
}
