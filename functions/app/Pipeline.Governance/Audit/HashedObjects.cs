using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>A stored value, and the SHA-256 of its JSON in hex.</summary>
/// <param name="Value">The value.</param>
/// <param name="Hash">Its hash; <see cref="HashedObjects.Unknown"/> if that is not the one that was stored with it.</param>
internal sealed record Hashed<T>(T Value, string Hash);

/// <summary>
/// Stores values once, as <c>{"hash": …, "value": …}</c>. Its own hash protects the newest object, which no other refers to yet.
/// </summary>
internal static class HashedObjects
{
    /// <summary>The hash that the first object of a chain has in place of its predecessor's.</summary>
    public const string Origin = "0000000000000000000000000000000000000000000000000000000000000000";

    /// <summary>Stands for the hash of a missing or corrupt object.</summary>
    public const string Unknown = "";

    private const int MaxBytes = 128 << 20;

    public static string HashOf(ReadOnlySpan<byte> json) => Convert.ToHexStringLower(SHA256.HashData(json));

    public static Hashed<T> Create<T>(T value) => new(value, HashOf(JsonSerializer.SerializeToUtf8Bytes(value, StoredJson.Options)));

    /// <returns>False if the path is taken by another value.</returns>
    public static async Task<bool> TryAddAsync<T>(IObjectStore store, string path, Hashed<T> hashed, CancellationToken ct)
    {
        using var content = new MemoryStream();
        content.Write(Encoding.UTF8.GetBytes($$"""{"hash":"{{hashed.Hash}}","value":"""));
        content.Write(JsonSerializer.SerializeToUtf8Bytes(hashed.Value, StoredJson.Options));
        content.Write("}"u8);
        content.Position = 0;
        try
        {
            await store.WriteAsync(AuditLog.Container, path, content, WriteCondition.IfAbsent, ct);
            return true;
        }
        catch (ConditionFailedException)
        {
            // A write that was retried because its response was lost conflicts with itself.
            return (await FindAsync<T>(store, path, ct))?.Hash == hashed.Hash;
        }
    }

    /// <returns>Null if the object is missing or unreadable.</returns>
    public static async Task<Hashed<T>?> FindAsync<T>(IObjectStore store, string path, CancellationToken ct)
    {
        if (await ReadBytesAsync(store, path, ct) is not { } json)
            return null;
        try
        {
            var stored = JsonSerializer.Deserialize<Hashed<JsonElement>>(json, StoredJson.Options);
            if (stored is not { Value.ValueKind: JsonValueKind.Object })
                return null;
            var isIntact = HashOf(JsonMarshal.GetRawUtf8Value(stored.Value)) == stored.Hash;
            return new Hashed<T>(stored.Value.Deserialize<T>(StoredJson.Options)!, isIntact ? stored.Hash : Unknown);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <returns>Null if the object is missing, or larger than any that the log writes.</returns>
    public static async Task<byte[]?> ReadBytesAsync(IObjectStore store, string path, CancellationToken ct)
    {
        try
        {
            await using var stream = await store.OpenReadAsync(AuditLog.Container, path, ct);
            using var content = new MemoryStream();
            var buffer = new byte[4096];
            while (await stream.ReadAsync(buffer, ct) is > 0 and var read)
            {
                if (content.Length + read > MaxBytes)
                    return null;
                content.Write(buffer, 0, read);
            }
            return content.ToArray();
        }
        catch (ObjectNotFoundException)
        {
            return null;
        }
    }
}
