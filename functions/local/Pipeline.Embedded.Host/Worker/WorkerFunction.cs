using System.Text.Json.Nodes;

namespace Pipeline.Embedded.Worker;

/// <summary>A function as the worker lists it.</summary>
/// <param name="Id">The id by which it is called.</param>
/// <param name="Name">Its name.</param>
/// <param name="Bindings">What the host gives it and takes from it: its trigger first, as function.json has them.</param>
internal sealed record WorkerFunction(string Id, string Name, IReadOnlyList<JsonNode> Bindings)
{
    /// <summary>The retry policy that the worker reports; null for none.</summary>
    public JsonNode? Retry { get; private init; }

    /// <summary>Reads a function out of the worker's list.</summary>
    public static WorkerFunction Of(JsonNode metadata) => new(
        metadata["functionId"]!.GetValue<string>(),
        metadata["name"]!.GetValue<string>(),
        [.. metadata["rawBindings"]!.AsArray().Select(binding => JsonNode.Parse(binding!.GetValue<string>())!)])
    {
        Retry = metadata["retryOptions"],
    };
}
