using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>What models were trained on, from the spec that each version stores.</summary>
internal sealed class ModelUses(JobService jobs) : IDataUses
{
    public string Container => ModelFiles.Container;

    public string? OwnerOf(string path) => path.Split('/') is [var name, _, ModelFiles.Lineage] ? $"model {name}" : null;

    public DataUse? Read(string owner, ReadOnlyMemory<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize<ModelLineage>(json.Span, StoredJson.Options) is { Spec.ValueKind: JsonValueKind.Object } model
                ? new DataUse(owner, jobs.Use(JsonSerializer.SerializeToUtf8Bytes(model.Spec), owner).Inputs, []) : null;
        }
        catch (Exception e) when (e is SpecException or JsonException)
        {
            return null; // An imported model has no job's spec.
        }
    }
}
