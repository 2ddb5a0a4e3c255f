using System.Text.Json;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Pipeline.Embedded.Durable;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli.Backups;

/// <summary>The jobs of a task hub, to be moved to another. Histories are the engine's own, so a job that has not ended fails.</summary>
internal static class JobList
{
    private static readonly JobError s_interrupted = new(
        "The job had not ended when the backup was taken, and does not continue in the restored app.",
        Advice: "Its output may be committed: check that, then restart it.");

    /// <summary>The jobs among some instances, as they have ended or failed at a time. Of two with one id, the later one counts.</summary>
    public static List<InstanceRow> Of(IEnumerable<InstanceRow> instances, DateTimeOffset at) =>
    [
        .. instances.Where(IsJob).GroupBy(row => row.Info.Id, (_, rows) => rows.MaxBy(row => (row.UpdatedAt, !row.Status.IsLive()))!)
            .Select(row => row.Status.IsLive() ? Fail(row, at) : row),
    ];

    /// <summary>Whether a job has failed because of a backup.</summary>
    public static bool IsInterrupted(InstanceRow job) => job.Failure?.ErrorMessage == s_interrupted.Message;

    // The input of every kind of job has the job's id.
    private static bool IsJob(InstanceRow row)
    {
        if (JobId.Fault(row.Info.Id) is not null || row.Input is not ['{', ..]) return false;
        using var input = JsonDocument.Parse(row.Input);
        return input.RootElement.TryGetProperty(nameof(JobInput.Id), out var id)
            && id.ValueKind == JsonValueKind.String && id.ValueEquals(row.Info.Id);
    }

    private static InstanceRow Fail(InstanceRow row, DateTimeOffset at)
    {
        var state = PayloadCodec.Converter.Deserialize<JobState>(row.CustomStatus) ?? new JobState(new JobProgress("starting"));
        return row with
        {
            Status = OrchestrationRuntimeStatus.Failed,
            UpdatedAt = at.UtcDateTime,
            CustomStatus = PayloadCodec.Converter.Serialize(state with { Error = s_interrupted }),
            Failure = new TaskFailureDetails(typeof(JobFailedException).FullName!, s_interrupted.Message, null, null, null),
        };
    }
}
