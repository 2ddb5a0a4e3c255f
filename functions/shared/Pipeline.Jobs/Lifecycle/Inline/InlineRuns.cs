using System.Text.Json;
using BitFaster.Caching.Lru;
using Microsoft.DurableTask.Client;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Runs small jobs in the request that submits them, so that they wait for no queue and no other instance.</summary>
/// <remarks>
/// The request is the first attempt of an ordinary run. It commits nothing before the task hub has the job, and then stores an
/// <see cref="InlineOutcome"/>, which readers show until the orchestration has adopted it. If the request gives up or dies, an empty
/// outcome hands the run over. Only one outcome can be stored, and a run commits once however many attempts it has.
/// </remarks>
internal sealed class InlineRuns(IObjectStore store, TimeProvider time, IJobObserver? observer = null)
{
    /// <summary>How long after its submission the orchestration takes a run over.</summary>
    public static readonly TimeSpan TakeoverAfter = TimeSpan.FromSeconds(20);

    // The caller gets the job's id by then, so that it can cancel a statement that waits for a lock.
    private static readonly TimeSpan s_responseAfter = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly InlineOutcome s_handover = new(null, null);

    // A caller asks for its job at once. Errors are not cached, because an erasure may redact them.
    private readonly ClassicLru<string, InlineOutcome> _recent = new(capacity: 64);

    /// <summary>Runs a job while it is being scheduled. It returns when the job has ended, was handed over, or takes long.</summary>
    public async Task RunAsync(IInlineRunner runner, JobInput job, Task scheduled, CancellationToken ct)
    {
        var owner = Caller.Current?.ToIdentity();
        Task running;

        // As an activity would, it runs without the request's transaction, audit scope and cancellation.
        using (ExecutionContext.SuppressFlow())
            running = Task.Run(() => AttemptAsync(runner, job, owner, scheduled), CancellationToken.None);
        await scheduled;
        await running.WaitAsync(s_responseAfter, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>How a job has ended in its request, if the task hub does not show that; otherwise null.</summary>
    public async Task<InlineOutcome?> FindAsync(OrchestrationMetadata instance, JobInput? job, CancellationToken ct) =>
        instance.RuntimeStatus != OrchestrationRuntimeStatus.Completed && job?.IsInlineIn(instance.InstanceId) == true
        && await FindAsync(RunOf(job), ct) is { State: not null } ended ? ended : null;

    /// <summary>Waits for a run's outcome, and hands the run over if none comes in time.</summary>
    public async Task<InlineOutcome> AwaitAsync(JobRun run, CancellationToken ct)
    {
        var started = time.GetTimestamp();
        while (true)
        {
            if (await FindAsync(run, ct) is { } outcome) return outcome;

            // The clock of the request's instance may be ahead.
            if (time.GetUtcNow().UtcDateTime - run.StartedAt >= TakeoverAfter || time.GetElapsedTime(started) >= TakeoverAfter)
                await StoreAsync(run, s_handover, ct);
            else
                await Task.Delay(s_pollInterval, time, ct);
        }
    }

    private static JobRun RunOf(JobInput job) =>
        new(job.Id, JobOrchestration.RunOf(job.RunSeed!, job.Id), job.SubmittedAt?.UtcDateTime)
        {
            Restarts = 0,
            Transaction = job.Transaction,
        };

    private static string PathOf(JobRun run) => $"{run.Folder}outcome.json";

    private async Task AttemptAsync(IInlineRunner runner, JobInput job, Identity? owner, Task scheduled)
    {
        using var access = AccessContext.Enter(_ => Task.FromResult(DataFlow.Current?.JobId is null ? null : owner));
        using var timeout = new CancellationTokenSource(s_timeout, time);
        if (observer is not null) JobTask.SetObserver(observer);
        var run = RunOf(job);
        DataFlow.EnterJob(job.Id);
        InlineOutcome? outcome = null;
        try
        {
            outcome = await runner.RunAsync(run, scheduled, timeout.Token);
        }
        finally
        {
            // An exception is in the job's log, and the orchestration retries.
            await StoreAsync(run, outcome ?? s_handover, CancellationToken.None);
        }
    }

    private async Task StoreAsync(JobRun run, InlineOutcome outcome, CancellationToken ct)
    {
        DataFlow.EnterJob(run.JobId);
        try
        {
            using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(outcome, StoredJson.Options));
            await store.WriteAsync(JobFiles.Container, PathOf(run), json, WriteCondition.IfAbsent, ct);
            if (outcome.Output is not null) _recent.AddOrUpdate(run.Folder, outcome);
        }
        catch (ConditionFailedException)
        {
            // The other side was first.
        }
    }

    // Past the governed store: an outcome has only what the task hub shows of every job.
    private async Task<InlineOutcome?> FindAsync(JobRun run, CancellationToken ct)
    {
        if (_recent.TryGet(run.Folder, out var known)) return known;
        var json = await new PatientStore(store.Innermost(), time).TryReadAllAsync(JobFiles.Container, PathOf(run), ct);
        return json is null ? null : JsonSerializer.Deserialize<InlineOutcome>(json, StoredJson.Options);
    }
}
