using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>What streams read and write, by their definitions.</summary>
internal sealed class StreamUses : IDataUses
{
    public string Container => DefinitionStore.Container;

    public string? OwnerOf(string path) => DefinitionStore.NameOf(path) is { } name ? CompiledStream.OwnerOf(name) : null;

    public DataUse? Read(string owner, ReadOnlyMemory<byte> json)
    {
        try
        {
            if (JsonSerializer.Deserialize<StreamDefinition>(json.Span, StoredJson.Options) is not { Spec.ValueKind: JsonValueKind.Object } stream)
                return null;
            var tables = stream.Spec.TryGetProperty("tables", out var all) ? all.EnumerateObject().Select(table => DataUse.Dataset(table.Value.GetString()!)) : [];
            return new DataUse(
                owner,
                [.. tables, .. stream.Hubs.Select(DataUse.Hub), .. stream.Model is { } model ? [DataUse.Model(model.Model)] : Array.Empty<string>()],
                [.. StreamDatasets.Of(stream.Spec).Select(DataUse.Dataset), .. StreamDatasets.HubsOf(stream.Spec).Select(DataUse.Hub)]);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
