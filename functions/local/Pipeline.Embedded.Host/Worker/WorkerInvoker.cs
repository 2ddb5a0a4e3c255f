using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Embedded.EventHubs.Trigger;
using Pipeline.Embedded.Hosting;
using Pipeline.Embedded.Triggers;

namespace Pipeline.Embedded.Worker;

/// <summary>Runs the functions of triggers in the worker: translates what the trigger found into what the official host sends.</summary>
/// <param name="worker">The worker.</param>
/// <param name="http">Passes HTTP requests on.</param>
/// <param name="durableClient">What a parameter with [DurableClient] is given.</param>
/// <param name="blobConnection">The setting that names the account of blobs.</param>
internal sealed class WorkerInvoker(WorkerHost worker, HttpForwarder http, Func<object> durableClient, string blobConnection)
{
    /// <summary>Runs a function, and for an HTTP request writes its response.</summary>
    public async Task RunAsync(FunctionContext context)
    {
        var call = (EmbeddedFunctionContext)context;
        Task? forwarding = null;
        var answering = worker.InvokeAsync(call.Function.Name, (function, inputs) =>
        {
            Fill(inputs, function, call);
            if (call.TriggerData is HttpContext request) forwarding = http.ForwardAsync(request, inputs.Http, inputs.InvocationId);
        }, call.CancellationToken);
        try
        {
            await answering;
        }
        catch (WorkerEndedException) when (forwarding is not null)
        {
            // All that matters is whether the response is whole.
        }
        finally
        {
            if (forwarding is not null) await forwarding;
        }
    }

    /// <summary>Gives a function its task hub client, if it has one, and its trigger.</summary>
    public void Bind(WorkerInputs inputs, WorkerFunction function, Action<JsonNode> addTrigger)
    {
        foreach (var binding in function.Bindings.Where(binding => binding["direction"]?.GetValue<string>() == "In"))
        {
            if (binding["type"]!.GetValue<string>() == "durableClient") inputs.AddText(binding, JsonSerializer.Serialize(durableClient()));
            else addTrigger(binding);
        }
    }

    private void Fill(WorkerInputs inputs, WorkerFunction function, EmbeddedFunctionContext call)
    {
        Bind(inputs, function, trigger => Trigger(inputs, trigger, call.TriggerData));
        inputs.Describe(call.BindingContext.BindingData);
        if (call.Function.Retry is { } retry) inputs.Retry(call.Retries, retry.MaxRetries);
    }

    private void Trigger(WorkerInputs inputs, JsonNode binding, object data)
    {
        switch (data)
        {
            case HttpContext:
                // The request itself goes to the worker's own server.
                inputs.Add(binding, new JsonObject { ["http"] = new JsonObject() });
                break;
            case TimerInfo timer:
                inputs.AddJson(binding, timer);
                break;
            case BlobTriggerInput blob:
                var place = new { Connection = blobConnection, ContainerName = blob.Object.Container, BlobName = blob.Object.Path };
                inputs.Add(binding, new JsonObject { ["modelBindingData"] = Model("AzureStorageBlobs", "application/json", JsonSerializer.SerializeToUtf8Bytes(place)) });
                break;
            case EventBatch batch:
                var events = batch.Events.Select(received => Model("AzureEventHubsEventData", "application/octet-stream", received.ToEventData().GetRawAmqpMessage().ToBytes()));
                inputs.Add(binding, binding["cardinality"]?.GetValue<string>() == "Many"
                    ? new JsonObject { ["collectionModelBindingData"] = new JsonObject { ["modelBindingData"] = new JsonArray([.. events]) } }
                    : new JsonObject { ["modelBindingData"] = events.Single() });
                break;
            default:
                throw new NotSupportedException($"'serve --worker' cannot forward a {data.GetType().Name}.");
        }
    }

    private static JsonObject Model(string source, string type, BinaryData content) => Model(source, type, content.ToMemory().Span);

    private static JsonObject Model(string source, string type, ReadOnlySpan<byte> content) =>
        new() { ["version"] = "1.0", ["source"] = source, ["contentType"] = type, ["content"] = Convert.ToBase64String(content) };
}
