using System.Globalization;
using System.Text.Json;

namespace Pipeline.Training;

/// <summary>How a version was trained, as names and values for people to compare.</summary>
internal static class ModelSettings
{
    private const int MaxLength = 200;

    // These do not affect the model, or are shown elsewhere.
    private static readonly HashSet<string> s_omitted =
        ["$schema", "kind", "id", "name", "output", "priority", "requires", "catchUp", "replaceLabel", "data", "label", "features"];

    /// <summary>The settings that the data or a search may have decided.</summary>
    public static Dictionary<string, string> Chosen(ModelDocument model, TrainedModel trained)
    {
        var settings = new Dictionary<string, string>
        {
            ["algorithm"] = model.Model.Algorithm ?? "network",
            ["training"] = trained.Settings,
            ["loss"] = model.Loss,
        };
        if (model.Threshold is { } threshold)
            settings["threshold"] = threshold.Describe(model.Data.Label);
        return settings;
    }

    /// <summary>The label in a version's spec; null for an imported model.</summary>
    public static string? LabelOf(ModelLineage lineage)
    {
        var label = Field(Field(lineage.Spec, "data"), "label");
        return (Field(label, "column") ?? label)?.ToString();
    }

    /// <summary>The chosen settings, and those of the spec; null for an imported model.</summary>
    public static Dictionary<string, string>? Read(ModelLineage lineage, ModelMetrics metrics)
    {
        if (Field(lineage.Spec, "data") is not { ValueKind: JsonValueKind.Object } data)
            return null;
        var settings = metrics.Settings?.ToDictionary() ?? [];
        foreach (var field in lineage.Spec.EnumerateObject().Concat(data.EnumerateObject()).Where(field => !s_omitted.Contains(field.Name)))
        {
            var isString = field.Value.ValueKind == JsonValueKind.String;
            var text = isString ? field.Value.GetString()! : JsonSerializer.Serialize(field.Value, StoredJson.Options);
            if (field.Name != "model" || text != settings.GetValueOrDefault("algorithm"))
                settings.TryAdd(field.Name, text.Length > MaxLength ? $"{text[..MaxLength]}…" : text);
        }
        settings["rows"] = lineage.TrainingSamples.ToString("N0", CultureInfo.InvariantCulture);
        return settings;
    }

    private static JsonElement? Field(JsonElement? parent, string name) =>
        parent is { ValueKind: JsonValueKind.Object } fields && fields.TryGetProperty(name, out var value) ? value : null;
}
