using System.Text.Json.Nodes;
using Microsoft.Azure.Functions.Worker.Core.FunctionMetadata;

namespace Pipeline.Api;

/// <summary>Tells the Functions host not to ask for one of its own keys, where the app itself finds out who calls: the host would refuse everybody
/// else before the app is asked.</summary>
internal sealed class OwnSignIn(AccessSettings settings) : IFunctionMetadataTransformer
{
    public string Name => nameof(OwnSignIn);

    public void Transform(IList<IFunctionMetadata> original)
    {
        if (!settings.AppSignsIn)
            return;
        foreach (var bindings in original.Select(function => function.RawBindings).OfType<IList<string>>())
        {
            for (var i = 0; i < bindings.Count; i++)
            {
                // Keys of other levels are those of administrators and of extensions.
                if (JsonNode.Parse(bindings[i]) is not JsonObject binding || !Is(binding, "type", "httpTrigger") || !(binding["authLevel"] is null || Is(binding, "authLevel", "function")))
                    continue;
                binding["authLevel"] = "Anonymous";
                bindings[i] = binding.ToJsonString();
            }
        }
    }

    private static bool Is(JsonObject binding, string property, string value) => string.Equals((string?)binding[property], value, StringComparison.OrdinalIgnoreCase);
}
