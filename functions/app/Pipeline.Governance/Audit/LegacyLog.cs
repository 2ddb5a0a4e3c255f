using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>The last record of the legacy log.</summary>
/// <param name="Number">Its number; 0 if the log is empty.</param>
/// <param name="Hash">Its SHA-256, in hex.</param>
internal sealed record LegacyEnd(long Number, string Hash);

/// <summary>Reads the one chain that all instances shared up to version 1.3: an object for each record, and a mark of the end.</summary>
internal sealed class LegacyLog(IObjectStore store)
{
    /// <summary>Its number among the chains. Members that are not upgraded yet still append to it, so it is never closed.</summary>
    public const long Chain = 0;

    private const string EndMark = "end.json";

    private readonly NumberedObjects _records = new(store, "log/", separator: "");

    /// <summary>Finds the end. The mark may be behind, and version 1.0 wrote none.</summary>
    public async Task<LegacyEnd> FindEndAsync(CancellationToken ct)
    {
        var marked = await ReadMarkAsync(ct);
        var last = marked is null ? await _records.ListLastAsync(ct) : await _records.FindLastAsync(marked.Number, ct);
        if (marked?.Number >= last)
            return marked;
        return last == 0 ? new LegacyEnd(0, HashedObjects.Origin) : new LegacyEnd(last, (await ReadAsync(last, ct)).Hash);
    }

    /// <summary>The number of the last record, with a single request if none was added.</summary>
    public async Task<long> FindLastAsync(long known, CancellationToken ct) =>
        await _records.ExistsAsync(known + 1, ct) ? await _records.FindLastAsync(known, ct) : known;

    /// <summary>Reads a record as a batch of <see cref="Chain"/>; null if it is missing or unreadable.</summary>
    public async Task<Hashed<AuditBatch>?> FindBatchAsync(long number, CancellationToken ct) =>
        await ReadAsync(number, ct) is ({ } record, var hash)
            ? new(new AuditBatch(Chain, record.Number, record.Previous, record.Region, [new BatchRecord(record.At, record.Entry)]), hash)
            : null;

    /// <summary>Reads and verifies the records after one up to another, newest first.</summary>
    /// <returns>The records, and the number of the newest that is missing or was changed.</returns>
    public async Task<(List<AuditRecord> Records, long? Broken)> ReadAsync(LegacyEnd end, long after, long last, CancellationToken ct)
    {
        var (records, broken) = (new List<AuditRecord>(), (long?)null);
        // The next page cannot check its first record against this page's last, so this page reads it too.
        var numbers = ConcurrentRequests.Range(Math.Max(0, after - 1), last);
        var stored = await ConcurrentRequests.SelectAsync(numbers, number => ReadAsync(number, ct), ct);
        var expected = last == end.Number ? end.Hash : null;
        foreach (var (number, (record, hash)) in numbers.Zip(stored).Reverse())
        {
            var isLinked = (expected is null || hash == expected) && (number > 1 || record?.Previous == HashedObjects.Origin);
            if (record?.Number != number || !isLinked)
                broken ??= number;
            if (record is not null && number > after)
                records.Add(record);
            expected = record?.Previous;
        }
        return (records, broken);
    }

    private async Task<(AuditRecord? Record, string Hash)> ReadAsync(long number, CancellationToken ct)
    {
        if (await HashedObjects.ReadBytesAsync(store, _records.PathOf(number), ct) is not { } json)
            return (null, HashedObjects.Unknown);
        try
        {
            var record = JsonSerializer.Deserialize<AuditRecord>(json, StoredJson.Options);
            return (record is { Entry.Subjects: not null, Previous: not null } ? record : null, HashedObjects.HashOf(json));
        }
        catch (JsonException)
        {
            return (null, HashedObjects.HashOf(json));
        }
    }

    private async Task<LegacyEnd?> ReadMarkAsync(CancellationToken ct)
    {
        try
        {
            var mark = (await store.FindJsonAsync<LegacyEnd>(AuditLog.Container, EndMark, StoredJson.Options, ct))?.Value;
            return mark is { Number: > 0, Hash: not null } ? mark : null;
        }
        catch (DamagedObjectException)
        {
            return null;
        }
    }
}
