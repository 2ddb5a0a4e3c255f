using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Records, lists and expires the queries of all instances.</summary>
internal sealed class QueryHistory(IObjectStore store, QueryBuffer buffer, ResidencyJudge judge, AppRegion region, TimeProvider time)
    : IQueryHistory
{
    public const int MaxSqlLength = 10_000;

    public static readonly TimeSpan Retention = TimeSpan.FromDays(30);

    public async Task<T> RecordAsync<T>(Func<Task<T>> request)
    {
        var trace = QueryTrace.Start();
        var at = time.GetUtcNow();
        var start = time.GetTimestamp();
        try
        {
            var response = await request();
            if (trace.JobId is not null) Add("job");
            else Add(trace.IsCached ? "cached" : "completed");
            return response;
        }
        catch (Exception e)
        {
            Add(OutcomeOf(e));
            throw;
        }

        void Add(string outcome)
        {
            if (trace.Sql.Length == 0 || Caller.Current is not { } caller) return;
            var duration = (long)time.GetElapsedTime(start).TotalMilliseconds;
            List<string> subjects = trace.Use is { } use ? [.. use.Inputs.Union(use.Outputs)] : [];
            buffer.Add(new QueryRecord(QuerySegment.NewId(at), at, caller.Name, outcome, duration, subjects)
            {
                Sql = Shorten(trace.Sql),
                Rows = trace.Rows,
                JobId = trace.JobId,
                Region = region.Name,
            });
        }
    }

    /// <summary>A page of the queries of one user, or of all, that are older than the one with the id <paramref name="after"/>.</summary>
    public async Task<QueryPage> ListAsync(string? user, int top, string? after, CancellationToken ct)
    {
        await buffer.FlushAsync().WaitAsync(ct);
        var expiry = time.GetUtcNow() - Retention;
        var userHash = user is null ? null : QuerySegment.HashOf(user);
        // One more than the page shows whether there is another.
        var found = new SortedList<string, QueryRecord>(StringComparer.Ordinal);
        await foreach (var segment in QuerySegment.ListNewestAsync(store, ct))
        {
            if (segment.At < expiry || (found.Count > top && IsOlder(segment.NewestId, found.Keys[top]))) break;
            if (!IsOlder(segment.OldestId, after) || (userHash is not null && segment.UserHash != userHash)) continue;
            foreach (var record in (await segment.ReadAsync(store, ct))?.Value ?? [])
            {
                if (IsOlder(record.Id, after) && record.At >= expiry && (user is null || record.User == user)) found[record.Id] = record;
            }
        }

        var page = new List<QueryRecord>();
        foreach (var record in found.Values.Take(top)) page.Add(await ApplyPoliciesAsync(record, ct));
        return new QueryPage(page, found.Count > top ? page[^1].Id : null);
    }

    /// <summary>A record as it may be shown here. SQL stays in its region, since a policy is gone once its table is dropped.</summary>
    public async Task<QueryRecord> ApplyPoliciesAsync(QueryRecord record, CancellationToken ct) =>
        record.Region == region.Name && await judge.JudgeAsync(new DataUse("query history", record.Subjects, []), ct) is { Rule: null }
            ? record : record with { Sql = null };

    public Task SweepAsync(CancellationToken ct)
    {
        var expiry = time.GetUtcNow() - Retention;
        return Parallel.ForEachAsync(
            QuerySegment.ListAsync(store, ct).Where(segment => segment.At < expiry),
            new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = ct },
            async (segment, token) => await store.DeleteAsync(QuerySegment.Container, segment.Path, token));
    }

    private static bool IsOlder(string id, string? other) => string.CompareOrdinal(id, other) > 0;

    private static string OutcomeOf(Exception error) => error switch
    {
        OperationCanceledException => "cancelled",
        _ when AuditScope.RuleOf(error) is not null => "denied",
        _ => "failed",
    };

    // The part that is cut off may name a person, and no erasure could then tell that the other values are hers.
    private static string Shorten(string sql) => sql.Length <= MaxSqlLength ? sql : $"{ErasedSql.Of(sql[..MaxSqlLength])} …";
}
