using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>What streams read and write, by their definitions.</summary>
internal sealed class StreamUses : IDataUses
{
    public string Container => DefinitionStore.Container;

    /// <summary>What a stream reads and writes.</summary>
    public static DataUse Of(StreamDefinition stream)
    {
        var tables = stream.Spec.TryGetProperty("tables", out var all) && all.ValueKind == JsonValueKind.Object
            ? all.EnumerateObject().Select(table => DataUse.Dataset(table.Value.GetString()!)) : [];
        string[] models = stream.Model is { } model ? [DataUse.Model(model.Model)] : [];
        var use = new DataUse(
            CompiledStream.OwnerOf(stream.Name),
            [.. tables, .. stream.Hubs.Select(ViewHub.SubjectOf), .. models],
            [.. StreamDatasets.Of(stream.Spec).Select(DataUse.Dataset), .. StreamDatasets.HubsOf(stream.Spec).Select(DataUse.Hub)])
        {
            Owner = stream.Owner,
            FormerSubjects = stream.FormerSubjects ?? [],
        };
        return DefinedBy.AddTo(use, DefinedBy.Of(stream.Spec));
    }

    /// <summary>The datasets and models that a stream has used, and no longer does after an update; null for none.</summary>
    public static IReadOnlyList<string>? FormerSubjects(StreamDefinition before, StreamDefinition after)
    {
        var former = Of(before).Subjects.Union(before.FormerSubjects ?? []).Except(Of(after).Subjects)
            .Where(subject => !DataUse.IsHub(subject)).ToList();
        return former.Count > 0 ? former : null;
    }

    public string? OwnerOf(string path) => DefinitionStore.NameOf(path) is { } name ? CompiledStream.OwnerOf(name) : null;

    public DataUse? Read(string owner, ReadOnlyMemory<byte> json)
    {
        try
        {
            if (JsonSerializer.Deserialize<StreamDefinition>(json.Span, StoredJson.Options) is not { Spec.ValueKind: JsonValueKind.Object } stream)
                return null;
            return Of(stream) with { By = owner };
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
