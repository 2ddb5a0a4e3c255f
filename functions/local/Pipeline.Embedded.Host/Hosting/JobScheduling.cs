using System.Text.Json;
using Pipeline.Commands;
using Pipeline.Embedded.Durable;
using Pipeline.Jobs;
using Pipeline.Simulation;
using Pipeline.Training;

namespace Pipeline.Embedded.Hosting;

/// <summary>Tells the task hub whose tasks it runs and what they need, and tells jobs what they wait for.</summary>
internal sealed class JobScheduling(Func<TaskHub?> hub) : ITaskClassifier, ITaskQueue
{
    // The input of every kind of job has the fields of JobInput.
    public JobShare? ShareOf(string instanceId, string? input) => Read<JobInput>(input) is { } job && job.Id == instanceId
        ? new JobShare(job.Id, job.Owner?.Name ?? "", job.Priority ?? 0)
        : null;

    public (TaskClass Class, Resources Needs) Classify(string activity, string? input) => activity switch
    {
        nameof(CommandActivities.RunCommandTasks) => (TaskClass.Program, Read<TaskRange>(input)?.Slot?.Needs ?? default),
        nameof(CommandActivities.RunGangHost) => (TaskClass.Program, Read<GangTask>(input)?.Slot?.Needs ?? default),
        nameof(TrainingActivities.TrainRound) or nameof(SimulationActivities.RunSupersteps) => (TaskClass.Peer, default),
        _ => (TaskClass.Short, default),
    };

    public Task<JobView> ExplainAsync(JobView job, CancellationToken ct) => Task.FromResult(Explain(job));

    private JobView Explain(JobView job) => job.Status == JobStatus.Running && hub()?.WaitOf(job.Id) is { } wait
        ? job with { Progress = (job.Progress ?? new JobProgress("plan")) with { Note = wait } }
        : job;

    // An app's own orchestrations may have any input.
    private static T? Read<T>(string? input)
        where T : class
    {
        try
        {
            return input is ['{', ..] ? PayloadCodec.Converter.Deserialize<T>(input) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
