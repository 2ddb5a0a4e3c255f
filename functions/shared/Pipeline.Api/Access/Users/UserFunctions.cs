using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;

namespace Pipeline.Api;

/// <summary>The HTTP API of people who have keys of their own.</summary>
public sealed class UserFunctions(UserKeys users)
{
    private const string Expires = "When the key expires: a date such as 2027-01-31 (UTC), or a duration such as 90d. Default: never.";

    /// <summary>Lists the users, without their keys.</summary>
    [Function("ListUsers")]
    [RequiresRole(Role.Operator)]
    [Answers(200, typeof(UserList))]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/users")] HttpRequest request,
        CancellationToken cancellationToken) => Responses.Ok(await users.ListAsync(cancellationToken));

    /// <summary>Adds a user and returns their key, which is shown only once.</summary>
    [Function("AddUser")]
    [DefersAudit]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(UserRole))]
    [Query("expires", Expires)]
    [Answers(201, typeof(UserKey))]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.StorageFull)]
    public async Task<IActionResult> AddAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/users/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) =>
            Responses.Ok(await users.AddAsync(name, await RoleAsync(request, cancellationToken), users.End(request.Query["expires"]), cancellationToken), StatusCodes.Status201Created);

    /// <summary>Changes a user's role. The key remains valid.</summary>
    [Function("PutUser")]
    [DefersAudit]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(UserRole))]
    [Answers(200, typeof(UserView))]
    [MayFail(ProblemTypes.StorageFull)]
    public async Task<IActionResult> PutAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = "api/users/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) =>
            Responses.Ok(await users.ChangeRoleAsync(name, await RoleAsync(request, cancellationToken), cancellationToken));

    /// <summary>Issues a new key for a user and returns it. The key is shown only once.</summary>
    [Function("RenewUser")]
    [RequiresRole(Role.Operator)]
    [Query("expires", Expires)]
    [Query("grace", "How long the previous key remains valid, such as 12h, or 0s to revoke it immediately. Default: 1d.")]
    [Answers(200, typeof(UserKey))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.StorageFull)]
    public async Task<IActionResult> RenewAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/users/{name}/renew")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) =>
            Responses.Ok(await users.RenewAsync(name, users.End(request.Query["expires"]), Grace(request.Query["grace"]), cancellationToken));

    /// <summary>Removes a user and revokes their key.</summary>
    [Function("DeleteUser")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    [MayFail(ProblemTypes.StorageFull)]
    public async Task<IActionResult> DeleteAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/users/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        await users.RemoveAsync(name, cancellationToken);
        return new NoContentResult();
    }

    private static async Task<string> RoleAsync(HttpRequest request, CancellationToken cancellationToken)
    {
        const int MostBytes = 4096;
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(SpecJson.Parse(await Responses.ReadBodyAsync(request, MostBytes, cancellationToken), MostBytes), faults);
        var role = reader.Choice("role", AccessSettings.RoleWords, required: true, about: "The user's role.");
        reader.End();
        if (faults.Count > 0)
            throw new SpecException(faults);
        request.HttpContext.Features.Set(new AuditNote($"role {role}"));
        return role!;
    }

    private static TimeSpan Grace(string? text) =>
        string.IsNullOrEmpty(text) ? UserKeys.UsualGrace
        : text == "0" ? TimeSpan.Zero
        : Duration.TryParse(text, out var grace) && grace <= TimeSpan.FromDays(365) ? grace
        : throw new SpecException("",
            $"'grace' must be a duration such as 12h or 0s, at most one year; got '{text}'.", ProblemTypes.InvalidRequest);
}
