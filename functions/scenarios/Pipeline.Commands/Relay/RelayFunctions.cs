using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>The standard streams of a command job, for its owner alone.</summary>
public sealed class RelayFunctions(JobService jobs, IObjectStore store)
{
    private const string AuditedByJob = "It is a part of the caller's own job, which is recorded.";
    private const int MaxBatches = 200;
    private const int MaxPageBytes = 16 << 20;
    private const int MaxNameBytes = 100;

    /// <summary>Adds a part to the standard input of the caller's command job. An empty part ends it.</summary>
    [Function("SendJobInput")]
    [RequiresRole(Role.Submitter)]
    [NotAudited(AuditedByJob)]
    [Takes("application/octet-stream")]
    [Query("part", "The part's number.", 0, int.MaxValue, 0)]
    [Answers(204)]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.Policy, ProblemTypes.StorageFull)]
    public async Task<IActionResult> SendAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = "api/jobs/{id}/stdin")] HttpRequest request,
        string id,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var part = (int)(Responses.Number(request.Query, "part", 0, int.MaxValue) ?? 0);
        var content = await Responses.ReadBodyAsync(request, InputRelay.MaxPartBytes, cancellationToken);
        if (await GetOwnAsync(client, id, cancellationToken) is { Status: JobStatus.Completed or JobStatus.Failed or JobStatus.Canceled })
            throw new ConflictException($"Job '{id}' has ended.");
        DataFlow.EnterJob(id);
        await new InputRelay(store, id).AddAsync(part, content, cancellationToken);
        return new NoContentResult();
    }

    /// <summary>Returns the next output of the caller's command job. The body names the batches to delete first, one per line.</summary>
    [Function("TakeJobOutput")]
    [RequiresRole(Role.Submitter)]
    [NotAudited(AuditedByJob)]
    [Takes("application/octet-stream")]
    [Answers(200, typeof(OutputPage))]
    [MayFail(ProblemTypes.Policy)]
    public async Task<IActionResult> TakeAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/jobs/{id}/stdout")] HttpRequest request,
        string id,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        await GetOwnAsync(client, id, cancellationToken);
        var folder = OutputRelay.FolderOf(id);
        var body = await Responses.ReadBodyAsync(request, MaxBatches * MaxNameBytes, cancellationToken);
        var shown = Encoding.UTF8.GetString(body.Span).Split('\n').Where(name => ObjectName.IsSegment(name)).Take(MaxBatches);
        await Parallel.ForEachAsync(shown, CommandFiles.Concurrently(cancellationToken),
            async (name, token) => await store.DeleteAsync(JobFiles.Container, folder + name, token));

        var batches = new List<OutputBatch>();
        var bytes = 0L;
        await foreach (var blob in store.ListSortedAsync(JobFiles.Container, folder, cancellationToken).Take(MaxBatches))
        {
            if (await store.FindAsync<OutputBatch>(blob.Path, cancellationToken) is { } batch)
                batches.Add(batch);
            if ((bytes += blob.Length) >= MaxPageBytes)
                break;
        }
        return Responses.Ok(new OutputPage(batches));
    }

    private async Task<JobView> GetOwnAsync(DurableTaskClient client, string id, CancellationToken ct)
    {
        var job = await jobs.GetAsync(client, id, CommandSpec.Kind, ct);
        return job.Owner == Caller.Current?.Name
            ? job
            : throw new SpecException("", $"Only the owner of job '{id}' may use its standard streams.", ProblemTypes.Forbidden);
    }
}

/// <summary>Output of a command job.</summary>
/// <param name="Batches">The batches that have not been deleted, oldest first.</param>
internal sealed record OutputPage(IReadOnlyList<OutputBatch> Batches);
