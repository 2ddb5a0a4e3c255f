using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>The datasets that streams write to.</summary>
internal sealed class StreamDatasets(DefinitionStore definitions) : IDatasetWriters
{
    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> DatasetsAsync(CancellationToken cancellationToken)
    {
        var (all, _) = await definitions.ReadAllAsync(cancellationToken);
        return [.. all.SelectMany(stream => Of(stream.Spec)).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
    }

    /// <summary>The datasets that a stream's spec names as its outputs.</summary>
    public static IEnumerable<string> Of(JsonElement spec) => Targets(spec).Select(target => Text(target, "dataset")).OfType<string>();

    /// <summary>The app's own event hubs that a stream's spec names as its outputs.</summary>
    public static IEnumerable<string> HubsOf(JsonElement spec) => Targets(spec).Where(target => Text(target, "connectionSetting") is null).Select(target => Text(target, "hub")).OfType<string>();

    private static IEnumerable<JsonElement> Targets(JsonElement spec)
    {
        var sinks = spec.TryGetProperty("sinks", out var list) && list.ValueKind == JsonValueKind.Array ? list.EnumerateArray().ToList() : [];
        return sinks.Concat(sinks.Select(s => Inner(s, "orders"))).Append(Inner(spec, "late")).Where(target => target.ValueKind == JsonValueKind.Object);
    }

    private static string? Text(JsonElement target, string field) => target.TryGetProperty(field, out var value) ? value.GetString() : null;

    private static JsonElement Inner(JsonElement element, string name) => element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out var inner) ? inner : default;
}
