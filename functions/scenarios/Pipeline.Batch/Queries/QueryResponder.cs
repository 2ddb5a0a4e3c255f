using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Finds the cheapest way to the rows of one admitted query: the cache, the result of an earlier job, or running it.</summary>
/// <param name="queries">Runs it.</param>
/// <param name="getJob">Finds the earlier job; null where there is no task hub.</param>
/// <param name="store">Has its tables.</param>
/// <param name="spec">The query.</param>
internal sealed class QueryResponder(DirectQueries queries, Func<string, Task<JobView>>? getJob, IObjectStore store, JobSpec spec)
{
    private QueryKey? _key;

    private QueryKey? KeyToStore => spec.Find<BatchPlan>() is { IsDeterministic: true } ? _key : null;

    /// <summary>The rows; null if the query has to become a job.</summary>
    public async Task<QueryAnswer?> TryAnswerAsync(AnswerForm form, bool usesCache, CancellationToken ct)
    {
        var warnings = ReadWarnings.Collect();
        if (await queries.LowerAsync(spec, ct) is not { } job) return null;
        _key = usesCache ? queries.Cache?.KeyOf(job) : null;
        if (_key is not null && (queries.Cache!.Find(_key, form) ?? await ReadEarlierJobAsync(_key, form, ct)) is { } cached)
        {
            await EnsureReadableAsync(job, ct);
            return cached;
        }

        if (LogCount.Rewrite(job) is { } counted)
            spec.Keep(counted);

        if (await queries.TryAnswerAsync(spec, form, ct) is not { } answer) return null;
        if (spec.Find<BatchPlan>() is { } plan && !plan.FilesOf(plan.FinalInputs).Any()) await EnsureReadableAsync(job, ct);
        answer = answer with { Warnings = warnings.All };
        if (KeyToStore is { } key) queries.Cache!.Add(key, form, answer);
        return answer;
    }

    /// <summary>Notes the job that the query has become. If the same versions are current once that has ended, it has read them.</summary>
    public void Remember(string jobId)
    {
        // The job finds views and groups anew, and they may change and change back meanwhile. Versions cannot.
        var isFixed = spec.Find<LoweredJob>() is { } job && job.Open.All(table => table.View is null)
            && !IdentityFunctions.MayOccurIn(spec.Once(BatchSpec.Read).Query);
        if (isFixed && KeyToStore is { } key) queries.Cache!.AddJob(key, jobId);
    }

    private async Task<QueryAnswer?> ReadEarlierJobAsync(QueryKey key, AnswerForm form, CancellationToken ct)
    {
        if (getJob is null || queries.Results is not { } results || queries.Cache!.FindJob(key) is not { } id) return null;
        try
        {
            if ((await getJob(id)).Output is not { Bytes: <= QueryCache.MaxEntryBytes } output) return null;
            var answer = form.Format is { } format
                ? QueryAnswer.Of(await results.ExportAsync(output, format, form.IsForExcel, form.Top, ct), format)
                : new RowsAnswer(await results.ReadAsync(output, (int)form.Top!, ct) with { Files = [], ContinuationToken = null });
            answer = answer with { Warnings = output.Warnings, RowCount = output.Rows, IsCached = true };
            queries.Cache.Add(key, form, answer);
            return answer;
        }
        catch (Exception e) when (e is NotFoundException or ConflictException or StorageException { IsUnavailable: false })
        {
            return null; // The job or its result is gone.
        }
    }

    // The store checks grants and policies again when a file is opened, and records that. These answers open none.
    private async Task EnsureReadableAsync(LoweredJob job, CancellationToken ct)
    {
        if (IGuardedStore.Of(store) is not { } guarded) return;
        foreach (var file in job.Query.Tables.SelectMany(table => table.Dataset.Files.Take(1)))
            await guarded.EnsureReadableAsync(file.Object.Container, file.Object.Path, ct);
    }
}
