using System.Buffers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The store over HTTP, for a task on a runner. Each route takes the task's token.</summary>
public sealed class RunnerObjectFunctions(IServiceProvider services)
{
    private const string ObjectRoute = "api/runner/object";
    private const string ContentRoute = "api/runner/content";
    private const string PartsRoute = "api/runner/parts";
    private const string Bytes = "application/octet-stream";
    private const string AboutContainer = "The container.";
    private const string AboutPath = "The path of the blob.";
    private const string AboutUpload = "The name that the runner has given the upload.";
    private const int MaxParts = 50_000;

    private RunnerRequests Requests => services.GetRequiredService<RunnerRequests>();

    private TaskObjects Objects => services.GetRequiredService<TaskObjects>();

    /// <summary>Looks up an input or an output of a runner's task, or lists those below a prefix. It takes the task's token.</summary>
    [Function("FindRunnerObjects")]
    [OpenToAll]
    [Query("container", AboutContainer, Required = true)]
    [Query("path", AboutPath, Required = true)]
    [Query("list", "1: the path is a prefix.", 0, 1, 0)]
    [Answers(200, typeof(IReadOnlyList<ObjectInfo>))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Policy)]
    public Task<IActionResult> FindAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = ObjectRoute)] HttpRequest request, CancellationToken cancellationToken) =>
        Requests.ForDataAsync(request, async task =>
        {
            var (container, path) = NameOf(request);
            if (Responses.Number(request.Query, "list", 0, 1) == 1)
                return Responses.Ok(await Objects.ListAsync(task, container, path, cancellationToken));
            return Responses.Ok(new[] { await Objects.FindAsync(task, container, path, cancellationToken) }.OfType<ObjectInfo>());
        }, cancellationToken);

    /// <summary>Deletes an output of a runner's task, and returns whether it existed. It takes the task's token.</summary>
    [Function("DeleteRunnerObject")]
    [OpenToAll]
    [Query("container", AboutContainer, Required = true)]
    [Query("path", AboutPath, Required = true)]
    [Answers(200, typeof(bool))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Policy)]
    public Task<IActionResult> DeleteAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "delete", Route = ObjectRoute)] HttpRequest request,
        CancellationToken cancellationToken) => Requests.ForDataAsync(request, async task =>
        {
            var (container, path) = NameOf(request);
            return Responses.Ok(await Objects.DeleteAsync(task, container, path, cancellationToken));
        }, cancellationToken);

    /// <summary>Reads a range of an input of a runner's task. It takes the task's token.</summary>
    [Function("ReadRunnerObject")]
    [OpenToAll]
    [Query("container", AboutContainer, Required = true)]
    [Query("path", AboutPath, Required = true)]
    [Query("offset", "The first byte.", 0, long.MaxValue / 2, 0)]
    [Query("length", "The maximum number of bytes.", 0, RunnerProtocol.PartBytes, RunnerProtocol.PartBytes)]
    [Query("etag", "The version that the blob must have.")]
    [Answers(200, Bytes)]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Policy, ProblemTypes.NotFound, ProblemTypes.Conflict)]
    public Task<IActionResult> ReadAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = ContentRoute)] HttpRequest request,
        CancellationToken cancellationToken) =>
        Requests.ForDataAsync(request, async task =>
        {
            var (container, path) = NameOf(request);
            var offset = Responses.Number(request.Query, "offset", 0, long.MaxValue / 2) ?? 0;
            var length = (int)(Responses.Number(request.Query, "length", 0, RunnerProtocol.PartBytes) ?? RunnerProtocol.PartBytes);
            using var buffer = MemoryPool<byte>.Shared.Rent(length);
            var count = await Objects.ReadAsync(task, container, path, offset, buffer.Memory[..length], ETagOf(request), cancellationToken);
            return new FileContentResult(buffer.Memory[..count].ToArray(), Bytes);
        }, cancellationToken);

    /// <summary>Writes an output of a runner's task, from the body or from uploaded parts. It takes the task's token.</summary>
    [Function("WriteRunnerObject")]
    [OpenToAll]
    [Takes(Bytes)]
    [Query("container", AboutContainer, Required = true)]
    [Query("path", AboutPath, Required = true)]
    [Query("etag", "The version that the blob must have, or 'absent'.")]
    [Query("upload", AboutUpload)]
    [Query("parts", "The number of the upload's parts, which then replace the body.", 1, MaxParts)]
    [Answers(200, typeof(ObjectInfo))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Policy, ProblemTypes.Conflict, ProblemTypes.StorageFull)]
    public Task<IActionResult> WriteAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "put", Route = ContentRoute)] HttpRequest request,
        CancellationToken cancellationToken) =>
        Requests.ForDataAsync(request, async task =>
        {
            var (container, path) = NameOf(request);
            var condition = ETagOf(request) switch
            {
                null => WriteCondition.None,
                RunnerStore.Absent => WriteCondition.IfAbsent,
                var etag => WriteCondition.IfMatch(etag),
            };
            if (Responses.Number(request.Query, "parts", 1, MaxParts) is { } parts)
            {
                var upload = UploadOf(request);
                return Responses.Ok(await Objects.JoinAsync(task, container, path, upload, (int)parts, condition, cancellationToken));
            }
            await using var content = await ReadBodyAsync(request, cancellationToken);
            return Responses.Ok(await Objects.WriteAsync(task, container, path, content, condition, cancellationToken));
        }, cancellationToken);

    /// <summary>Uploads a part of a large output of a runner's task. It takes the task's token.</summary>
    [Function("AddRunnerPart")]
    [OpenToAll]
    [Takes(Bytes)]
    [Query("container", AboutContainer, Required = true)]
    [Query("path", AboutPath, Required = true)]
    [Query("upload", AboutUpload, Required = true)]
    [Query("part", "The part's number.", 0, MaxParts - 1, 0)]
    [Answers(204)]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Policy, ProblemTypes.StorageFull)]
    public Task<IActionResult> AddPartAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "put", Route = PartsRoute)] HttpRequest request, CancellationToken cancellationToken) =>
        Requests.ForDataAsync(request, async task =>
        {
            var (container, path) = NameOf(request);
            var part = (int)(Responses.Number(request.Query, "part", 0, MaxParts - 1) ?? 0);
            await using var content = await ReadBodyAsync(request, cancellationToken);
            await Objects.AddPartAsync(task, container, path, UploadOf(request), part, content, cancellationToken);
            return new NoContentResult();
        }, cancellationToken);

    /// <summary>Deletes the parts of an upload of a runner's task. It takes the task's token.</summary>
    [Function("DeleteRunnerParts")]
    [OpenToAll]
    [Query("upload", AboutUpload, Required = true)]
    [Answers(204)]
    [MayFail(ProblemTypes.Policy)]
    public Task<IActionResult> DeletePartsAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "delete", Route = PartsRoute)] HttpRequest request,
        CancellationToken cancellationToken) => Requests.ForDataAsync(request, async task =>
        {
            await Objects.DeletePartsAsync(task, UploadOf(request), cancellationToken);
            return new NoContentResult();
        }, cancellationToken);

    private static (string Container, string Path) NameOf(HttpRequest request)
    {
        var container = request.Query["container"].ToString();
        ObjectName.CheckContainer(container);
        return (container, request.Query["path"].ToString());
    }

    private static string UploadOf(HttpRequest request) => request.Query["upload"].ToString();

    private static string? ETagOf(HttpRequest request) => request.Query["etag"].ToString() switch
    {
        "" => null,
        var etag when etag.Length <= 200 && etag.All(c => char.IsBetween(c, ' ', '~')) => etag,
        _ => throw RunnerRequests.Invalid("'etag' is not a version of a blob."),
    };

    private static async Task<Stream> ReadBodyAsync(HttpRequest request, CancellationToken ct) =>
        new MemoryStream((await Responses.ReadBodyAsync(request, RunnerProtocol.PartBytes, ct)).ToArray(), writable: false);
}
