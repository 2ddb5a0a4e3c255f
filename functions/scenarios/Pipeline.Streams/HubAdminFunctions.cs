using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;

namespace Pipeline.Streams;

/// <summary>The HTTP API of hubs.</summary>
public sealed class HubAdminFunctions(HubService hubs)
{
    private const int MaxBodyBytes = 4 << 20;
    private const int MaxPartitions = 256;
    private const int MaxRetentionHours = 24 * 365;

    /// <summary>Lists the hubs that streams can read.</summary>
    [Function("ListHubs")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(HubList))]
    [MayFail(ProblemTypes.Conflict)]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/hubs")] HttpRequest request,
        CancellationToken cancellationToken) => Responses.Ok(await hubs.ListAsync(cancellationToken));

    /// <summary>Lists the sources and streams that read a hub, with the format, columns and keys that they expect.</summary>
    [Function("ListHubSources")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(HubSourceList))]
    public async Task<IActionResult> ListSourcesAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/hubs/{name}/sources")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) => Responses.Ok(await hubs.ListSourcesAsync(name, cancellationToken));

    /// <summary>Creates a hub in the local runtime: 201, or 200 if it exists.</summary>
    [Function("PutHub")]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(HubRequest))]
    [Answers(201, typeof(HubView))]
    [Answers(200, typeof(HubView))]
    [MayFail(ProblemTypes.Conflict)]
    public async Task<IActionResult> PutAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = "api/hubs/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(SpecJson.Parse(await Responses.ReadBodyAsync(request, SpecJson.MaxBytes, cancellationToken)), faults);
        var partitions = (int?)reader.Integer("partitions", 1, MaxPartitions);
        TimeSpan? retention = reader.Integer("retentionHours", 1, MaxRetentionHours) is { } hours ? TimeSpan.FromHours(hours) : null;
        reader.End();
        if (faults.Count > 0)
            throw new SpecException(faults);
        var (view, isNew) = await hubs.CreateAsync(name, partitions, retention, cancellationToken);
        return Responses.Ok(view, isNew ? StatusCodes.Status201Created : StatusCodes.Status200OK);
    }

    /// <summary>
    /// Sends events to a hub: a JSON object, an array of objects, or JSON lines. Returns when the hub has stored all. A submitter needs
    /// MODIFY on the hub's sources. A retry with the same header Idempotency-Key adds no event twice.
    /// </summary>
    [Function("PostEvents")]
    [RequiresRole(Role.Submitter)]
    [Audited(AuditedAttribute.Post)]
    [DefersAudit]
    [Takes("application/octet-stream")]
    [Query("partitionKey", "The field whose value is an event's partition key. Default: the partition key of the hub's sources.")]
    [Answers(204)]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Conflict, ProblemTypes.HubUnavailable, ProblemTypes.TooManyRequests)]
    public async Task<IActionResult> PostAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/hubs/{name}/events")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var (hub, keyField) = (hubs.Resolve(name), request.Query["partitionKey"].ToString());
        var partitionKey = await hubs.Posts.AdmitAsync(hub, keyField, cancellationToken);
        var body = await Responses.ReadBodyAsync(request, MaxBodyBytes, cancellationToken);
        var identity = request.Headers.TryGetValue(PostIdentity.Header, out var key)
            ? PostIdentity.Of(key.ToString(), Caller.Of(request)?.Name ?? "", hub, keyField, body.Span) : null;
        var events = PostedEvents.Parse(body, partitionKey);
        var isNew = await hubs.Posts.SendAsync(hub, events, identity);
        request.HttpContext.Features.Get<AuditTally>()?.Add(isNew ? events.Count : 0);
        return new NoContentResult();
    }

    /// <summary>Deletes a hub of the local runtime with its events.</summary>
    [Function("DeleteHub")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    [MayFail(ProblemTypes.Conflict)]
    public async Task<IActionResult> DeleteAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/hubs/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) =>
        await hubs.DeleteAsync(name, cancellationToken) ? new NoContentResult() : throw new NotFoundException("hub", name, "/api/hubs");
}
