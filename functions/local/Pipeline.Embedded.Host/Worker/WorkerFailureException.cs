using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.DurableTask;

namespace Pipeline.Embedded.Worker;

/// <summary>Code of the app threw in the worker.</summary>
/// <param name="thrown">What was thrown, as the protocol has it.</param>
internal sealed class WorkerFailureException(JsonNode? thrown) : WorkerException(Text(thrown, "message") ?? "The worker gave no reason.")
{
    /// <summary>What was thrown. Of activities the official extension puts it into the message, as JSON.</summary>
    public TaskFailureDetails Details
    {
        get
        {
            try
            {
                if (Message.StartsWith('{') && Read(JsonNode.Parse(Message)) is { } details) return details;
            }
            catch (JsonException)
            {
                // A message like any other.
            }

            return new TaskFailureDetails(Text(thrown, "type") ?? "(unknown)", Message, Text(thrown, "stackTrace"), null, null);
        }
    }

    private static TaskFailureDetails? Read(JsonNode? details) => Text(details, "errorType") is not { } type
        ? null
        : new TaskFailureDetails(type, Text(details, "errorMessage") ?? "", Text(details, "stackTrace"), Read(details!["innerFailure"]), null);

    private static string? Text(JsonNode? node, string name) => node is JsonObject found && found[name] is JsonValue value && value.TryGetValue<string>(out var text) ? text : null;
}
