using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;

namespace Pipeline.Governance;

/// <summary>The HTTP API of the query history.</summary>
public sealed class QueryHistoryFunctions(IServiceProvider services)
{
    /// <summary>Lists the caller's queries and statements of the last 30 days, newest first. An operator gets everybody's.</summary>
    [Function("ListQueries")]
    [RequiresRole(Role.Analyst)]
    [Audited(AuditedAttribute.Read)]
    [Query("user", "Only the queries of this user, such as anna or entra:anna@example.com.")]
    [Query("top", "Maximum number of queries.", 1, 1_000, 50)]
    [Query("continuationToken", "The continuationToken from the previous page.")]
    [Answers(200, typeof(QueryPage))]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/queries")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var token = request.Query["continuationToken"].ToString();
        if (token.Length > 0 && !QuerySegment.IsId(token))
        {
            throw new SpecException(
                "", "The continuationToken is not valid. Use the one from the previous page, or omit it.", ProblemTypes.InvalidRequest);
        }

        var top = Responses.Top(request.Query, 50, 1_000);
        return Responses.Ok(await services.GetRequiredService<QueryHistory>().ListAsync(UserOf(request), top, token, cancellationToken));
    }

    // Null for all users.
    private static string? UserOf(HttpRequest request)
    {
        var caller = Caller.Of(request)!;
        var user = request.Query["user"].ToString();
        if (user.Length == 0) return caller.Has(Role.Operator) ? null : caller.Name;
        if (!user.Contains(':', StringComparison.Ordinal)) user = $"user:{user}";
        return user == caller.Name || caller.Has(Role.Operator) ? user : throw new SpecException(
            "", "Listing the queries of others requires the role Operator. Omit the user to list your own.", ProblemTypes.Forbidden);
    }
}
