using System.Text.Json;
using DurableTask.Core;
using DurableTask.Core.Exceptions;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.DurableTask.Worker.Shims;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.Durable;
using TaskActivity = DurableTask.Core.TaskActivity;

namespace Pipeline.Embedded.Cluster;

/// <summary>Hands the app's functions to the engine, in the official shims.</summary>
/// <param name="functions">The functions. An unknown name fails its orchestration or activity.</param>
/// <param name="options">The versions that this member runs.</param>
/// <param name="loggers">For orchestrators.</param>
/// <param name="abort">The token of activities; cancelled when the member has waited long enough to stop.</param>
internal sealed class FunctionShims(
    IDurableFunctions functions, TaskHubOptions options, ILoggerFactory loggers, CancellationToken abort)
    : INameVersionObjectManager<TaskOrchestration>, INameVersionObjectManager<TaskActivity>
{
    private readonly DurableTaskShimFactory _factory = new(
        new DurableTaskWorkerOptions
        {
            DataConverter = PayloadCodec.Converter,
            Versioning = new DurableTaskWorkerOptions.VersioningOptions { DefaultVersion = options.DefaultVersion },
        },
        loggers);

    TaskOrchestration INameVersionObjectManager<TaskOrchestration>.GetObject(string name, string? version) =>
        _factory.CreateOrchestration<JsonElement?, object>(
            name, (context, input) => functions.RunOrchestratorAsync(name, new JsonInputContext(context, input?.GetRawText(), loggers)));

    TaskActivity INameVersionObjectManager<TaskActivity>.GetObject(string name, string? version) =>
        _factory.CreateActivity<JsonElement?, JsonElement?>(name, (context, input) => RunActivityAsync(name, version, context, input));

    void INameVersionObjectManager<TaskOrchestration>.Add(ObjectCreator<TaskOrchestration> creator) => throw new NotSupportedException();

    void INameVersionObjectManager<TaskActivity>.Add(ObjectCreator<TaskActivity> creator) => throw new NotSupportedException();

    // SessionAbortedException returns the message to the queue, without using one of the activity's retries.
    private async Task<JsonElement?> RunActivityAsync(string name, string? version, TaskActivityContext context, JsonElement? input)
    {
        if (!options.TakesUp(version ?? ""))
            throw new SessionAbortedException($"Version {version} needs a newer member.");
        try
        {
            var result = await functions.RunActivityAsync(name, context.InstanceId, input?.GetRawText(), abort);
            return result is null ? null : JsonElement.Parse(result);
        }
        catch (Exception e) when (abort.IsCancellationRequested)
        {
            throw new SessionAbortedException("The member is stopping.", e);
        }
    }
}
