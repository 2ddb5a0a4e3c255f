using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Pipeline.Jobs;

/// <summary>The routes by which runners get tasks and report on them. Each responds at once.</summary>
public sealed class RunnerFunctions(IServiceProvider services)
{
    private const int MaxMessageBytes = 256 << 10;
    private const int MaxLogBytes = 16 << 20;
    private const int MaxTextLength = 255;
    private const int MaxLineLength = 16_000;

    private RunnerRequests Requests => services.GetRequiredService<RunnerRequests>();

    private TaskLeases Leases => services.GetRequiredService<TaskLeases>();

    /// <summary>Leases the next task to a runner, if there is one. It takes a pool's token as a bearer token.</summary>
    [Function("PollRunner")]
    [OpenToAll]
    [Takes(typeof(RunnerState))]
    [Answers(200, typeof(PollResponse))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Conflict)]
    public async Task<IActionResult> PollAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "post", Route = "api/runner/poll")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var pools = services.GetRequiredService<PoolStore>();
        if (await pools.FindByTokenAsync(RunnerRequests.TokenOf(request), cancellationToken) is not { } pool)
            return RunnerRequests.Unauthenticated("No pool has this token. It may have been removed, or have a new token.");
        var runner = await RunnerRequests.ReadAsync<RunnerState>(request, MaxMessageBytes, cancellationToken);
        Check(runner);
        return Responses.Ok(await services.GetRequiredService<RunnerDispatcher>().PollAsync(client, pool, runner, cancellationToken));
    }

    /// <summary>Renews a task's lease, and reports whether its job was cancelled. It takes the task's token.</summary>
    [Function("RenewRunnerLease")]
    [OpenToAll]
    [Answers(200, typeof(LeaseRenewal))]
    [MayFail(ProblemTypes.Policy)]
    public Task<IActionResult> RenewAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "post", Route = "api/runner/renew")] HttpRequest request,
        CancellationToken cancellationToken) => Requests.ForTaskAsync(request, async lease =>
        {
            await Leases.EnsureAllowedAsync(lease, cancellationToken);
            return await Leases.TryRenewAsync(lease, cancellationToken) is { } renewal ? Responses.Ok(renewal) : null;
        }, cancellationToken);

    /// <summary>Adds lines to the log of a task's job. It takes the task's token.</summary>
    [Function("WriteRunnerLog")]
    [OpenToAll]
    [Takes(typeof(IReadOnlyList<RunnerLogLine>))]
    [Answers(204)]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Policy)]
    public Task<IActionResult> LogAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "post", Route = "api/runner/log")] HttpRequest request,
        CancellationToken cancellationToken) => Requests.ForTaskAsync(request, async lease =>
        {
            await Leases.EnsureAllowedAsync(lease, cancellationToken);
            var lines = await RunnerRequests.ReadAsync<List<RunnerLogLine>>(request, MaxLogBytes, cancellationToken);
            if (lines.Count > RunnerProtocol.MaxLogLines || !lines.TrueForAll(IsValid))
                throw RunnerRequests.Invalid($"Send up to {RunnerProtocol.MaxLogLines} lines of up to {MaxLineLength:N0} characters.");
            await services.GetRequiredService<OfferLog>().WriteAsync(lease.Offer, lines);
            return new NoContentResult();
        }, cancellationToken);

    /// <summary>Ends a task's lease, with a result or without. It takes the task's token.</summary>
    [Function("EndRunnerTask")]
    [OpenToAll]
    [Takes(typeof(TaskEnd))]
    [Answers(204)]
    [MayFail(ProblemTypes.InvalidRequest)]
    public Task<IActionResult> EndAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "post", Route = "api/runner/end")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        TaskEnd? end = null;
        return Requests.ForTaskAsync(request, async lease =>
        {
            end ??= await RunnerRequests.ReadAsync<TaskEnd>(request, MaxMessageBytes, cancellationToken);
            return await Leases.TryEndAsync(client, lease, end, cancellationToken) ? new NoContentResult() : null;
        }, cancellationToken);
    }

    private static bool IsValid(RunnerLogLine? line) =>
        line is { Task.Length: <= MaxTextLength, Text.Length: <= MaxLineLength, Stream: null or TaskLog.Stdout or TaskLog.Stderr };

    private static void Check(RunnerState runner)
    {
        if (runner.Version != RunnerProtocol.Version)
            throw RunnerRequests.Invalid($"The app has version {RunnerProtocol.Version} of Pipeline. Install that version on the runner.");
        if (!RunnerFiles.IsName(runner.Name))
            throw RunnerRequests.Invalid($"A runner's name has 1 to {RunnerFiles.MaxNameLength} letters, digits, '.', '-' or '_'.");
        if (runner.Address is { } address && (address.Length > MaxTextLength || Uri.CheckHostName(address) == UriHostNameType.Unknown))
            throw RunnerRequests.Invalid("A runner's address is a host name or an IP address, without a port.");
        if (runner is not { Platform.Length: <= MaxTextLength, Network: null or { Length: <= MaxTextLength }, Slots: > 0, Running: >= 0 })
            throw RunnerRequests.Invalid("The runner's platform, network or slots are not valid.");
    }
}
