using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The activities of a workflow. Each can run twice.</summary>
public sealed class WorkflowActivities(JobService jobs, JobSpecs specs, JobPlans plans, IObjectStore store, TimeProvider time)
{
    private static readonly ColumnSchema[] s_columns =
    [
        new("step", "VARCHAR"), new("kind", "VARCHAR"), new("status", "VARCHAR"),
        new("rows", "BIGINT"), new("seconds", "DOUBLE"), new("job", "VARCHAR"),
    ];

    /// <summary>Expands the spec, and stores the graph and the specs of the steps. Returns the first page.</summary>
    [Function(nameof(PlanWorkflow))]
    public async Task<StepPage> PlanWorkflow([ActivityTrigger] JobRun run, CancellationToken cancellationToken)
    {
        await JobCancellation.ForgetAsync(store, run.JobId, run.StartedAt, cancellationToken);
        return await GuardAsync(run, "plan", async token =>
        {
            var graph = WorkflowGraph.Of(await specs.ReadAsync(run.JobId, token), jobs);
            if (graph.Faults.Count > 0)
                throw new SpecException(graph.Faults);
            var resumed = await WorkflowFiles.FindAsync<Resumption>(store, WorkflowFiles.Resumed(run.JobId), token);
            var steps = graph.Spec.Steps.Select((step, i) => new StepShape(
                step.Name, step.Kind, graph.DependsOn[i], step.Retries, step.RetryDelay, resumed?.Completed.GetValueOrDefault(step.Name))
            {
                Transaction = step.Transaction,
            });
            var shape = new WorkflowShape(await TransactionStep.WithoutUndoneAsync(store, [.. steps], token), graph.Spec.ParallelSteps);
            await plans.WriteAsync(run, new Plan(shape, [.. graph.Spec.Steps.Select(step => step.Job)], resumed)
            {
                IsBackfill = graph.Spec.IsBackfill,
            }, token);
            await WorkflowFiles.WriteAsync(store, WorkflowFiles.Shape(run.JobId), shape, token);
            return shape.Page(0);
        }, error => new StepPage([], 0, 0, error), cancellationToken);
    }

    /// <summary>Returns a further page of a large graph, from the given step on.</summary>
    [Function(nameof(ReadStepPage))]
    public Task<StepPage> ReadStepPage([ActivityTrigger] StepAttempt first, CancellationToken cancellationToken) => GuardAsync(
        first.Run, "plan", async token => (await plans.ReadAsync<Plan>(first.Run, token)).Shape.Page(first.Step),
        error => new StepPage([], 0, 0, error), cancellationToken);

    /// <summary>Checks a step's spec against the policies and the data as they are now, and stores it as a job's.</summary>
    [Function(nameof(AdmitStep))]
    public Task<StepAdmission> AdmitStep([ActivityTrigger] StepAttempt attempt, CancellationToken cancellationToken) =>
        GuardAsync(attempt.Run, "admit", async token =>
        {
            var plan = await plans.ReadAsync<Plan>(attempt.Run, token);
            var name = plan.Shape.Steps[attempt.Step].Name;
            try
            {
                var job = plan.IsBackfill
                    ? JsonObject.Create(plan.Jobs[attempt.Step])
                    : await CommandSteps.LinkAsync(attempt, plan.Shape, plan.Jobs, plan.Resumed, specs, token);
                var id = WorkflowFiles.JobIdOf(attempt.Run.JobId, name, attempt.Attempt);
                var staged = TransactionStep.Of(plan.Shape.Steps[attempt.Step]);
                var record = staged is null ? null : await StartAsync(staged, attempt, id, plan.Shape, token);
                var open = record is null ? null : OpenTransaction.ForReading(record);
                var sent = jobs.Read(JsonSerializer.SerializeToUtf8Bytes(job, StoredJson.Options));
                sent.Spec.Catalog = jobs.Datasets?.In(open).ForStatement();
                var (spec, json) = await jobs.ExpandAsync(sent, token, isStep: true);
                attempt.Owner?.ToCaller().Enter();
                AccessContext.Current?.Transaction = open;
                var transaction = staged is null ? null : await JoinAsync(staged, record!, spec, token);
                var use = await jobs.AdmitAsync(id, spec, json, plan.Resumed?.Nested.GetValueOrDefault(name), token);
                return new StepAdmission(jobs.KindOf(spec).Orchestrator, spec.Kind, spec.Name)
                {
                    Priority = spec.Priority,
                    Title = JobTitle.Of(spec.Kind, spec.Name, use),
                    Transaction = transaction,
                };
            }
            catch (Exception e) when (e is SpecException or DataPolicyException or ConflictException)
            {
                var error = JobOrchestration.Truncate(new JobError(e.Message) { Code = ErrorCodes.Of(e) });
                await WorkflowFiles.WriteAsync(
                    store, WorkflowFiles.Rejection(attempt.Run.JobId, attempt.Step, attempt.Attempt), error, token);
                return new StepAdmission("", "", "", error);
            }
        }, error => new StepAdmission("", "", "", error), cancellationToken);

    /// <summary>Writes the workflow's result: one row for each step.</summary>
    [Function(nameof(WriteWorkflowResult))]
    public Task<WorkflowOutcome> WriteWorkflowResult([ActivityTrigger] WorkflowEnd end, CancellationToken cancellationToken) =>
        GuardAsync(end.Run, "result", async token =>
        {
            var plan = await plans.ReadAsync<Plan>(end.Run, token);
            var rows = plan.Shape.Steps.Select((step, i) =>
            {
                var job = step.ReusedJob ?? WorkflowFiles.JobIdOf(end.Run.JobId, step.Name, end.Attempts[i]);
                var outcome = step.ReusedJob is not null ? $"'{StepStatus.Reused}', NULL, NULL"
                    : string.Create(CultureInfo.InvariantCulture, $"'{StepStatus.Completed}', {end.Rows[i]}, {end.Milliseconds[i]} / 1000");
                return $"{SqlText.Literal(step.Name)}, {SqlText.Literal(step.Kind)}, {outcome}, {SqlText.Literal(job)}";
            });
            using var folder = TaskFolder.Create();
            var file = folder.File("steps.parquet");
            using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
            var columns = string.Join(", ", s_columns.Select((column, i) => $"col{i}::{column.Type}"));
            var count = await session.WriteResultAsync(
                $"SELECT {columns} FROM (VALUES ({string.Join("), (", rows)}))", s_columns, file, "zstd", [], token);
            await using var content = PortableFile.OpenRead(file);
            var path = $"{JobFiles.Result(end.Run.JobId)}{end.Run.Run}/part-00000.parquet";
            var written = await store.WriteAsync(JobFiles.Results, path, content, WriteCondition.None, token);
            return new WorkflowOutcome(new JobOutput(
                [.. s_columns.Select(column => new ResultColumn(column.Name, column.Type))], JobFiles.Results, [path], 1, count,
                written.Length,
                new Dictionary<string, long> { ["steps"] = count }));
        }, error => new WorkflowOutcome(null, error), cancellationToken);

    private async Task<TransactionRecord> StartAsync(
        TransactionStep step, StepAttempt attempt, string job, WorkflowShape shape, CancellationToken ct)
    {
        attempt.Owner?.ToCaller().Enter();
        var isFirst = !shape.Steps.Take(attempt.Step).Any(step.SharesTransactionWith);
        return await step.StartAsync(new TransactionStore(store, time), attempt, job, isFirst, ct);
    }

    private async Task<JobTransaction> JoinAsync(TransactionStep step, TransactionRecord record, JobSpec spec, CancellationToken ct)
    {
        var kind = jobs.KindOf(spec) as ITransactionalJobKind ?? throw new SpecException("/kind", "Only SQL can be part of a transaction.");
        var mode = await kind.PrepareAsync(spec, record, step.Control, ct);
        var transaction = new JobTransaction(record.Id, Stages: mode == TransactionMode.Stages);
        spec.Keep(transaction);
        return transaction;
    }

    private Task<T> GuardAsync<T>(
        JobRun run, string task, Func<CancellationToken, Task<T>> work, Func<JobError, T> failed, CancellationToken ct) =>
        JobTask.GuardAsync(store, time, run.JobId, task, work, JobFaults.Describe, failed, ct);

    private sealed record Plan(WorkflowShape Shape, IReadOnlyList<JsonElement> Jobs, Resumption? Resumed)
    {
        /// <summary>Whether the steps are independent runs, which pass no files on.</summary>
        public bool IsBackfill { get; init; }
    }
}

/// <summary>One attempt at a step.</summary>
/// <param name="Run">The workflow's run.</param>
/// <param name="Step">The step's index.</param>
/// <param name="Attempt">The attempt, starting at 1.</param>
public sealed record StepAttempt(JobRun Run, int Step, int Attempt)
{
    /// <inheritdoc cref="OrchestrationInput.Owner"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal Owner? Owner { get; init; }
}

/// <summary>How to start a step's job.</summary>
/// <param name="Orchestrator">The orchestrator of its kind.</param>
/// <param name="Kind">Its kind.</param>
/// <param name="Name">Its name.</param>
/// <param name="Error">Why it must not start.</param>
public sealed record StepAdmission(string Orchestrator, string Kind, string Name, JobError? Error = null)
{
    /// <summary>The transaction that the job is a statement of; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal JobTransaction? Transaction { get; init; }

    /// <summary>The spec's priority; null for the default.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal int? Priority { get; init; }

    /// <inheritdoc cref="OrchestrationInput.Title"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Title { get; init; }
}

/// <summary>A workflow whose steps have completed. Each list has a number for each step, which keeps the payload small.</summary>
/// <param name="Run">Its run.</param>
/// <param name="Attempts">How often each was started.</param>
/// <param name="Rows">The rows in its job's result.</param>
/// <param name="Milliseconds">That job's duration.</param>
public sealed record WorkflowEnd(JobRun Run, IReadOnlyList<int> Attempts, IReadOnlyList<long> Rows, IReadOnlyList<long> Milliseconds);

/// <summary>A workflow's output.</summary>
/// <param name="Output">The output.</param>
/// <param name="Error">Why there is none.</param>
public sealed record WorkflowOutcome(JobOutput? Output, JobError? Error = null);
