using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Pipeline.Embedded.Durable;
using Pipeline.Embedded.Hosting;

namespace Pipeline.Embedded.Worker;

/// <summary>Runs orchestrators and activities in the worker, for the task hub here.</summary>
internal sealed class WorkerDurableFunctions(FunctionCatalog catalog, WorkerHost worker, WorkerInvoker invoker)
    : IDurableFunctions, IRemoteOrchestrators
{
    // An activity that takes the worker's process down each time would go on doing so for ever.
    private const int MaxAttempts = 3;

    public IReadOnlyCollection<string> OrchestratorNames => catalog.OrchestratorNames;

    public bool HasOrchestrator(string name) => catalog.Orchestrator(name) is not null;

    public bool HasActivity(string name) => catalog.Activity(name) is not null;

    public bool HasEntity(string name) => catalog.Entity(name) is not null;

    public async Task<RemoteTurn> RunTurnAsync(InstanceInfo info, string? input, IReadOnlyList<HistoryEvent> past, IReadOnlyList<HistoryEvent> news)
    {
        try
        {
            var request = OrchestratorMessages.Request(info, input, past, news);
            var answer = await worker.InvokeAsync(info.Name, (function, inputs) => inputs.AddText(function.Bindings[0], request), CancellationToken.None);
            return OrchestratorMessages.Response(TextOf(info.Name, answer), past, news);
        }
        catch (WorkerFailureException e)
        {
            // Not the orchestrator itself, whose failure is an answer, but what stands around it.
            return Failed(e.Message, e.Details);
        }
        catch (NotSupportedException e)
        {
            return Failed(e.Message, TaskFailureDetails.FromException(e));
        }
    }

    public async Task<string?> RunActivityAsync(string name, string instanceId, string? serializedInput, CancellationToken cancellationToken)
    {
        try
        {
            var answer = await InvokeAsync(name, (function, inputs) =>
            {
                invoker.Bind(inputs, function, trigger => inputs.AddText(trigger, serializedInput));
                inputs.Describe([new("instanceId", instanceId)]);
            }, cancellationToken);
            return Json(answer["returnValue"]);
        }
        catch (WorkerFailureException e)
        {
            throw new RemoteTaskException(e.Details);
        }
    }

    public Task<object?> RunOrchestratorAsync(string name, TaskOrchestrationContext context) => throw new NotSupportedException("Orchestrators run in the worker.");

    public async Task<string> RunEntityAsync(string name, string request)
    {
        var answer = await InvokeAsync(name, (function, inputs) => inputs.AddText(function.Bindings[0], request), CancellationToken.None);
        return TextOf(name, answer);
    }

    private static RemoteTurn Failed(string message, TaskFailureDetails details) =>
        new([], null, new OrchestrationCompletion(OrchestrationRuntimeStatus.Failed, message, details), []);

    private async Task<JsonObject> InvokeAsync(string name, Action<WorkerFunction, WorkerInputs> inputs, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await worker.InvokeAsync(name, inputs, cancellationToken);
            }
            catch (WorkerEndedException) when (attempt < MaxAttempts)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
    }

    private static string TextOf(string name, JsonObject answer) =>
        answer["returnValue"]?["string"]?.GetValue<string>() ?? throw new WorkerException($"'{name}' returned no result.");

    private static string? Json(JsonNode? value)
    {
        if (value?["json"] is { } json) return json.GetValue<string>();
        return (value?["string"] ?? value?["bytes"]) is { } text ? JsonSerializer.Serialize(text.GetValue<string>()) : null;
    }
}
