using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;

namespace Pipeline.Streams;

/// <summary>The HTTP API of streams.</summary>
public sealed class StreamFunctions
{
    private readonly StreamService _streams;
    private readonly StreamWindows _windows;
    private readonly Quarantine _quarantine;
    private readonly StreamRuntime _runtime;

    /// <summary>Made for each call.</summary>
    public StreamFunctions(StreamService streams, StreamWindows windows, Quarantine quarantine, StreamRuntime runtime) =>
        (_streams, _windows, _quarantine, _runtime) = (streams, windows, quarantine, runtime);

    /// <summary>Creates or updates a stream: 201 or 200.</summary>
    [Function("PutStream")]
    [RequiresRole(Role.Operator)]
    [Takes(Spec = "stream")]
    [Query("dryRun", "1: reports what would happen without changing anything.", 0, 1, 0)]
    [Answers(201, typeof(StreamView))]
    [Answers(200, typeof(StreamView))]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.Policy, ProblemTypes.StorageFull)]
    public async Task<IActionResult> PutAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = "api/streams/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        await EnsureIsNotFromSqlAsync(request, name, cancellationToken);
        var isTrial = Responses.Number(request.Query, "dryRun", 0, 1) == 1;
        var (view, isNew) = await _streams.PutAsync(name, await Responses.ReadBodyAsync(request, SpecJson.MaxBytes, cancellationToken), isTrial, cancellationToken);
        _runtime.Scheduler.AdoptSoon();
        return Responses.Ok(view, isNew && !isTrial ? StatusCodes.Status201Created : StatusCodes.Status200OK);
    }

    /// <summary>Lists streams.</summary>
    [Function("ListStreams")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(StreamList))]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/streams")] HttpRequest request,
        CancellationToken cancellationToken) => Responses.Ok(await _streams.ListVisibleAsync(cancellationToken));

    /// <summary>Returns a stream.</summary>
    [Function("GetStream")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(StreamView))]
    public Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/streams/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) => ShowAsync(name, () => _streams.FindAsync(name, cancellationToken));

    /// <summary>Deletes a stream and its state.</summary>
    [Function("DeleteStream")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    public async Task<IActionResult> DeleteAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/streams/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        await EnsureIsNotFromSqlAsync(request, name, cancellationToken);
        return await _streams.DeleteAsync(name, cancellationToken) ? new NoContentResult() : throw Unknown(name);
    }

    /// <summary>Pauses a stream.</summary>
    [Function("PauseStream")]
    [RequiresRole(Role.Operator)]
    [Answers(200, typeof(StreamView))]
    [MayFail(ProblemTypes.Conflict)]
    public Task<IActionResult> PauseAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/streams/{name}/pause")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) => ShowAsync(name, () => _streams.SetStatusAsync(name, StreamStatus.Paused, cancellationToken));

    /// <summary>Resumes a stream.</summary>
    [Function("ResumeStream")]
    [RequiresRole(Role.Operator)]
    [Answers(200, typeof(StreamView))]
    [MayFail(ProblemTypes.Conflict)]
    public Task<IActionResult> ResumeAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/streams/{name}/resume")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) =>
        StartAsync(name, () => _streams.SetStatusAsync(name, StreamStatus.Running, cancellationToken));

    /// <summary>Rewinds a stream to recompute its results from an earlier position in the log.</summary>
    [Function("RewindStream")]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(RewindRequest))]
    [Answers(200, typeof(StreamView))]
    [MayFail(ProblemTypes.Conflict)]
    public Task<IActionResult> RewindAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/streams/{name}/rewind")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) =>
        StartAsync(name, async () =>
            await _streams.RewindAsync(name, await Responses.ReadBodyAsync(request, SpecJson.MaxBytes, cancellationToken),
                cancellationToken));

    /// <summary>Emits all open windows of a stream, as if its input had ended. Events that arrive later correct them.</summary>
    [Function("FlushStream")]
    [RequiresRole(Role.Operator)]
    [Answers(200, typeof(StreamView))]
    [MayFail(ProblemTypes.Conflict)]
    public Task<IActionResult> FlushAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/streams/{name}/flush")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) => ShowAsync(name, async () =>
    {
        var statements = request.HttpContext.RequestServices?.GetService<StreamStatements>();
        var exists = await (statements?.EmitOpenWindowsAsync(name, cancellationToken) ?? _runtime.FlushAsync(name, cancellationToken));
        return exists ? await _streams.FindAsync(name, cancellationToken) : null;
    });

    /// <summary>Returns the latest results of a stream.</summary>
    [Function("GetStreamWindows")]
    [RequiresRole(Role.Reader)]
    [Audited(AuditedAttribute.Read)]
    [Query("top", "Maximum number of windows.", 1, 1_000, 10)]
    [Answers(200, typeof(StreamWindowsView))]
    [MayFail(ProblemTypes.Policy)]
    public Task<IActionResult> WindowsAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/streams/{name}/windows")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) => ShowAsync(name, () => _windows.ReadAsync(name, Responses.Top(request.Query, 10, 1_000), cancellationToken));

    /// <summary>Returns a stream's status and metrics.</summary>
    [Function("GetStreamState")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(StreamStateView))]
    public Task<IActionResult> StateAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/streams/{name}/state")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) => ShowAsync(name, () => _streams.StateAsync(name, cancellationToken));

    /// <summary>Returns a stream's latest dead letters: events that could not be read, or were late.</summary>
    [Function("GetStreamQuarantine")]
    [RequiresRole(Role.Reader)]
    [Audited(AuditedAttribute.Read)]
    [Query("top", "Maximum number of events.", 1, 1_000, 100)]
    [Answers(200, typeof(DeadLetters))]
    public Task<IActionResult> QuarantineAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/streams/{name}/quarantine")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) => ShowAsync(name, async () =>
            await _streams.FindAsync(name, cancellationToken) is null ? null : await _quarantine.LatestAsync(name, Responses.Top(request.Query, 100, 1_000), cancellationToken));

    /// <summary>Has a stream read its dead letters again, after it has been fixed. No other stream gets them.</summary>
    [Function("ResendStreamQuarantine")]
    [RequiresRole(Role.Operator)]
    [Answers(200, typeof(ResentEvents))]
    [MayFail(ProblemTypes.Conflict)]
    public Task<IActionResult> ResendAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/streams/{name}/quarantine/resend")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) => ShowAsync(name, async () =>
            await _streams.FindAsync(name, cancellationToken) is { } stream
                ? new ResentEvents(name, stream.Hub, await _streams.DeadLetters.ResendAsync(name, cancellationToken)) : null);

    /// <summary>Deletes a stream's dead letters, and accepts that its result lacks them, and the events that its hub has lost.</summary>
    [Function("DiscardStreamQuarantine")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    [MayFail(ProblemTypes.Conflict)]
    public async Task<IActionResult> DiscardAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/streams/{name}/quarantine")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        if (!await _streams.DiscardAsync(name, cancellationToken)) throw Unknown(name);
        _runtime.Scheduler.AdoptSoon();
        return new NoContentResult();
    }

    private static async Task<IActionResult> ShowAsync<T>(string name, Func<Task<T?>> find) where T : class =>
        Responses.Ok(await find() ?? throw Unknown(name));

    private static Task EnsureIsNotFromSqlAsync(HttpRequest request, string name, CancellationToken ct) =>
        request.HttpContext.RequestServices?.GetService<StreamStatements>()?.EnsureIsNotFromSqlAsync(name, ct) ?? Task.CompletedTask;

    private static NotFoundException Unknown(string name) => new("stream", name, "/api/streams");

    private async Task<IActionResult> StartAsync(string name, Func<Task<StreamView?>> change)
    {
        var result = await ShowAsync(name, change);
        _runtime.Scheduler.AdoptSoon();
        return result;
    }
}
