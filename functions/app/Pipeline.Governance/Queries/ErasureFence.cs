using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Keeps a query out of the history that an erasure has already searched, however late the query's write is.</summary>
/// <remarks>
/// A writer reserves its segment, reads the fence, and fills the segment on condition that its reservation is unchanged. An erasure raises
/// the fence, revokes all reservations, and then searches. So the writer sees the fence, or its reservation is revoked, or its segment is
/// filled before the search. In the first two cases, the writer stores its records without their text.
/// </remarks>
internal sealed class ErasureFence(IObjectStore store, TimeProvider time)
{
    private const string Path = "erasure-fence";

    // To a reader, both are segments without records.
    private static readonly byte[] s_reserved = [.. "[]"u8];
    private static readonly byte[] s_revoked = [.. "[ ]"u8];

    // The times of blobs are whole seconds.
    private static readonly TimeSpan s_precision = TimeSpan.FromSeconds(1);

    public async Task WriteAsync(QuerySegment segment, List<QueryRecord> records, CancellationToken ct)
    {
        try
        {
            var reservation = await WriteAsync(segment.Path, s_reserved, WriteCondition.IfAbsent, ct);
            // The fence's time is by the clock of the storage account, which is at least this far ahead of ours.
            var offset = reservation.LastModified - time.GetUtcNow();
            var raisedAt = (await store.FindAsync(QuerySegment.Container, Path, ct))?.LastModified + s_precision;
            var allowed = records.ConvertAll(record => record.At + offset <= raisedAt ? WithoutText(record) : record);
            await segment.WriteAsync(store, allowed, WriteCondition.IfMatch(reservation.ETag), ct);
        }
        catch (ConditionFailedException)
        {
            await segment.WriteAsync(store, records.ConvertAll(WithoutText), WriteCondition.None, ct);
        }
    }

    /// <summary>Fences off the queries that have arrived, and whose writers have not reserved a segment yet.</summary>
    public Task RaiseAsync(CancellationToken ct) => WriteAsync(Path, [], WriteCondition.None, ct);

    /// <summary>Fences off the writes that are under way.</summary>
    public async Task RevokeReservationsAsync(CancellationToken ct)
    {
        await foreach (var file in store.ListAsync(QuerySegment.Container, "", ct).Where(file => file.Length == s_reserved.Length))
        {
            try
            {
                await WriteAsync(file.Path, s_revoked, WriteCondition.IfMatch(file.ETag), ct);
            }
            catch (ConditionFailedException)
            {
                // The segment was filled first, so the search will find its records.
            }
        }
    }

    private static QueryRecord WithoutText(QueryRecord record) => record with { Sql = DataSubject.Blank, Subjects = [] };

    private Task<ObjectInfo> WriteAsync(string path, byte[] content, WriteCondition condition, CancellationToken ct) =>
        store.WriteAsync(QuerySegment.Container, path, new MemoryStream(content), condition, ct);
}
