using System.Text;
using System.Text.Json;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>The tasks of a job about a person. Each may run twice: what it has counted is written down before anything is erased.</summary>
public sealed class SubjectActivities
{
    private readonly IObjectStore _store;
    private readonly JobSpecs _specs;
    private readonly JobPlans _plans;
    private readonly IReadOnlyDictionary<string, ISubjectKeeper> _keepers;
    private readonly SubjectVault _vault;
    private readonly SubjectReports _reports;
    private readonly PseudonymKeys _pseudonyms;
    private readonly TimeProvider _time;

    /// <summary>Made for each call.</summary>
    public SubjectActivities(
        IObjectStore store, JobSpecs specs, JobPlans plans, IEnumerable<ISubjectKeeper> keepers, SubjectVault vault, SubjectReports reports, PseudonymKeys pseudonyms, TimeProvider time)
    {
        (_store, _specs, _plans, _vault, _reports, _pseudonyms, _time) = (store, specs, plans, vault, reports, pseudonyms, time);
        _keepers = keepers.ToDictionary(k => k.Place, StringComparer.Ordinal);
    }

    /// <summary>Lists the places.</summary>
    [Function(nameof(PlanSubject))]
    public async Task<SubjectShape> PlanSubject([ActivityTrigger] JobRun run, CancellationToken cancellationToken)
    {
        await JobCancellation.ForgetAsync(_store, run.JobId, run.StartedAt, cancellationToken);
        return await GuardAsync(run.JobId, "plan", async token =>
        {
            var isErasure = SubjectJobKind.Read(await _specs.ReadAsync(run.JobId, token)).Action == SubjectJobKind.Forget;
            if (isErasure && _keepers.Values.OfType<QuerySubjects>().FirstOrDefault() is { } queries) await queries.FenceAsync(token);
            var places = new List<SubjectPlanPlace>();
            foreach (var keeper in _keepers.Values)
                places.AddRange((await keeper.ListAsync(token)).Select(name => new SubjectPlanPlace(keeper.Place, name)));
            var sources = await _reports.GovernedAsync(run.JobId, places, token);
            return new SubjectShape((await _plans.WriteAsync(run with { StartedAt = null }, new SubjectPlan(places, sources), token)).Places.Count);
        }, error => new SubjectShape(0, error), cancellationToken);
    }

    /// <summary>Looks at a place, and erases what is there where the job is to.</summary>
    [Function(nameof(SearchSubject))]
    public Task<SubjectFound> SearchSubject([ActivityTrigger] SubjectStep step, CancellationToken cancellationToken) =>
        GuardAsync(step.JobId, "search", token => SearchAsync(step, token), error => new SubjectFound(0, error), cancellationToken);

    /// <summary>Writes the report, and deletes what the job knew of the person.</summary>
    [Function(nameof(CloseSubject))]
    public Task<SubjectOutcome> CloseSubject([ActivityTrigger] JobRun run, CancellationToken cancellationToken) => GuardAsync(run.JobId, "report", async token =>
    {
        var request = SubjectJobKind.Read(await _specs.ReadAsync(run.JobId, token));
        if (await FindSubjectAsync(request, run.JobId, token) is { } subject)
        {
            var plan = await _plans.ReadAsync<SubjectPlan>(run, token);
            var receipts = new List<SubjectReceipt>();
            for (var i = 0; i < plan.Places.Count; i++) receipts.Add(await _store.ReadJsonAsync<SubjectReceipt>(JobFiles.Container, SubjectWork.Receipt(run, i), StoredJson.Options, token));
            var others = new List<SubjectRest>();
            foreach (var keeper in _keepers.Values)
            {
                try
                {
                    others.AddRange(await keeper.OthersAsync(subject, token));
                }
                catch (StorageException e) when (!e.IsTransient)
                {
                    others.Add(SubjectRest.Unsearched(keeper.Place, e));
                }
            }

            await _reports.WriteAsync(run, request, subject, plan, receipts, others, token);
        }

        // Without the value, an earlier attempt has written the report.
        var output = await _reports.DescribeAsync(run.JobId, token);
        await DropSubject(run, token);
        return new SubjectOutcome(output);
    }, error => new SubjectOutcome(null, error), cancellationToken);

    /// <summary>Deletes what a job knew of the person.</summary>
    [Function(nameof(DropSubject))]
    public async Task DropSubject([ActivityTrigger] JobRun run, CancellationToken cancellationToken)
    {
        await foreach (var file in _store.ListAsync(JobFiles.Container, run.Folder, cancellationToken))
        {
            if (file.Path.EndsWith(SubjectWork.RowsExtension, StringComparison.Ordinal)) await _store.DeleteAsync(file.Container, file.Path, cancellationToken);
        }

        if (await _specs.FindAsync(run.JobId, cancellationToken) is { } json) await _vault.ForgetAsync(SubjectJobKind.Read(JobSpec.Parse(json, null)).Id, cancellationToken);
    }

    private async Task<SubjectFound> SearchAsync(SubjectStep step, CancellationToken ct)
    {
        var run = new JobRun(step.JobId, step.Run);
        var request = SubjectJobKind.Read(await _specs.ReadAsync(step.JobId, ct));
        var subject = await FindSubjectAsync(request, step.JobId, ct) ?? throw new StorageException(
            "The subject's identifier was deleted. Submit a new request: pipeline subject export or forget COLUMN=VALUE.");
        var plan = await _plans.ReadAsync<SubjectPlan>(run, ct);
        var (place, receipt) = (plan.Places[step.Place], (await _store.FindJsonAsync<SubjectReceipt>(JobFiles.Container, SubjectWork.Receipt(run, step.Place), StoredJson.Options, ct))?.Value);
        if (receipt is { IsDone: true }) return new SubjectFound(receipt.Rows);
        var keeper = _keepers[place.Place];
        try
        {
            if (request.Action == SubjectJobKind.Export)
            {
                receipt = new SubjectReceipt(await CopyAsync(run, plan, step.Place, keeper, subject, ct), [], IsDone: true);
                receipt = receipt with { Trace = await TraceAsync() };
            }
            else
            {
                // An earlier attempt may have erased some of it.
                if (receipt is null)
                {
                    var rows = await keeper.FindAsync(place.Name, subject, null, ct);
                    receipt = new SubjectReceipt(rows, [], IsDone: false, await TraceAsync());
                    await WriteAsync(receipt);
                }

                receipt = receipt with { Rest = await keeper.EraseAsync(place.Name, subject, ct), IsDone = true };
            }
        }
        catch (StorageException e) when (!e.IsTransient)
        {
            // The others are searched none the less.
            receipt = new SubjectReceipt(
                receipt?.Rows ?? 0, [SubjectRest.Unsearched($"{place.Place}/{place.Name}", e)], IsDone: true, receipt?.Trace);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // It is tried again. What is said of it gets into logs, so that the exception itself stays here.
            throw new StorageException(subject.Redact(e.Message)) { IsTransient = true };
        }

        // Reasons may quote names of folders, which are values of partitions.
        await WriteAsync(receipt with { Rest = [.. receipt.Rest.Select(r => r with { Where = subject.Redact(r.Where) })] });
        return new SubjectFound(receipt.Rows);

        async Task<SubjectTrace?> TraceAsync() =>
            keeper is DatasetSubjects datasets ? await datasets.TraceAsync(place.Name, subject, ct) : null;

        Task<ObjectInfo> WriteAsync(SubjectReceipt value) =>
            _store.WriteAsync(JobFiles.Container, SubjectWork.Receipt(run, step.Place), new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(value, StoredJson.Options)), WriteCondition.None, ct);
    }

    private async Task<long> CopyAsync(JobRun run, SubjectPlan plan, int place, ISubjectKeeper keeper, DataSubject subject, CancellationToken ct)
    {
        // What is copied follows the policies of all that it may be from.
        DataFlow.Enter(SubjectWork.Use(run.JobId, plan));
        using var folder = TaskFolder.Create();
        var local = folder.File("rows");
        long rows;
        await using (var lines = new StreamWriter(local, append: false, new UTF8Encoding(false)) { NewLine = "\n" })
            rows = await keeper.FindAsync(plan.Places[place].Name, subject, lines, ct);
        if (rows == 0) return 0;
        await using var content = PortableFile.OpenRead(local);
        await _store.WriteAsync(JobFiles.Container, SubjectWork.Rows(run, place), content, WriteCondition.None, ct);
        return rows;
    }

    // Where a column is pseudonymised, the pseudonym stands for the value.
    private async Task<DataSubject?> FindSubjectAsync(SubjectRequest request, string jobId, CancellationToken ct)
    {
        if (await _vault.FindAsync(request.Id, ct) is not { } subject) return null;
        var keys = subject.Keys.ToList();
        foreach (var key in subject.Keys)
        {
            // Each spelling has its own pseudonym, and addresses are mostly stored in lower case.
            string[] spellings = SubjectText.IsEmail(key.Value) ? [key.Value, key.Value.ToLowerInvariant()] : [key.Value];
            // Copies and results keep the generation that they were written with.
            foreach (var spelling in spellings.Distinct())
                keys.AddRange((await _pseudonyms.FindAllAsync(spelling, ct)).Select(pseudonym => key with { Value = pseudonym }));
        }

        return subject with { Keys = keys, AskedBy = jobId };
    }

    private Task<T> GuardAsync<T>(string jobId, string task, Func<CancellationToken, Task<T>> work, Func<JobError, T> failed, CancellationToken cancellationToken) =>
        JobTask.GuardAsync(_store, _time, jobId, task, work, JobFaults.Describe, failed, cancellationToken);
}

/// <summary>What a job looks at.</summary>
/// <param name="Places">The places, in an order that stays.</param>
/// <param name="Sources">Data with policies that may be read here: a copy of rows follows all of them.</param>
internal sealed record SubjectPlan(IReadOnlyList<SubjectPlanPlace> Places, IReadOnlyList<string> Sources);

/// <summary>A place: who looks after it, and its name there.</summary>
internal sealed record SubjectPlanPlace(string Place, string Name);

/// <summary>What a task has found in its place.</summary>
/// <param name="Rows">How many rows, events or documents.</param>
/// <param name="Rest">What it could not erase.</param>
/// <param name="IsDone">Whether the place is done, and not only counted.</param>
/// <param name="Trace">For a table, what its history showed.</param>
internal sealed record SubjectReceipt(long Rows, IReadOnlyList<SubjectRest> Rest, bool IsDone, SubjectTrace? Trace = null);
