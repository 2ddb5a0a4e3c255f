using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;
using Pipeline.Grid.Limits;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Splitting;
using Pipeline.Grid.Units;
using Pipeline.Grid.Uploads;
using Pipeline.Grid.Wire;
using Pipeline.Storage;

namespace Pipeline.Grid;

/// <summary>The files of the grid: inputs and shared files go out by ranges, results come in by parts.</summary>
public sealed class GridFileFunctions(GridGate gate, GridLimits limits, IGridScheduler scheduler, IObjectStore store, ResultUploads uploads)
{
    /// <summary>Downloads an input or a shared file, in full or as a byte range.</summary>
    [Function("GetGridFile")]
    [RequiresRole(Role.Volunteer)]
    [Answers(200, "application/octet-stream")]
    [Answers(206, "application/octet-stream")]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.TooManyRequests)]
    public Task<IActionResult> DownloadAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "api/grid/files/{*path}")] HttpRequest request,
        string path,
        CancellationToken cancellationToken) => gate.HostAsync(request, async host =>
    {
        if (!GridNames.IsInputPath(path) && !GridNames.IsFilePath(path))
            throw new NotFoundException("The path must be inputs/{job}/{unit} or files/{sha256}.");
        if (InputRange.FromPath(path) is var (jobId, range))
        {
            using var download = limits.EnterDownload(host.HostId);
            var bundles = request.HttpContext.RequestServices.GetRequiredService<BundledInputs>();
            var input = await bundles.FindAsync(jobId, range, cancellationToken) ?? throw NoSuchFile();
            return new FileContentResult(input, "application/octet-stream") { EnableRangeProcessing = true };
        }
        var info = await store.FindAsync(GridFiles.Container, path, cancellationToken) ?? throw NoSuchFile();
        // Given back with the request, also where the answer is never sent.
        request.HttpContext.Response.RegisterForDispose(limits.EnterDownload(host.HostId));
        // Each job that starts with a shared file writes the file again.
        var content = new ObjectStream(store, info) { IsNamedByContent = GridNames.IsFilePath(path) };
        return new FileStreamResult(content, "application/octet-stream")
        {
            EnableRangeProcessing = true,
            EntityTag = new EntityTagHeaderValue($"\"{info.ETag.Trim('"')}\""),
        };
    });

    /// <summary>Returns the progress of a result upload.</summary>
    [Function("GetGridUpload")]
    [RequiresRole(Role.Volunteer)]
    [Query("sha256", "The SHA-256 of the whole file, in lower-case hexadecimal.", Required = true)]
    [Answers(204, Headers = ["Upload-Offset: Number of bytes received.", "Upload-Complete: Whether the upload is complete: ?1 or ?0."])]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.TooManyRequests)]
    public Task<IActionResult> UploadStateAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "head", Route = "api/grid/results/{id}")] HttpRequest request,
        string id,
        CancellationToken cancellationToken) => OpenResultAsync(request, id, async (_, assignment, sha256) =>
            await uploads.StateAsync(assignment, sha256, cancellationToken), cancellationToken);

    /// <summary>Uploads a part of a result file.</summary>
    [Function("PutGridUpload")]
    [RequiresRole(Role.Volunteer)]
    [Takes("application/octet-stream")]
    [Query("sha256", "The SHA-256 of the whole file, in lower-case hexadecimal.", Required = true)]
    [Answers(200, typeof(UploadState), Headers = ["Upload-Offset: Number of bytes received.", "Upload-Complete: Whether the upload is complete: ?1 or ?0."])]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.TooManyRequests, ProblemTypes.StorageFull)]
    public Task<IActionResult> UploadAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "put", Route = "api/grid/results/{id}")] HttpRequest request,
        string id) => OpenResultAsync(request, id, async (host, assignment, sha256) =>
    {
        if (UploadRange.Parse(request.Headers.ContentRange) is not { } range)
            throw new UploadRefusedException(StatusCodes.Status400BadRequest,
                "Specify the byte range with Content-Range: bytes FIRST-LAST/TOTAL.");
        return await uploads.PutAsync(host, assignment, sha256, range, request.Body, CancellationToken.None);
    }, CancellationToken.None); // A connection that breaks ends the body; what came of it before is worth keeping.

    private static NotFoundException NoSuchFile() => new("No such file. Its job may have ended.");

    private Task<IActionResult> OpenResultAsync(
        HttpRequest request, string id, Func<HostKey, Assignment, string, Task<UploadState>> handler, CancellationToken cancellationToken) => gate.HostAsync(request, async host =>
    {
        var sha256 = request.Query["sha256"].ToString();
        if (!GridNames.IsSha256(sha256))
            throw new UploadRefusedException(StatusCodes.Status400BadRequest, "Set ?sha256= to the SHA-256 of the whole file, in lower-case hexadecimal.");
        if (!GridNames.IsId(id) || await scheduler.AssignmentAsync(host, id, cancellationToken) is not { } assignment)
            throw new NotFoundException("This host has no open result with that id.");
        // Telling how far it is may read all of a file, too.
        using var place = limits.EnterUpload(host.HostId);
        var state = await handler(host, assignment, sha256);
        var headers = request.HttpContext.Response.Headers;
        headers["Upload-Offset"] = state.Offset.ToString(CultureInfo.InvariantCulture);
        headers["Upload-Complete"] = state.Complete ? "?1" : "?0";
        return HttpMethods.IsHead(request.Method) ? new NoContentResult() : GridGate.Ok(state);
    });
}
