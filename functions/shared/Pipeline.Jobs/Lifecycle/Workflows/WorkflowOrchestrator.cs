using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>
/// Runs a workflow. An activity admits each step as a submission would; the step's job then runs as a sub-orchestration under its job
/// id, which makes it an ordinary job. When a step fails, those that depend on it are skipped, and the others still run.
/// </summary>
public sealed class WorkflowOrchestrator
{
    /// <summary>The orchestrator's function name.</summary>
    public const string Name = "WorkflowJob";

    // The custom status also holds the states of the steps, and JSON may need six characters for one.
    private const int MaxMessageLength = 700;

    private readonly TaskOrchestrationContext _context;
    private readonly JobInput _job;
    private readonly JobRun _run;
    private readonly WorkflowShape _shape;
    private readonly StepState[] _states;
    private readonly long[] _rows;
    private readonly long[] _milliseconds;
    private JobError? _error;
    private IReadOnlyList<string>? _warnings;

    private WorkflowOrchestrator(TaskOrchestrationContext context, JobInput job, JobRun run, WorkflowShape shape)
    {
        (_context, _job, _run, _shape) = (context, job, run, shape);
        _states = [.. shape.Steps.Select(step => new StepState(step.ReusedJob is null ? StepStatus.Waiting : StepStatus.Reused, 0))];
        (_rows, _milliseconds) = (new long[_states.Length], new long[_states.Length]);
    }

    /// <summary>Runs the workflow.</summary>
    [Function(Name)]
    public static async Task<JobOutput> RunAsync([OrchestrationTrigger] TaskOrchestrationContext context, JobInput job)
    {
        context.EnsureIsOfThisRelease(job);
        var run = context.StartRun(job);
        var workflow = new WorkflowOrchestrator(context, job, run with { StartedAt = null }, await PlanAsync(context, run));
        await workflow.RunStepsAsync();
        return await workflow.FinishAsync();
    }

    private static async Task<WorkflowShape> PlanAsync(TaskOrchestrationContext context, JobRun run)
    {
        var (steps, progress) = (new List<StepShape>(), new JobProgress("planning"));
        try
        {
            var page = await context.CallActivityAsync<StepPage>(nameof(WorkflowActivities.PlanWorkflow), run, JobOrchestration.Retries);
            for (steps.AddRange(page.Steps); steps.Count < page.Total; steps.AddRange(page.Steps))
            {
                page = await context.CallActivityAsync<StepPage>(
                    nameof(WorkflowActivities.ReadStepPage), new StepAttempt(run, steps.Count, 0), JobOrchestration.Retries);
            }
            return page.Error is { } error ? throw context.Fail(progress, error) : new WorkflowShape(steps, page.ParallelSteps);
        }
        catch (TaskFailedException e)
        {
            throw context.Fail(progress, JobOrchestration.ErrorOf(e, "plan"));
        }
    }

    private async Task RunStepsAsync()
    {
        var steps = _shape.Steps;
        var dependents = steps.SelectMany((step, i) => step.DependsOn.Select(other => (other, i)))
            .ToLookup(edge => edge.other, edge => edge.i);
        var open = steps.Select(step => step.DependsOn.Count(other => steps[other].ReusedJob is null)).ToArray();
        var ready = new SortedSet<int>(Enumerable.Range(0, steps.Count).Where(i => open[i] == 0 && steps[i].ReusedJob is null));
        var (running, visited) = (new List<Task<int>>(), new HashSet<int>());
        Show();
        while (ready.Count + running.Count > 0)
        {
            for (; ready.Count > 0 && running.Count < _shape.ParallelSteps; ready.Remove(ready.Min))
                running.Add(RunStepAsync(ready.Min));
            var ended = await Task.WhenAny(running);
            running.Remove(ended);
            var index = await ended;
            if (_states[index].Status == StepStatus.Completed)
                ready.UnionWith(dependents[index].Where(i => --open[i] == 0 && _states[i].Status == StepStatus.Waiting));
            else
                Skip(index);
            Show();
        }

        void Skip(int failed)
        {
            Nesting.EnsureStack();
            if (!visited.Add(failed))
                return;
            // In a backfill, dates that are reused may lie between those that are not.
            foreach (var i in dependents[failed].Where(i => _states[i].Status is StepStatus.Waiting or StepStatus.Reused))
            {
                if (_states[i].Status == StepStatus.Waiting)
                    _states[i] = new StepState(StepStatus.Skipped, 0);
                ready.Remove(i);
                Skip(i);
            }
        }
    }

    private async Task<int> RunStepAsync(int index)
    {
        var step = _shape.Steps[index];
        var earlier = _job.Restarts is { Count: > 0 } ? await CountEarlierAttemptsAsync(index) : 0;
        for (var attempt = Math.Max(earlier, 1); ; attempt++)
        {
            _states[index] = new StepState(StepStatus.Running, attempt);
            Show();
            var error = await (attempt == earlier ? RecoverAsync(index, attempt) : AttemptAsync(index, attempt));
            if (TransactionStep.Of(step) is { } staged) error = await AfterStatementAsync(index, staged, error);
            var status = error is null ? StepStatus.Completed : error.IsCancellation ? StepStatus.Canceled
                : attempt > step.Retries || MayHaveCommitted(error) ? StepStatus.Failed : StepStatus.Retrying;
            _states[index] = new StepState(status, attempt);
            if (status != StepStatus.Retrying)
            {
                _error ??= error is null ? null : ErrorOf(step, error);
                return index;
            }
            Show();
            await _context.CreateTimer(step.RetryDelay, CancellationToken.None);
        }
    }

    // A transaction ends with its last statement, or with the first that fails.
    private async Task<JobError?> AfterStatementAsync(int index, TransactionStep step, JobError? error)
    {
        if (error is null && _shape.Steps.Skip(index + 1).Any(step.SharesTransactionWith)) return null;
        try
        {
            var end = new TransactionEnd(_run, step.TransactionOf(_job.Id), Commits: error is null && step.Block.Commits);
            var outcome = await _context.CallActivityAsync<TransactionOutcome>(TransactionStep.EndActivity, end, JobOrchestration.Retries);
            _warnings = ReadWarnings.Join(_warnings, outcome.Warnings);
            return error is null ? outcome.Error : error with { Advice = $"Its transaction was rolled back. {error.Advice}" };
        }
        catch (TaskFailedException e)
        {
            return error ?? JobOrchestration.ErrorOf(e, "commit", "It may have committed: check a table's history. ");
        }
    }

    private async Task<JobError?> AttemptAsync(int index, int attempt)
    {
        var step = _shape.Steps[index];
        var id = WorkflowFiles.JobIdOf(_job.Id, step.Name, attempt);
        StepAdmission admitted;
        try
        {
            admitted = await _context.CallActivityAsync<StepAdmission>(
                nameof(WorkflowActivities.AdmitStep), new StepAttempt(_run, index, attempt) { Owner = _job.Owner },
                JobOrchestration.Retries);
        }
        catch (TaskFailedException e)
        {
            return JobOrchestration.ErrorOf(e, step.Name, "");
        }
        if (admitted.Error is not null)
            return admitted.Error with { Advice = "" };

        var started = _context.CurrentUtcDateTime;
        try
        {
            var input = new JobInput(id, admitted.Name, started, admitted.Kind)
            {
                RunSeed = _job.RunSeed,
                Restarts = _job.Restarts is null ? null : new JobRestarts(0, IsStep: true),
                Owner = _job.Owner,
                Title = admitted.Title,
                Transaction = admitted.Transaction,
                Priority = admitted.Priority ?? _job.Priority,
                FirstWindow = _job.FirstWindow,
            };
            var output = await _context.CallSubOrchestratorAsync<JobOutput>(
                admitted.Orchestrator, input, new SubOrchestrationOptions(instanceId: id));
            if (TransactionStep.Of(step) is not null && (admitted.Transaction ?? JobTransaction.OfReleasedJob(id)) is null)
                _warnings = ReadWarnings.Join(_warnings, [$"{step.Name} cannot be staged, so it has committed by itself."]);
            return Complete(index, id, output, _context.CurrentUtcDateTime - started);
        }
        catch (TaskFailedException e) when (_job.Restarts is not null && !JobFailedException.Is(e.FailureDetails))
        {
            // The job itself must say whether its instance was stopped: a parent does not always get the details.
            return await RecoverAsync(index, attempt);
        }
        catch (TaskFailedException e)
        {
            var code = JobFailedException.CodeOf(e.FailureDetails);
            var isCancelled = code is null ? IsCancellation(e.FailureDetails) : code == ErrorCodes.Cancelled;
            var error = isCancelled ? JobError.Cancellation() : new JobError(e.FailureDetails.ErrorMessage) { Code = code };
            return error with { Advice = $"See job {id}. " };
        }
    }

    // A retry is another job, which would write the rows again.
    private static bool MayHaveCommitted(JobError error) => error.Message == JobRestarts.Stopped.Message;

    private JobError? Complete(int index, string id, JobOutput output, TimeSpan duration)
    {
        var step = _shape.Steps[index];
        _rows[index] = output.Rows;
        _milliseconds[index] = (long)duration.TotalMilliseconds;
        _warnings = ReadWarnings.Join(_warnings, ReadWarnings.ForFile(step.Name, output.Warnings ?? []));
        return step.Kind == WorkflowSpec.Check && output.Rows > 0
            ? new JobError(CheckFailure(output.Rows), Advice: $"See the result of job {id}. ") { Code = ErrorCodes.CheckViolation }
            : null;
    }

    // From the last one down, because an attempt that was not admitted has no job.
    private async Task<int> CountEarlierAttemptsAsync(int index)
    {
        var step = _shape.Steps[index];
        var attempt = step.Retries + 1;
        while (attempt > 0 && !await _context.WasStartedAsync(WorkflowFiles.JobIdOf(_job.Id, step.Name, attempt)))
            attempt--;
        return attempt;
    }

    private async Task<JobError?> RecoverAsync(int index, int attempt)
    {
        var id = WorkflowFiles.JobIdOf(_job.Id, _shape.Steps[index].Name, attempt);
        var job = await _context.RunToEndAsync(id);
        if (job.Output is { } output)
            return Complete(index, id, output, job.Duration);
        return (job.Error ?? JobError.Cancellation()) with { Advice = $"See job {id}. " };
    }

    internal static string CheckFailure(long rows) =>
        FormattableString.Invariant($"The check returned {rows:N0} {(rows == 1 ? "row" : "rows")}.");

    // Task hubs report a terminated sub-orchestration without details, or with the reason that was given. Older jobs have no code.
    private static bool IsCancellation(TaskFailureDetails? failure) => failure?.ErrorMessage is not { Length: > 0 } message
        || message.EndsWith(JobError.Cancelled, StringComparison.Ordinal)
        || (failure.ErrorType != typeof(JobFailedException).FullName && (message.Contains("cancelled", StringComparison.Ordinal)
            || message.Contains("terminated", StringComparison.OrdinalIgnoreCase)));

    private JobError ErrorOf(StepShape step, JobError error) => new(
        error.IsCancellation ? $"Step '{TransactionStep.TitleOf(step.Name)}' was cancelled."
        : $"Step '{TransactionStep.TitleOf(step.Name)}' failed: {Shorten(error.Message, MaxMessageLength)}",
        TransactionStep.TitleOf(step.Name), Advice: $"{error.Advice}Restart job {_job.Id} to continue at this step.")
    {
        // The workflow itself has failed if only its step was cancelled.
        Code = error.IsCancellation ? ErrorCodes.TaskFailed : error.Code,
    };

    private async Task<JobOutput> FinishAsync()
    {
        if (_error is null)
        {
            try
            {
                var results = new WorkflowEnd(_run, [.. _states.Select(state => state.Attempts)], _rows, _milliseconds);
                var end = await _context.CallActivityAsync<WorkflowOutcome>(
                    nameof(WorkflowActivities.WriteWorkflowResult), results, JobOrchestration.Retries);
                if (end.Output is { } output)
                    return output with { Warnings = _warnings };
                _error = end.Error;
            }
            catch (TaskFailedException e)
            {
                _error = JobOrchestration.ErrorOf(e, "result");
            }
        }
        _error = _error! with { Message = Shorten(_error.Message, MaxMessageLength + 100) };
        Show(_error);
        throw new JobFailedException(_error with { Task = null });
    }

    private void Show(JobError? error = null)
    {
        var done = _states.Count(state => state.Status is StepStatus.Completed or StepStatus.Reused);
        var running = _shape.Steps.Where((_, i) => _states[i].Status is StepStatus.Running or StepStatus.Retrying)
            .Select(step => step.Name);
        var stage = Shorten(string.Join(", ", running), 60);
        var progress = new JobProgress(
            stage.Length > 0 ? stage : _error is null ? "done" : "stopped", TasksDone: done, TasksTotal: _states.Length,
            Note: FormattableString.Invariant($"{done} of {_states.Length} {(_states.Length == 1 ? "step" : "steps")} completed"));
        _context.SetCustomStatus(new JobState(progress, error) { Steps = StepState.Write(_states) });
    }

    private static string Shorten(string text, int max) =>
        text.Length <= max ? text : text[..(char.IsHighSurrogate(text[max - 1]) ? max - 1 : max)] + "…";
}
