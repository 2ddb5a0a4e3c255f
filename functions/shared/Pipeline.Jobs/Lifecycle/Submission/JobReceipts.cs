using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Answers to those who send specs by uploading them: one small document a spec, in <c>jobs/receipts/</c>.</summary>
public sealed class JobReceipts(IObjectStore store, TimeProvider time)
{
    /// <summary>Their folder in the container of jobs.</summary>
    internal const string Folder = "receipts/";

    /// <summary>Writes that a spec was accepted, or every reason why it was not.</summary>
    /// <param name="source">The path of the spec in the container of jobs, for instance <c>inbox/report.json</c>.</param>
    /// <param name="jobId">The job that it has become; null if it was refused.</param>
    /// <param name="faults">Why it was refused; empty if it was not.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="schedule">The schedule that it has become instead of a job.</param>
    public Task WriteAsync(
        string source, string? jobId, IReadOnlyList<SpecFault> faults, CancellationToken cancellationToken, string? schedule = null) =>
        WriteAsync(new JobReceipt(source, (jobId ?? schedule) is not null, jobId, faults, time.GetUtcNow(), schedule), cancellationToken);

    internal DateTimeOffset Now => time.GetUtcNow();

    internal async Task WriteAsync(JobReceipt receipt, CancellationToken ct)
    {
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(receipt, StoredJson.Options));
        await store.WriteAsync(JobFiles.Container, Folder + receipt.Source, json, WriteCondition.None, ct);
    }

    /// <summary>Writes a receipt; null if the condition does not hold.</summary>
    internal Task<ObjectInfo?> TryWriteAsync(JobReceipt receipt, WriteCondition condition, CancellationToken ct) => store.TryWriteAsync(
        JobFiles.Container, Folder + receipt.Source, JsonSerializer.SerializeToUtf8Bytes(receipt, StoredJson.Options), condition, ct);

    /// <summary>Whether this version of a spec has its receipt.</summary>
    internal async Task<bool> HasAsync(ObjectInfo spec, CancellationToken ct) =>
        (await store.FindJsonAsync<JobReceipt>(JobFiles.Container, Folder + spec.Path, StoredJson.Options, ct))?.Value.SourceVersion
        == spec.ETag;

    /// <summary>When a spec was answered; null if it was not.</summary>
    internal async Task<DateTimeOffset?> WrittenAtAsync(string source, CancellationToken cancellationToken) =>
        (await store.FindAsync(JobFiles.Container, Folder + source, cancellationToken))?.LastModified;
}

/// <summary>The answer to a spec that was uploaded.</summary>
/// <param name="Source">The path of the spec in the container of jobs.</param>
/// <param name="Accepted">Whether it has become a job or a schedule.</param>
/// <param name="JobId">Which job; null if it was refused.</param>
/// <param name="Errors">Why it was refused; empty if it was not.</param>
/// <param name="At">When.</param>
/// <param name="Schedule">Which schedule; null if it has none.</param>
internal sealed record JobReceipt(
    string Source, bool Accepted, string? JobId, IReadOnlyList<SpecFault> Errors, DateTimeOffset At, string? Schedule = null)
{
    /// <summary>For the inbox, the ETag of the spec. For a subscribed refresh, a hash of its sources.</summary>
    [JsonInclude]
    internal string? SourceVersion { get; init; }
}
