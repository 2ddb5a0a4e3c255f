using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>
/// Shares among instances when a sign-in or read was last recorded. It is a hash table of fixed size in the store, so it needs no
/// cleanup. A collision, a race or a failed write only causes an extra record.
/// </summary>
internal sealed class RecentRecords(IObjectStore store, TimeProvider time)
{
    // 4,096 slots.
    private const int SlotDigits = 3;

    /// <summary>How long ago any instance recorded something; null if that is unknown.</summary>
    public async Task<TimeSpan?> AgeAsync((string Who, string What, string Subject) key, CancellationToken cancellationToken)
    {
        var hash = Hash(key);
        try
        {
            var slot = (await store.FindJsonAsync<Slot>(AuditLog.Container, PathOf(hash), StoredJson.Options, cancellationToken))?.Value;
            // The writer's clock may be ahead; a time far in the future must not suppress records.
            return slot?.Key == hash ? (time.GetUtcNow() - slot.At).Duration() : null;
        }
        catch (DamagedObjectException)
        {
            return null;
        }
    }

    /// <summary>Notes that something has just been recorded.</summary>
    public async Task AddAsync((string Who, string What, string Subject) key, CancellationToken cancellationToken)
    {
        var hash = Hash(key);
        using var content = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(new Slot(hash, time.GetUtcNow()), StoredJson.Options));
        try
        {
            await store.WriteAsync(AuditLog.Container, PathOf(hash), content, WriteCondition.None, cancellationToken);
        }
        catch (Exception e) when (e is StorageException or IOException)
        {
            // Other instances record it again.
        }
    }

    private static string Hash((string Who, string What, string Subject) key) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{key.Who}\0{key.What}\0{key.Subject}")));

    private static string PathOf(string hash) => $"recent/{hash[..SlotDigits]}.json";

    private sealed record Slot(string Key, DateTimeOffset At);
}
