using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>A JSON object of the slot ledger, which instances replace under a condition.</summary>
internal sealed class LedgerDocument<T>(IObjectStore store, string path)
    where T : class
{
    /// <returns>Its value, or null if it is missing or corrupt; and the condition under which to replace it.</returns>
    public async Task<(T? Value, WriteCondition Unchanged)> ReadAsync(CancellationToken ct)
    {
        try
        {
            return await store.FindJsonAsync<T>(SlotLedger.Container, path, StoredJson.Options, ct) is var (value, version)
                ? (value, WriteCondition.IfMatch(version))
                : (null, WriteCondition.IfAbsent);
        }
        catch (DamagedObjectException)
        {
            return (null, WriteCondition.None);
        }
    }

    /// <returns>The condition under which to replace it again; null if another instance has replaced it first.</returns>
    public async Task<WriteCondition?> TryWriteAsync(T value, WriteCondition condition, CancellationToken ct)
    {
        using var content = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(value, StoredJson.Options));
        try
        {
            return WriteCondition.IfMatch((await store.WriteAsync(SlotLedger.Container, path, content, condition, ct)).ETag);
        }
        catch (ConditionFailedException)
        {
            return null;
        }
    }
}
