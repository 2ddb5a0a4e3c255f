using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Submits, plans, shows and cancels jobs of every kind. There is no database beside the task hub: a job's state is its
/// orchestration's.</summary>
public sealed class JobService(IEnumerable<IJobKind> kinds, JobSpecs specs, IObjectStore store, IDataPolicy policy, TimeProvider time)
{
    private readonly Dictionary<string, IJobKind> _kinds = kinds.ToDictionary(k => k.Kind, StringComparer.Ordinal);

    /// <summary>Where the app runs.</summary>
    internal Topology Topology { get; init; } = Topology.Distributed;

    /// <summary>Records accepted jobs; null for none.</summary>
    internal IJobObserver? Observer { get; init; }

    /// <summary>Knows what jobs wait for; null for none.</summary>
    internal ITaskQueue? Queue { get; init; }

    /// <summary>Has the health of the tables that jobs read; null for none.</summary>
    internal DatasetCatalog? Datasets { get; init; }

    /// <summary>Completes specs; null for none.</summary>
    internal ISpecExpander? Expander { get; init; }

    /// <summary>Runs small jobs in their requests; null for none.</summary>
    internal Lazy<IInlineRunner?>? InlineRunner { get; init; }

    /// <summary>Knows how those have ended.</summary>
    internal InlineRuns Inline => LazyInitializer.EnsureInitialized(ref field, () => new InlineRuns(store, time, Observer));

    /// <summary>Runs schedules and subscriptions as their owners.</summary>
    internal Owners Owners { get; init; } = new(users: null);

    /// <summary>What the current user may do.</summary>
    internal DataAccess Access => DataAccess.Of(store);

    /// <summary>Serves the requests that wait for a job to change.</summary>
    internal JobWait Wait { get => LazyInitializer.EnsureInitialized(ref field, () => new JobWait(Topology, time)); init; }

    /// <summary>Restarts jobs whose instance was stopped.</summary>
    internal JobRecovery Recovery => new(_kinds.Values, store, time);

    /// <summary>Handles the steps of workflows.</summary>
    internal WorkflowService Workflows => new(this, store, time);

    /// <summary>Checks a spec and starts its job.</summary>
    /// <param name="client">The task hub.</param>
    /// <param name="json">The spec, JSON in UTF-8.</param>
    /// <param name="id">The job's id; null takes the spec's own, or makes one.</param>
    /// <param name="cancellationToken">Gives up before the job is started.</param>
    /// <param name="at">The time whose dates the spec means by <c>{today}</c> and the like; null for now.</param>
    /// <exception cref="SpecException">The spec is not valid.</exception>
    /// <exception cref="DataPolicyException">A rule forbids what it does with data.</exception>
    /// <exception cref="ConflictException">There is a job with that id.</exception>
    public Task<(string Id, string Kind)> SubmitAsync(
        DurableTaskClient client, ReadOnlyMemory<byte> json, string? id, CancellationToken cancellationToken, DateTimeOffset? at = null) =>
        SubmitAsync(client, json, id, at, null, cancellationToken);

    /// <summary>The same for a job that may be a workflow that continues earlier ones.</summary>
    internal async Task<(string Id, string Kind)> SubmitAsync(
        DurableTaskClient client, ReadOnlyMemory<byte> json, string? id, DateTimeOffset? at, Resumption? resumed,
        CancellationToken cancellationToken)
    {
        if (id is not null && JobId.Fault(id) is { } fault)
            throw new SpecException("", fault, ProblemTypes.InvalidRequest);
        return await StartAsync(client, Read(json, at), id, resumed, cancellationToken);
    }

    /// <summary>The same for a query that has become a job, with the names that its request has resolved.</summary>
    internal Task<(string Id, string Kind)> SubmitQueryAsync(
        DurableTaskClient client, ReadOnlyMemory<byte> json, DatasetCatalog catalog, CancellationToken ct, string? id = null,
        JobTransaction? transaction = null) =>
        StartAsync(client, Read(json, catalog), id ?? AnalystJobs.NewId(time.GetUtcNow()), null, ct, transaction, isIdGenerated: true);

    private async Task<(string Id, string Kind)> StartAsync(
        DurableTaskClient client, (JobSpec, ReadOnlyMemory<byte>) sent, string? id, Resumption? resumed,
        CancellationToken cancellationToken, JobTransaction? transaction = null, bool isIdGenerated = false)
    {
        var (spec, json) = await ExpandAsync(sent, cancellationToken);
        if (transaction is not null) spec.Keep(transaction);
        // A generated id is nobody else's.
        var isNewId = id is null ? spec.Id is null : isIdGenerated;
        id ??= spec.Id ?? JobId.New(time.GetUtcNow());
        if (!isNewId) await JobId.RefuseExistingAsync(client, id, cancellationToken);
        var now = time.GetUtcNow();
        var use = await ValidateAsync(id, spec, resumed, cancellationToken);
        var health = Datasets is null ? Task.FromResult<IReadOnlyList<string>?>(null)
            : new TableHealth(spec.CatalogOf(Datasets)).WarnAllAsync(use, cancellationToken);
        await Task.WhenAll(StoreAsync(id, spec, json, use, now, cancellationToken, isNewId), health);
        await AcceptAsync(id, spec, resumed, cancellationToken);
        var warnings = await health;
        if (!isNewId) await JobId.RefuseExistingAsync(client, id, cancellationToken);
        var input = new JobInput(id, spec.Name, time.GetUtcNow(), spec.Kind)
        {
            RunSeed = Topology.IsSingleProcess ? null : Guid.NewGuid().ToString("n"),
            Restarts = Topology.IsSingleProcess ? null : new JobRestarts(0, IsStep: false),
            Owner = Owner.OfCaller(),
            Title = JobTitle.Of(spec.Kind, spec.Name, use),
            Transaction = transaction,
            Priority = spec.Priority,
            Warnings = warnings,
            FirstWindow = (Queue as SlotLedger)?.FirstWindow ?? 0,

            // Two requests with the same id could both be scheduled, and would each make a run of their own.
            IsInline = !Topology.IsSingleProcess && isNewId && Caller.Current is not null && InlineRunner?.Value?.Accepts(spec) == true,
        };
        var scheduled = client.ScheduleNewOrchestrationInstanceAsync(
            _kinds[spec.Kind].Orchestrator, input, new StartOrchestrationOptions(id), cancellationToken);
        await (input.IsInline ? Inline.RunAsync(InlineRunner!.Value!, input, scheduled, cancellationToken) : scheduled);
        return (id, spec.Kind);
    }

    /// <summary>Checks a spec against the policies and the data, and stores it under its job's id.</summary>
    internal async Task<DataUse> AdmitAsync(
        string id, JobSpec spec, ReadOnlyMemory<byte> json, Resumption? resumed, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var use = await ValidateAsync(id, spec, resumed, cancellationToken);
        await StoreAsync(id, spec, json, use, now, cancellationToken);
        await AcceptAsync(id, spec, resumed, cancellationToken);
        return use;
    }

    private async Task<DataUse> ValidateAsync(string id, JobSpec spec, Resumption? resumed, CancellationToken cancellationToken)
    {
        if (resumed is not null)
            spec.Keep(resumed);
        var rules = IGuardedStore.PrefetchAsync(store, JobFiles.Container, JobFiles.Spec(id), cancellationToken);
        var validating = AdmissionOf(spec).ValidateAsync(DataFlow.OfJob(id), cancellationToken);
        await Task.WhenAll(validating, rules).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await validating;
    }

    private async Task AcceptAsync(string id, JobSpec spec, Resumption? resumed, CancellationToken cancellationToken)
    {
        if (resumed is not null)
            await WorkflowFiles.WriteAsync(store, WorkflowFiles.Resumed(id), resumed, cancellationToken);
        if (Observer is not null)
            await Observer.AcceptedAsync(id, spec.Kind, cancellationToken);
    }

    /// <summary>Stores a job's spec and its owner.</summary>
    internal async Task StoreAsync(
        string id, JobSpec spec, ReadOnlyMemory<byte> json, DataUse use, DateTimeOffset now, CancellationToken cancellationToken,
        bool isNewId = false)
    {
        // The spec is the claim on the id. A claim without an orchestration is what a host leaves that died right here: the sender
        // was not answered and sends again, which must succeed, but only with the same spec.
        var claiming = specs.AddAsync(id, spec, json, use, cancellationToken);
        if (!isNewId && !await claiming)
            throw JobExceptions.Exists(id);
        var relations = (spec.Catalog ?? Datasets)?.Relations;
        await Task.WhenAll(
            claiming, JobOwnerFile.WriteAsync(store, id, use, now, relations, cancellationToken, spec.Find<JobTransaction>()));
        if (!await claiming)
            throw JobExceptions.Exists(id);
        await new JobDataAccess(this, store).MarkAsync(id, spec, cancellationToken);
    }

    /// <summary>The kind of a spec that was read here.</summary>
    internal IJobKind KindOf(JobSpec spec) => _kinds[spec.Kind];

    /// <summary>Tells how a job would run.</summary>
    /// <exception cref="SpecException">The spec is not valid.</exception>
    /// <exception cref="DataPolicyException">A rule forbids what it does with data.</exception>
    public async Task<JobPlan> PlanAsync(ReadOnlyMemory<byte> json, CancellationToken cancellationToken) =>
        await PlanAsync(Read(json), cancellationToken);

    /// <summary>Plans a spec that has been read, over the catalog that the spec has.</summary>
    internal async Task<JobPlan> PlanAsync((JobSpec, ReadOnlyMemory<byte>) sent, CancellationToken cancellationToken)
    {
        var (spec, _) = await ExpandAsync(sent, cancellationToken);
        return await AdmissionOf(spec).PlanAsync(cancellationToken);
    }

    /// <summary>Checks a spec as if its job were to start now.</summary>
    /// <param name="json">The spec, JSON in UTF-8.</param>
    /// <param name="by">Who asks, for the record of what is done with data.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="SpecException">The spec is not valid.</exception>
    /// <returns>What it does with data.</returns>
    /// <exception cref="DataPolicyException">A rule forbids what it does with data.</exception>
    internal async Task<DataUse> CheckAsync(ReadOnlyMemory<byte> json, string by, CancellationToken cancellationToken)
    {
        var (spec, _) = await ExpandAsync(Read(json), cancellationToken);
        return await AdmissionOf(spec).ValidateAsync(by, cancellationToken);
    }

    /// <summary>Reads a spec as it was sent, as far as all kinds share it.</summary>
    /// <exception cref="SpecException">It is not JSON, is too large, or of no known kind.</exception>
    internal JobSpec Parse(ReadOnlyMemory<byte> json) => JobSpec.Parse(json, _kinds.Keys);

    /// <summary>Reads a spec as one run has it: with dates in the place of <c>{today}</c> and the like, and without a schedule.</summary>
    /// <inheritdoc cref="Parse"/>
    internal (JobSpec Spec, ReadOnlyMemory<byte> Json) Read(ReadOnlyMemory<byte> json, DateTimeOffset? at = null)
    {
        json = SpecJson.ToUtf8(json);
        var sent = Parse(json);
        var spec = sent.At(at ?? time.GetUtcNow());
        return (spec, ReferenceEquals(spec, sent) ? json : JsonSerializer.SerializeToUtf8Bytes(spec.Document, StoredJson.Options));
    }

    /// <summary>The same for a request that has a catalog already.</summary>
    /// <inheritdoc cref="Parse"/>
    internal (JobSpec Spec, ReadOnlyMemory<byte> Json) Read(ReadOnlyMemory<byte> json, DatasetCatalog catalog)
    {
        var read = Read(json);
        read.Spec.Catalog = catalog;
        return read;
    }

    /// <summary>Completes a spec that refers to something stored, and applies a workflow's prefix and selection.</summary>
    internal async Task<(JobSpec Spec, ReadOnlyMemory<byte> Json)> ExpandAsync(
        (JobSpec Spec, ReadOnlyMemory<byte> Json) sent, CancellationToken cancellationToken, bool isStep = false)
    {
        if (Expander is not null) sent = Or(await Expander.ExpandAsync(sent.Spec, isStep, cancellationToken));
        return isStep ? sent : Or(WorkflowVariant.Of(sent.Spec, this));

        (JobSpec, ReadOnlyMemory<byte>) Or(JsonObject? changed) =>
            changed is not null && JsonSerializer.SerializeToUtf8Bytes(changed, StoredJson.Options) is var json
                ? (Parse(json) with { Catalog = sent.Spec.Catalog }, json) : sent;
    }

    /// <summary>The data that a spec reads and writes, without checking the rest.</summary>
    /// <exception cref="SpecException">It is not valid.</exception>
    public DataUse Use(ReadOnlyMemory<byte> json, string by)
    {
        var (spec, _) = Read(json);
        return _kinds[spec.Kind].Use(spec, by);
    }

    /// <summary>Starts a job anew: another one with the same spec. A workflow or a command job keeps what has completed.</summary>
    /// <exception cref="NotFoundException">There is no job <paramref name="id"/>.</exception>
    /// <exception cref="SpecException">The spec is no longer valid, for instance because a dataset is gone.</exception>
    public async Task<(string Id, string Kind)> RestartAsync(DurableTaskClient client, string id, CancellationToken cancellationToken)
    {
        var (job, json) = (await GetAsync(client, id, cancellationToken), await GetSpecAsync(id, cancellationToken));
        if (await new Backfills(this).RestartAsync(client, job, json, cancellationToken) is { } backfill)
            return (backfill, job.Kind);
        if (_kinds[job.Kind] is IResumableJobKind resumable)
            json = resumable.SpecOfRestart(job, Parse(json));
        Resumption? resumed = null;
        if (job is { Kind: WorkflowSpec.Kind, Status: JobStatus.Failed or JobStatus.Canceled })
            await Workflows.CollectAsync(client, id, resumed = new Resumption([], []), cancellationToken);
        return await SubmitAsync(client, json, JobId.New(time.GetUtcNow()), null, resumed, cancellationToken);
    }

    /// <summary>Continues a workflow with a corrected spec.</summary>
    /// <inheritdoc cref="RestartAsync(DurableTaskClient, string, CancellationToken)" path="/exception"/>
    internal async Task<(string Id, string Kind)> RestartAsync(
        DurableTaskClient client, string id, ReadOnlyMemory<byte> corrected, CancellationToken cancellationToken)
    {
        var (job, earlier) = (await GetAsync(client, id, cancellationToken), Parse(await GetSpecAsync(id, cancellationToken)));
        if (job.Status is not (JobStatus.Completed or JobStatus.Failed or JobStatus.Canceled))
            throw new ConflictException($"Job '{id}' is {job.Status}. Cancel it, or wait until it has ended.");
        corrected = CorrectedWorkflow.WithDatesOf(earlier, Parse(SpecJson.ToUtf8(corrected)), job.CreatedAt);
        var (spec, json) = await ExpandAsync(Read(corrected, job.CreatedAt), cancellationToken);
        var resumed = new Resumption([], []);
        await Workflows.CollectAsync(client, id, resumed, cancellationToken);
        CorrectedWorkflow.ForgetAffected(resumed, WorkflowGraph.Of(earlier, this), WorkflowGraph.Of(spec, this));
        return await SubmitAsync(client, json, JobId.New(time.GetUtcNow()), null, resumed, cancellationToken);
    }

    /// <summary>The spec of a job as it was accepted, JSON in UTF-8.</summary>
    /// <exception cref="NotFoundException">There is none.</exception>
    public async Task<byte[]> GetSpecAsync(string id, CancellationToken cancellationToken) =>
        await specs.FindAsync(id, cancellationToken) ?? throw JobExceptions.Unknown(id);

    /// <summary>What a job that was accepted reads and writes; null where there is none with that id.</summary>
    public async Task<DataUse?> FindUseAsync(string id, CancellationToken cancellationToken) =>
        await specs.FindAsync(id, cancellationToken) is { } json ? Use(json, DataFlow.OfJob(id)) : null;

    /// <summary>One job.</summary>
    /// <exception cref="NotFoundException">There is none with that id.</exception>
    public async Task<JobView> GetAsync(DurableTaskClient client, string id, CancellationToken cancellationToken)
    {
        var job = await FindAsync(client, id, cancellationToken) ?? throw JobExceptions.Unknown(id);
        job = await ConfidentialErrors.ShowAsync(store, job, cancellationToken);
        job = await ResultSchemas.RestoreAsync(store, job, cancellationToken);
        return await IReviewedOutputs.ShowAsync(_kinds.GetValueOrDefault(job.Kind), job, cancellationToken);
    }

    /// <summary>One job when its status or progress has changed, or the time is over; at once if it has ended.</summary>
    /// <exception cref="NotFoundException">There is none with that id.</exception>
    internal Task<JobView> GetNextAsync(DurableTaskClient client, string id, TimeSpan patience, CancellationToken cancellationToken) =>
        Wait.ForChangeAsync(id, token => GetAsync(client, id, token), client, patience, cancellationToken);

    /// <summary>One job of a kind.</summary>
    /// <exception cref="NotFoundException">There is none with that id, or it is of another kind.</exception>
    public async Task<JobView> GetAsync(DurableTaskClient client, string id, string kind, CancellationToken cancellationToken) =>
        await FindAsync(client, id, cancellationToken) is { } job && job.Kind == kind ? job : throw new NotFoundException($"{kind} job", id, $"/api/jobs?kind={kind}");

    /// <summary>Jobs, newest first.</summary>
    /// <param name="client">The task hub.</param>
    /// <param name="kind">Only jobs of this kind; null for all.</param>
    /// <param name="status">Only jobs that stand like this; null for all.</param>
    /// <param name="top">How many at most.</param>
    /// <param name="continuationToken">From the page before; null for the first.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="SpecException">The continuation token is not one of ours.</exception>
    public async Task<JobPage> ListAsync(DurableTaskClient client, string? kind, JobStatus? status, int top, string? continuationToken, CancellationToken cancellationToken)
    {
        var after = continuationToken is null ? null : JobCursor.Parse(continuationToken);
        var jobs = new List<JobView>();
        await foreach (var job in new JobListing(this, _kinds.Values, time).NewestFirstAsync(client, after, cancellationToken))
        {
            if ((kind is not null && job.Kind != kind) || (status is not null && job.Status != status))
                continue;
            if (!await Access.AllowsAsync(DataUse.Result(job.Id), cancellationToken))
                continue;
            if (jobs.Count == top)
                return new JobPage(jobs, JobCursor.Of(jobs[^1]).ToString());
            var shown = await ErasedErrors.ShowAsync(store, job with { Tasks = null }, cancellationToken);
            jobs.Add(await ResultSchemas.RestoreAsync(store, shown, cancellationToken));
        }
        return new JobPage(jobs, null);
    }

    /// <summary>Raises an event of a job that runs. One that has only just been accepted is waited for: what comes before its start is lost.</summary>
    /// <exception cref="NotFoundException">There is no such job of that kind.</exception>
    /// <exception cref="ConflictException">The job has ended, or does not start.</exception>
    public async Task TellAsync(DurableTaskClient client, string id, string kind, string eventName, object payload, CancellationToken cancellationToken)
    {
        var job = await GetAsync(client, id, kind, cancellationToken);
        if (job.Status is JobStatus.Completed or JobStatus.Failed or JobStatus.Canceled)
            throw new ConflictException($"Job '{id}' has ended: {job.Status}.");
        if (job.Status == JobStatus.Pending && !await new HubWait(client, time).ForStartAsync(id, cancellationToken))
            throw new ConflictException($"Job '{id}' has not started yet. Try again when it is Running.");
        await AuditScope.FlushAsync();
        await client.RaiseEventAsync(id, eventName, payload, cancellationToken);
    }

    /// <summary>Cancels a job: no new task starts, running ones stop, temporary data and partial results go.</summary>
    /// <exception cref="NotFoundException">There is no such job.</exception>
    /// <exception cref="ConflictException">The job has ended.</exception>
    public async Task CancelAsync(DurableTaskClient client, string id, CancellationToken cancellationToken)
    {
        var job = await GetAsync(client, id, cancellationToken);
        SubjectJobs.Authorize(job.Kind);
        await AuditScope.FlushAsync();
        var isWorkflow = job.Kind == WorkflowSpec.Kind;
        if (job.Status == JobStatus.Canceled)
        {
            // An earlier request may have ended before it reached the steps.
            if (isWorkflow)
                await Workflows.CancelStepsAsync(client, id, cancellationToken);
            return;
        }
        if (job.Status is JobStatus.Completed or JobStatus.Failed)
            throw JobExceptions.Ended(job);
        // The mark ends the tasks and, by their answers, the orchestrations that look after them: not every task hub terminates those, too.
        await JobCancellation.MarkAsync(store, id, time.GetUtcNow(), cancellationToken);
        if (await EndAsync(client, id, recursive: !isWorkflow, cancellationToken)
            is { Status: JobStatus.Completed or JobStatus.Failed } ended)
        {
            await store.DeleteAsync(JobFiles.Container, JobFiles.Cancelled(id), cancellationToken);
            throw JobExceptions.Ended(ended);
        }
        // Each step is cancelled as a job, so that its tasks stop and its files are cleaned up.
        if (isWorkflow)
            await Workflows.CancelStepsAsync(client, id, cancellationToken);
        await client.StartOnceAsync(nameof(JobCleanup), OrchestrationId.Of("cleanup", id), id, cancellationToken);
    }

    /// <summary>Deletes a job that has ended: its spec, its result, its place in the list. Datasets and models that it made stay.</summary>
    /// <exception cref="NotFoundException">There is no such job.</exception>
    /// <exception cref="ConflictException">The job has not ended.</exception>
    public async Task DeleteAsync(DurableTaskClient client, string id, CancellationToken cancellationToken)
    {
        var job = await GetAsync(client, id, cancellationToken);
        SubjectJobs.Authorize(job.Kind);
        await AuditScope.FlushAsync();
        if (job.Status is not (JobStatus.Completed or JobStatus.Failed or JobStatus.Canceled))
            throw new ConflictException($"Job '{id}' is {job.Status}. Cancel it before deleting it.");
        // Without its files, the orchestration of a job that has ended in its request would run it again.
        if (!await new HubWait(client, time).ForEndAsync(id, cancellationToken))
            throw new ConflictException($"Job '{id}' has just ended, and the task hub has not recorded that yet. Delete it in a minute.");

        // What a cancellation cleans up, it finds by the spec.
        var cleanup = OrchestrationId.Of("cleanup", id);
        if (!await new HubWait(client, time).ForEndAsync(cleanup, cancellationToken))
            throw new ConflictException($"Job '{id}' was just cancelled, and its tasks are still stopping. Delete it in a minute.");
        if (job.Kind == WorkflowSpec.Kind)
            await Workflows.DeleteStepsAsync(client, id, cancellationToken);
        await DeleteFilesAsync(id, cancellationToken);

        // Last: as long as the job is listed, one can ask again.
        await client.PurgeInstanceAsync(id, new PurgeInstanceOptions(Recursive: true), cancellationToken);
    }

    /// <summary>Deletes a job's spec, working files and result.</summary>
    internal async Task DeleteFilesAsync(string id, CancellationToken cancellationToken)
    {
        foreach (var (container, folder) in JobFiles.Folders(id))
        {
            await foreach (var file in store.ListAsync(container, folder, cancellationToken))
                await store.DeleteAsync(container, file.Path, cancellationToken);
        }
    }

    // Terminates the orchestration, and gives the job as it has ended; it may have by itself in the meantime.
    private async Task<JobView?> EndAsync(DurableTaskClient client, string id, bool recursive, CancellationToken cancellationToken)
    {
        try
        {
            await client.TerminateInstanceAsync(id, new TerminateInstanceOptions("cancelled", recursive), cancellationToken);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            if (await FindAsync(client, id, cancellationToken) is { Status: JobStatus.Pending or JobStatus.Running or JobStatus.Suspended })
                throw;
        }
        // Should the task hub be busy for longer, no task goes on by then that could complete the job.
        await new HubWait(client, time).ForEndAsync(id, cancellationToken);
        return await FindAsync(client, id, cancellationToken);
    }

    private JobAdmission AdmissionOf(JobSpec spec) => new(KindOf(spec), spec, policy, Access);

    /// <summary>One job; null where there is none with that id.</summary>
    internal async Task<JobView?> FindAsync(DurableTaskClient client, string id, CancellationToken cancellationToken) =>
        JobId.Fault(id) is null && await client.GetInstanceAsync(id, getInputsAndOutputs: true, cancellationToken) is { } metadata
            && await ViewAsync(await Recovery.RestartIfDueAsync(client, metadata, cancellationToken), cancellationToken) is { } job
            ? await ErasedErrors.ShowAsync(store, job, cancellationToken)
            : null;

    /// <summary>A job as the task hub has it; null for an orchestration that is not a job.</summary>
    internal async ValueTask<JobView?> ViewAsync(OrchestrationMetadata metadata, CancellationToken cancellationToken)
    {
        if (_kinds.Values.Of(metadata) is not { } kind)
            return null;
        var (input, state) = (metadata.ReadInputAs<JobInput>(), JobMetadata.StateOf(metadata));
        if (state?.EndedAt is null && await Inline.FindAsync(metadata, input, cancellationToken) is { } ended)
            return JobMetadata.ViewOf(metadata, kind.Kind, input, state, ended);
        var job = JobMetadata.ViewOf(metadata, kind.Kind, input, state);
        if (job.Status == JobStatus.Running && state?.LiveRun is { } run)
            job = await LiveProgress.ApplyAsync(store, job, run, cancellationToken);
        if (Queue is not null)
            job = await Queue.ExplainAsync(job, cancellationToken);
        if (job.Status == JobStatus.Failed)
            job = await Recovery.ExplainAsync(job, metadata, cancellationToken);
        return input?.Restarts?.ShowOn(job) ?? job;
    }
}
