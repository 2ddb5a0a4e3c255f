using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Answers to those who send specs by uploading them: one small document a spec, in <c>jobs/receipts/</c>.</summary>
public sealed class JobReceipts(IObjectStore store, TimeProvider time)
{
    /// <summary>Writes that a spec was accepted, or every reason why it was not.</summary>
    /// <param name="source">The path of the spec in the container of jobs, for instance <c>inbox/report.json</c>.</param>
    /// <param name="jobId">The job that it has become; null if it was refused.</param>
    /// <param name="faults">Why it was refused; empty if it was not.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="schedule">The schedule that it has become instead of a job.</param>
    public Task WriteAsync(string source, string? jobId, IReadOnlyList<SpecFault> faults, CancellationToken cancellationToken, string? schedule = null)
    {
        var receipt = new JobReceipt(source, (jobId ?? schedule) is not null, jobId, faults, time.GetUtcNow(), schedule);
        return store.WriteAsync(JobFiles.Container, $"receipts/{source}", new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(receipt, StoredJson.Options)), WriteCondition.None, cancellationToken);
    }

    /// <summary>When a spec was answered; null if it was not.</summary>
    internal async Task<DateTimeOffset?> WrittenAtAsync(string source, CancellationToken cancellationToken) =>
        (await store.FindAsync(JobFiles.Container, $"receipts/{source}", cancellationToken))?.LastModified;
}

/// <summary>The answer to a spec that was uploaded.</summary>
/// <param name="Source">The path of the spec in the container of jobs.</param>
/// <param name="Accepted">Whether it has become a job or a schedule.</param>
/// <param name="JobId">Which job; null if it was refused.</param>
/// <param name="Errors">Why it was refused; empty if it was not.</param>
/// <param name="At">When.</param>
/// <param name="Schedule">Which schedule; null if it has none.</param>
public sealed record JobReceipt(string Source, bool Accepted, string? JobId, IReadOnlyList<SpecFault> Errors, DateTimeOffset At, string? Schedule = null);
