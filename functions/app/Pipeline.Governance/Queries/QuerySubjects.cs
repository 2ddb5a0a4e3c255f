using System.Globalization;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Finds and erases people in the SQL of the query history, day by day.</summary>
internal sealed class QuerySubjects(
    IObjectStore store, QueryBuffer buffer, ErasureFence fence, QueryHistory history, Topology? topology = null) : ISubjectKeeper
{
    public string Place => "queries";

    /// <summary>Precedes the listing of an erasure. No query that has arrived is then stored with its text, unless it is listed.</summary>
    public async Task FenceAsync(CancellationToken ct)
    {
        await buffer.FlushAsync();
        // A single process has no other buffer.
        if (topology is { IsSingleProcess: false }) await fence.RaiseAsync(ct);
        await fence.RevokeReservationsAsync(ct);
    }

    public async Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken)
    {
        await buffer.FlushAsync();
        return await QuerySegment.ListAsync(store, cancellationToken).Select(DayOf).Distinct().ToListAsync(cancellationToken);
    }

    public async Task<long> FindAsync(string name, DataSubject subject, TextWriter? rows, CancellationToken cancellationToken)
    {
        var count = 0L;
        await foreach (var segment in SegmentsAsync(name, cancellationToken))
        {
            var records = (await segment.ReadAsync(store, cancellationToken))?.Value ?? [];
            foreach (var record in records.Where(record => Names(record, subject)))
            {
                count++;
                if (rows is null) continue;
                var shown = await history.ApplyPoliciesAsync(record, cancellationToken);
                await rows.WriteLineAsync(JsonSerializer.Serialize(shown, StoredJson.Options), cancellationToken);
            }
        }

        return count;
    }

    public async Task<IReadOnlyList<SubjectRest>> EraseAsync(string name, DataSubject subject, CancellationToken cancellationToken)
    {
        await foreach (var segment in SegmentsAsync(name, cancellationToken))
        {
            if (await segment.ReadAsync(store, cancellationToken) is not var (records, etag)) continue;
            if (!records.Exists(record => Names(record, subject))) continue;
            try
            {
                var erased = records.ConvertAll(record => Names(record, subject) ? Erase(record, subject) : record);
                await segment.WriteAsync(store, erased, WriteCondition.IfMatch(etag), cancellationToken);
            }
            catch (ConditionFailedException)
            {
                throw new StorageException("The query history changed while it was being erased.") { IsTransient = true };
            }
        }

        return [];
    }

    private static bool Names(QueryRecord record, DataSubject subject) => SubjectText.Names(record.Sql ?? "", subject);

    private static QueryRecord Erase(QueryRecord record, DataSubject subject) => record with
    {
        Sql = ErasedSql.Of(subject.Redact(record.Sql!)),
        Subjects = [.. record.Subjects.Select(subject.Redact)],
    };

    private static string DayOf(QuerySegment segment) => segment.At.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    private IAsyncEnumerable<QuerySegment> SegmentsAsync(string day, CancellationToken ct) =>
        QuerySegment.ListAsync(store, ct).Where(segment => DayOf(segment) == day);
}
