using System.Text;
using System.Text.RegularExpressions;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Keeps errors that may quote data with a policy beside that data. What gets into the task hub and the logs only says so, and whoever may read
/// the job's data sees the error in its place.</summary>
internal static partial class ConfidentialErrors
{
    /// <summary>What stands elsewhere.</summary>
    public const string Message = "The reason may quote data that has a policy, so it is kept with the job's data: where the policy allows, GET /api/jobs/{id} shows it.";

    private const string PrivateMessage =
        "The reason may quote values that are to be pseudonymised. GET /api/jobs/{id} shows it to the job's owner and to operators.";

    /// <summary>The error to show for a failure, or null where the task should be tried again.</summary>
    /// <param name="store">Where errors are kept that may quote data.</param>
    /// <param name="jobId">The job.</param>
    /// <param name="exception">The failure.</param>
    /// <param name="task">The task that failed.</param>
    /// <param name="describe">Tells failures that cannot heal, such as <see cref="JobFaults.Describe"/>.</param>
    /// <exception cref="InvalidOperationException">The task should be tried again, and what is to be said of the failure is this.</exception>
    public static async Task<JobError?> DescribeAsync(IObjectStore store, string jobId, Exception exception, string task, Func<Exception, string, JobError?> describe)
    {
        var shown = await KeepAsync(store, jobId, exception);
        if (describe(exception, task) is { } error)
            return shown is null ? JobOrchestration.Truncate(error) : error with { Message = shown };
        return shown is null ? null : throw new InvalidOperationException(shown);
    }

    // Keeps what an exception says, if the running task has opened data with a policy, and gives what may be said instead; null where all may.
    private static async Task<string?> KeepAsync(IObjectStore store, string jobId, Exception exception)
    {
        // Those are about the query, the machine or the policy itself.
        if (exception is DataPolicyException or SpecException or SqlException or SqlMemoryException or SqlTimeoutException
            or SqlBusyException or OperationCanceledException)
            return null;
        var hasPolicy = DataFlow.Current is { IsConfidential: true };
        if (!hasPolicy && !await MayQuoteRealValuesAsync(store, jobId, exception)) return null;
        // Of files that cannot be reached, only the folders of their partitions have values.
        if (exception is StorageException { IsTransient: true })
            return PartitionValue().Replace(exception.Message, "=…");
        try
        {
            await store.WriteAsync(JobFiles.Container, JobFiles.Error(jobId), new MemoryStream(Encoding.UTF8.GetBytes(exception.Message)), WriteCondition.None, CancellationToken.None);
        }
        catch (StorageException)
        {
            // The store is what failed: then the reason is lost, and not told to others.
        }
        return hasPolicy ? Message : PrivateMessage;
    }

    // A failed cast quotes its value, and a broken constraint its row. A store that cannot be reached knows neither.
    private static async Task<bool> MayQuoteRealValuesAsync(IObjectStore store, string jobId, Exception exception)
    {
        try
        {
            return exception is not StorageException { IsTransient: true }
                && await PrivateMarker.ExistsAsync(store, jobId, CancellationToken.None);
        }
        catch (StorageException e) when (e.Code == ErrorCodes.Forbidden)
        {
            // A runner may not read the marker. It writes no table, so it pseudonymises nothing.
            return false;
        }
    }

    /// <summary>A job with its error as the store has it.</summary>
    public static async Task<JobView> ShowAsync(IObjectStore store, JobView job, CancellationToken cancellationToken)
    {
        if (job.Error is not { Message: Message or PrivateMessage } error)
            return job;
        var isOfOther = Caller.Current is { } caller && !caller.Has(Role.Operator) && caller.Name != job.Owner;
        if (isOfOther && await PrivateMarker.ExistsAsync(store, job.Id, cancellationToken))
            return job;
        try
        {
            return await store.TryReadAllAsync(JobFiles.Container, JobFiles.Error(job.Id), cancellationToken) is { } text ? job with { Error = error with { Message = Encoding.UTF8.GetString(text) } } : job;
        }
        catch (DataPolicyException)
        {
            return job;
        }
    }

    [GeneratedRegex("=[^/']+(?=/)")]
    private static partial Regex PartitionValue();
}
