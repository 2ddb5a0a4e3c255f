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
            var model = JsonSerializer.Deserialize<ModelLineage>(json.Span, StoredJson.Options);
            if (model is not { Spec.ValueKind: JsonValueKind.Object })
                return null;
            var isImported = !model.Spec.TryGetProperty("kind", out _);
            var inputs = isImported ? model.Sources : jobs.Use(JsonSerializer.SerializeToUtf8Bytes(model.Spec), owner).Inputs;
            return new DataUse(owner, inputs ?? [], []) { Owner = model.Owner, ReadAt = model.ReadAt ?? model.CreatedAt };
        }
        catch (Exception e) when (e is SpecException or JsonException)
        {
            return null;
        }
    }
}
