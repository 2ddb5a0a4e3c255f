using System.Reflection;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Azure.Functions.Worker.Core.FunctionMetadata;
using Pipeline.Jobs;

namespace Pipeline;

/// <summary>Writes each <see cref="HubRetryAttribute"/> into the function metadata that the worker reports to the Functions host.</summary>
internal sealed class HubRetryMetadata : IFunctionMetadataTransformer
{
    public string Name => nameof(HubRetryMetadata);

    public void Transform(IList<IFunctionMetadata> original)
    {
        var policies = PipelineModules.Types.SelectMany(type => type.GetMethods()).Where(method => method.IsDefined(typeof(HubRetryAttribute)))
            .ToDictionary(method => method.GetCustomAttribute<FunctionAttribute>()!.Name, method => method.GetCustomAttribute<HubRetryAttribute>()!);
        foreach (var function in original)
        {
            if (!policies.TryGetValue(function.Name!, out var retry))
                continue;
            // A failed cast must stop the worker: without retries, the host would skip the events of a failed batch.
            ((DefaultFunctionMetadata)function).Retry = new DefaultRetryOptions
            {
                MaxRetryCount = retry.MaxRetryCount,
                MinimumInterval = retry.MinimumInterval,
                MaximumInterval = retry.MaximumInterval,
            };
        }
    }
}
