using Microsoft.DurableTask.Client;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Extends showing, cancelling, deleting and restarting a workflow to the jobs of its steps.</summary>
internal sealed class WorkflowService(JobService jobs, IObjectStore store, TimeProvider time)
{
    private const int ParallelRequests = 16;

    /// <summary>The steps with their jobs.</summary>
    public async Task<WorkflowSteps> GetStepsAsync(DurableTaskClient client, string id, CancellationToken cancellationToken)
    {
        var workflow = await jobs.GetAsync(client, id, WorkflowSpec.Kind, cancellationToken);
        var steps = await ReadAsync(client, id, cancellationToken);
        var sizes = steps.CountBy(step => GroupOf(step.Shape.Name)).ToDictionary();
        var views = new StepView[steps.Count];
        await EachAsync(steps, async (step, token) =>
        {
            var status = (step.State.Status, workflow.Status is JobStatus.Failed or JobStatus.Canceled) switch
            {
                (StepStatus.Waiting, true) => StepStatus.Skipped,
                (StepStatus.Running or StepStatus.Retrying, true) => StepStatus.Canceled,
                var (other, _) => other,
            };
            var job = step.LastJob is { } last ? await jobs.FindAsync(client, last, token) : null;
            if (status == StepStatus.Canceled && IsSuccess(step, job))
                status = StepStatus.Completed;
            var note = status is not (StepStatus.Failed or StepStatus.Retrying) ? job?.Progress?.Note
                : job?.Output is { } rows && step.Shape.Kind == WorkflowSpec.Check ? WorkflowOrchestrator.CheckFailure(rows.Rows)
                : job is not null ? (await ConfidentialErrors.ShowAsync(store, job, token)).Error?.Message
                : (await WorkflowFiles.FindAsync<JobError>(
                store, WorkflowFiles.Rejection(id, step.Index, step.State.Attempts), token))?.Message;
            var dependsOn = step.Shape.DependsOn.Select(i => steps[i].Shape.Name).GroupBy(GroupOf)
                .SelectMany(group => group.Count() == sizes[group.Key] ? [group.Key] : group.AsEnumerable());
            var took = job is { Status: JobStatus.Completed or JobStatus.Failed or JobStatus.Canceled } ? job.UpdatedAt - job.CreatedAt
                : default(TimeSpan?);
            views[step.Index] = new StepView(
                step.Shape.Name, step.Shape.Kind, [.. dependsOn], status, step.State.Attempts, job?.Id, (long?)took?.TotalMilliseconds,
                job?.Output?.Rows, note)
            {
                Summary = job?.Output?.Summary,
                RowsAffected = job?.Output?.RowsAffected,
            };
        }, cancellationToken);
        return new WorkflowSteps(views);
    }

    /// <summary>Cancels the running steps of a workflow that was terminated.</summary>
    public async Task CancelStepsAsync(DurableTaskClient client, string id, CancellationToken cancellationToken)
    {
        Nesting.EnsureStack();
        var steps = await ReadAsync(client, id, cancellationToken);
        await EachAsync(steps.Where(step => step.State.Status == StepStatus.Running), async (step, token) =>
        {
            try
            {
                await jobs.CancelAsync(client, step.LastJob!, token);
            }
            catch (ConflictException)
            {
                // It has ended, and its output stays.
            }
            catch (NotFoundException)
            {
                // Its start may still be queued. The mark then stops its first task.
                await JobCancellation.MarkAsync(store, step.LastJob!, time.GetUtcNow(), token);
            }
        }, cancellationToken);
    }

    /// <summary>Deletes the jobs of all attempts. Reused jobs belong to the workflow that ran them.</summary>
    public async Task DeleteStepsAsync(DurableTaskClient client, string id, CancellationToken cancellationToken)
    {
        Nesting.EnsureStack();
        var attempts = (await ReadAsync(client, id, cancellationToken)).SelectMany(
            step => Enumerable.Range(1, step.State.Attempts).Select(attempt => WorkflowFiles.JobIdOf(id, step.Shape.Name, attempt)));
        await EachAsync(attempts, async (job, token) =>
        {
            try
            {
                await jobs.DeleteAsync(client, job, token);
            }
            catch (NotFoundException)
            {
                // A step's id may be that of another job, whose files outlive its place in the task hub.
                if (await store.Innermost().TryReadAllAsync(JobFiles.Container, JobFiles.Spec(job), token) is { } spec)
                    SubjectJobs.Authorize(JobSpec.Parse(spec, null).Kind);
                await jobs.DeleteFilesAsync(job, token); // It may have been admitted, and never started.
            }
        }, cancellationToken);
    }

    /// <summary>Adds what a workflow has completed to <paramref name="resumed"/>.</summary>
    /// <returns>The names of all its steps.</returns>
    public async Task<List<string>> CollectAsync(
        DurableTaskClient client, string id, Resumption resumed, CancellationToken cancellationToken)
    {
        Nesting.EnsureStack();
        // What it had taken over counts even if it ended before it got there.
        if (await WorkflowFiles.FindAsync<Resumption>(store, WorkflowFiles.Resumed(id), cancellationToken) is { } inherited)
            Merge(inherited, resumed);
        var steps = await ReadAsync(client, id, cancellationToken);
        foreach (var step in steps.Where(step => step.LastJob is not null))
        {
            if (step.Shape.Kind == CommandSteps.Kind)
                (resumed.CommandJobs ??= [])[step.Shape.Name] = step.LastJob!;
            // A job may have completed just as its workflow was cancelled.
            if (step.State.Status is StepStatus.Completed or StepStatus.Reused
                || IsSuccess(step, await jobs.FindAsync(client, step.LastJob!, cancellationToken)))
                resumed.Completed[step.Shape.Name] = step.LastJob!;
            else if (step.Shape.Kind == WorkflowSpec.Kind)
                await CollectAsync(client, step.LastJob!, NestedOf(resumed, step.Shape.Name), cancellationToken);
        }
        return [.. steps.Select(step => step.Shape.Name)];
    }

    private static void Merge(Resumption from, Resumption into)
    {
        Nesting.EnsureStack();
        foreach (var (step, job) in from.Completed)
            into.Completed.TryAdd(step, job);
        foreach (var (step, nested) in from.Nested)
            Merge(nested, NestedOf(into, step));
    }

    private static Resumption NestedOf(Resumption resumed, string step) =>
        resumed.Nested.TryGetValue(step, out var nested) ? nested : resumed.Nested[step] = new Resumption([], []);

    // The COMMIT after a transaction's last job is a part of that step.
    private static bool IsSuccess(Step step, JobView? job) =>
        job?.Output is { } output && TransactionStep.Of(step.Shape) is null && (step.Shape.Kind != WorkflowSpec.Check || output.Rows == 0);

    private static string GroupOf(string step) => step.Split('[')[0];

    private static Task EachAsync<T>(
        IEnumerable<T> items, Func<T, CancellationToken, ValueTask> act, CancellationToken cancellationToken) =>
        Parallel.ForEachAsync(
            items, new ParallelOptions { MaxDegreeOfParallelism = ParallelRequests, CancellationToken = cancellationToken }, act);

    // Empty before the workflow is planned, and after its files have expired.
    private async Task<List<Step>> ReadAsync(DurableTaskClient client, string id, CancellationToken cancellationToken)
    {
        if (await client.GetInstanceAsync(id, getInputsAndOutputs: true, cancellationToken) is not { } instance
            || await WorkflowFiles.FindAsync<WorkflowShape>(store, WorkflowFiles.Shape(id), cancellationToken) is not { } shape)
            return [];
        var states = instance.SerializedCustomStatus is null or "null" ? null : instance.ReadCustomStatusAs<JobState>()?.Steps;
        return [.. shape.Steps.Select(
            (step, i) => new Step(id, i, step, step.ReusedJob is null ? StepState.Read(states, i) : new(StepStatus.Reused, 0)))];
    }

    private sealed record Step(string Workflow, int Index, StepShape Shape, StepState State)
    {
        public string? LastJob => State.Attempts > 0 ? WorkflowFiles.JobIdOf(Workflow, Shape.Name, State.Attempts) : Shape.ReusedJob;
    }
}
