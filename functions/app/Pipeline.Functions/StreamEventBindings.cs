using System.Text.Json.Nodes;
using Microsoft.Azure.Functions.Worker.Core.FunctionMetadata;
using Pipeline.Streams;

namespace Pipeline;

/// <summary>
/// Has the host pass on events as the AMQP messages that they are, which <see cref="StreamEventConverter"/> reads. The worker asks for that
/// by itself for its own types alone; others would come as JSON, without their place in the hub.
/// </summary>
internal sealed class StreamEventBindings : IFunctionMetadataTransformer
{
    public string Name => nameof(StreamEventBindings);

    public void Transform(IList<IFunctionMetadata> original)
    {
        foreach (var bindings in original.Where(function => function.EntryPoint?.StartsWith(typeof(HubFunctions).FullName! + ".", StringComparison.Ordinal) == true)
            .Select(function => function.RawBindings).OfType<IList<string>>())
        {
            for (var i = 0; i < bindings.Count; i++)
            {
                if (JsonNode.Parse(bindings[i]) is not JsonObject binding || (string?)binding["type"] != "eventHubTrigger")
                    continue;
                binding["properties"] = new JsonObject { ["supportsDeferredBinding"] = "True" };
                bindings[i] = binding.ToJsonString();
            }
        }
    }
}
