using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Authenticates the requests of runners. No key or role of the app opens their routes, and their tokens open no other.</summary>
internal sealed class RunnerRequests(TaskLeases leases, PoolRules rules)
{
    private const string Scheme = "Bearer ";
    private const int MaxTokenLength = 512;

    private static readonly JsonSerializerOptions s_strict = new(Responses.Json) { RespectNullableAnnotations = true };

    public static string TokenOf(HttpRequest request) =>
        request.Headers.Authorization.ToString() is { Length: <= MaxTokenLength } header
        && header.StartsWith(Scheme, StringComparison.Ordinal)
            ? header[Scheme.Length..]
            : "";

    public static IActionResult Unauthenticated(string detail) =>
        Responses.Problem(ProblemTypes.Unauthenticated, StatusCodes.Status401Unauthorized, detail);

    public static SpecException Invalid(string detail) => new("", detail, ProblemTypes.InvalidRequest);

    /// <exception cref="SpecException">The body is no such document.</exception>
    public static async Task<T> ReadAsync<T>(HttpRequest request, int maxBytes, CancellationToken ct)
    {
        var body = await Responses.ReadBodyAsync(request, maxBytes, ct);
        try
        {
            return JsonSerializer.Deserialize<T>(body.Span, s_strict) ?? throw Invalid("The body is null.");
        }
        catch (JsonException e)
        {
            throw Invalid($"The body is not valid at {e.Path}.");
        }
    }

    /// <summary>Handles a request with a task's token, as the owner of that task's job.</summary>
    /// <param name="request">The request.</param>
    /// <param name="handle">Returns null if the offer has changed meanwhile, and is then called again.</param>
    /// <param name="ct">Cancels the request.</param>
    public async Task<IActionResult> ForTaskAsync(HttpRequest request, Func<ValidLease, Task<IActionResult?>> handle, CancellationToken ct)
    {
        while (await leases.FindAsync(TokenOf(request), ct) is { } lease)
        {
            DataFlow.EnterJob(lease.Task.JobId);
            using var access = AccessContext.Enter(_ => Task.FromResult(lease.Offer.Owner));
            try
            {
                if (await handle(lease) is { } response)
                    return response;
            }
            catch (DataPolicyException e)
            {
                await rules.RecordAsync(lease.Offer, $"{lease.Offer.Lease}: {e.Message}", e.Rule, ct);
                throw;
            }
        }
        return Unauthenticated("The task's token is unknown, or its lease has ended.");
    }

    /// <summary>The same for a request that moves data, which the pool must still be allowed to have.</summary>
    public Task<IActionResult> ForDataAsync(HttpRequest request, Func<OfferedTask, Task<IActionResult>> handle, CancellationToken ct) =>
        ForTaskAsync(request, async lease =>
        {
            await leases.EnsureAllowedAsync(lease, ct);
            try
            {
                return await handle(lease.Task);
            }
            catch (ObjectNotFoundException e)
            {
                return Responses.NotFound(e.Message);
            }
            catch (ConditionFailedException e)
            {
                throw new ConflictException(e.Message);
            }
        }, ct);
}
