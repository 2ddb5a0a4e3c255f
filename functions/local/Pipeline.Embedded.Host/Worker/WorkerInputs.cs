using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Pipeline.Embedded.Worker;

/// <summary>What an invocation gives to a function, as the protocol has it.</summary>
/// <param name="invocationId">The invocation's id.</param>
/// <param name="functionId">The function's.</param>
/// <param name="http">Where the process that runs it takes HTTP requests.</param>
internal sealed class WorkerInputs(string invocationId, string functionId, Uri http)
{
    private readonly JsonArray _inputs = [];
    private readonly JsonObject _metadata = [];
    private JsonObject? _retry;

    /// <summary>The invocation's id.</summary>
    public string InvocationId => invocationId;

    /// <summary>Where the process that runs it takes HTTP requests.</summary>
    public Uri Http => http;

    /// <summary>The invocation as a message.</summary>
    public JsonObject Message
    {
        get
        {
            var message = new JsonObject
            {
                ["invocationId"] = invocationId,
                ["functionId"] = functionId,
                ["inputData"] = _inputs,
                ["triggerMetadata"] = _metadata,
                ["traceContext"] = new JsonObject { ["traceParent"] = Activity.Current?.Id ?? "", ["traceState"] = Activity.Current?.TraceStateString ?? "" },
            };
            if (_retry is not null) message["retryContext"] = _retry;
            return message;
        }
    }

    /// <summary>Gives a binding text; null for nothing.</summary>
    public void AddText(JsonNode binding, string? text) => Add(binding, text is null ? [] : new JsonObject { ["string"] = text });

    /// <summary>Gives a binding a value as JSON.</summary>
    public void AddJson(JsonNode binding, object value) => Add(binding, new JsonObject { ["json"] = JsonSerializer.Serialize(value) });

    /// <summary>Gives a binding what the protocol has for it.</summary>
    public void Add(JsonNode binding, JsonObject data) => _inputs.Add(new JsonObject { ["name"] = binding["name"]!.GetValue<string>(), ["data"] = data });

    /// <summary>Says more about what set the function off.</summary>
    public void Describe(IEnumerable<KeyValuePair<string, object?>> data)
    {
        foreach (var (name, value) in data)
        {
            if (value is not null) _metadata[name] = new JsonObject { ["string"] = value as string ?? JsonSerializer.Serialize(value) };
        }
    }

    /// <summary>Says how often the function has been tried before.</summary>
    public void Retry(int count, int limit) => _retry = new JsonObject { ["retryCount"] = count, ["maxRetryCount"] = limit };
}
