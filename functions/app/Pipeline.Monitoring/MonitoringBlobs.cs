using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Monitoring;

/// <summary>JSON documents in the monitoring container.</summary>
internal static class MonitoringBlobs
{
    /// <summary>A document; null if it is missing or corrupt, so that monitoring starts over instead of failing for good.</summary>
    public static async Task<T?> ReadOrDefaultAsync<T>(this IObjectStore store, string path, CancellationToken cancellationToken)
        where T : class =>
        await store.TryReadAllAsync(MonitoringServices.Container, path, cancellationToken) is { } json ? ParseOrDefault<T>(json) : null;

    public static Task WriteJsonAsync<T>(this IObjectStore store, string path, T value, CancellationToken cancellationToken)
    {
        var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(value, StoredJson.Options));
        return store.WriteAsync(MonitoringServices.Container, path, json, WriteCondition.None, cancellationToken);
    }

    /// <summary>A document; null if it is corrupt.</summary>
    public static T? ParseOrDefault<T>(ReadOnlySpan<byte> json)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize<T>(json, Strict);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static JsonSerializerOptions Strict { get; } = new(StoredJson.Options)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };
}
