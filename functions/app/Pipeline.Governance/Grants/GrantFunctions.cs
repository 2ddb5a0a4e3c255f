using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>The HTTP API of grants and owners.</summary>
public sealed partial class GrantFunctions(DatasetCatalog datasets, IServiceProvider services)
{
    private const int MaxBodyBytes = 1 << 20;
    private const int MaxCopiesPerUser = 10_000;

    private static readonly string[] s_actions = ["grant", "revoke", "owner"];
    private static readonly string[] s_types = ["table", "schema", "model", "connection"];
    private static readonly string[] s_privileges = ["select", "modify", "all"];

    /// <summary>Returns the caller's name, role and groups.</summary>
    [Function("GetCaller")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(CallerView))]
    public async Task<IActionResult> GetCallerAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/me")] HttpRequest request, CancellationToken cancellationToken)
    {
        var user = (await datasets.Access.IdentifyAsync(cancellationToken))!;
        var role = AccessSettings.Word(Caller.Of(request)!.Role);
        return Responses.Ok(new CallerView(user.Name, IdentityFunctions.NameOf(user), role, user.Groups));
    }

    /// <summary>Lists the owners and grants of the objects on which the caller has a privilege, as SHOW GRANTS does.</summary>
    [Function("ListGrants")]
    [RequiresRole(Role.Reader)]
    [Query("type", "The type of the object that 'name' names. Default: table, which includes views.", Words = typeof(SecurableType))]
    [Query("name", "Only this object, and its schema.")]
    [Query("to", "Only what applies to this user or group.")]
    [Answers(200, typeof(IReadOnlyList<GrantView>))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.NotFound, ProblemTypes.Policy)]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/grants")] HttpRequest request, CancellationToken cancellationToken)
    {
        var type = Responses.Word<SecurableType>(request.Query, "type") ?? SecurableType.Table;
        var on = (string?)request.Query["name"] is { } name ? new Securable(type, name) : null;
        return Responses.Ok(await datasets.Access.ShowAsync(new ShowGrants(on, request.Query["to"]), cancellationToken));
    }

    /// <summary>Lists what the caller can do with each table and schema, by role, grants, ownership and lineage.</summary>
    [Function("ListPrivileges")]
    [RequiresRole(Role.Reader)]
    [Query("all", "1: also for the app's other users and for public, on the objects on which the caller has a privilege.", 0, 1, 0)]
    [Answers(200, typeof(IReadOnlyList<UserPrivileges>))]
    public async Task<IActionResult> ListPrivilegesAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/privileges")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var check = await services.GetRequiredService<GrantedAccess>().CheckOfUserAsync(cancellationToken);
        List<(Identity User, Role? Role)> users = [(check.User, Caller.Current?.Role ?? Role.Operator)];
        if (Responses.Number(request.Query, "all", 0, 1) == 1)
        {
            users.AddRange(await services.GetRequiredService<Principals>().ListAsync(cancellationToken));
            users.Add((new Identity(Grant.Public), Role.Submitter));
        }

        var distinct = users.DistinctBy(one => IdentityFunctions.NameOf(one.User));
        return Responses.Ok(await check.Graph.Relations.ReportAsync(
            () => new EffectivePrivileges(check).ListAsync(distinct, datasets.Schemas, cancellationToken), cancellationToken));
    }

    /// <summary>Grants or revokes a privilege, or sets an owner. The caller needs ALL on the object.</summary>
    [Function("ChangeGrants")]
    [RequiresRole(Role.Submitter)]
    [Takes(typeof(GrantRequest))]
    [Answers(200, typeof(GrantResult))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.NotFound, ProblemTypes.Policy, ProblemTypes.StorageFull)]
    public async Task<IActionResult> ChangeAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/grants")] HttpRequest request, CancellationToken cancellationToken)
    {
        var statement = Read(await Responses.ReadBodyAsync(request, MaxBodyBytes, cancellationToken));
        request.HttpContext.Features.Set(new AuditNote(statement.ToSql()));
        return Responses.Ok(new GrantResult(await datasets.Access.RunAsync(statement, $"{Guid.NewGuid():n}", cancellationToken)));
    }

    /// <summary>Reserves a new dataset for the caller alone, to hold the copy of a local file. Its name ends in 16 hex digits.</summary>
    [Function("ReserveCopy")]
    [RequiresRole(Role.Submitter)]
    [Answers(204)]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Conflict, ProblemTypes.StorageFull)]
    public async Task<IActionResult> ReserveCopyAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = "api/copies/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        if (!CopyName().IsMatch(name))
            throw new SpecException("", "Name a copy with a to z, digits and '-', and 16 hex digits last.", ProblemTypes.InvalidRequest);
        var subject = DataUse.Dataset(name);
        // A command that works on the app's folder has no caller, and is an operator's.
        var caller = Caller.Current ?? new Caller(Role.Operator, "the app");
        await services.GetRequiredService<GrantStore>().ChangeAsync(async rules =>
        {
            if (rules.Copies.TryGetValue(subject, out var owner) && (owner == caller.Name || caller.Has(Role.Operator))) return rules;
            if (owner is not null || rules.Objects.ContainsKey(subject)
                || await datasets.Names.ResolveAsync(name, cancellationToken) is not null)
                throw new ConflictException($"The name '{name}' is taken. Choose another.");
            if (rules.Copies.Values.Count(caller.Name.Equals) >= MaxCopiesPerUser)
                throw new ConflictException($"A user can query {MaxCopiesPerUser:N0} different files. Upload this one as a dataset.");
            return rules with { Copies = rules.Copies.Add(subject, caller.Name) };
        }, cancellationToken);
        return new NoContentResult();
    }

    private static AccessStatement Read(ReadOnlyMemory<byte> body)
    {
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(SpecJson.Parse(body, MaxBodyBytes), faults);
        var action = reader.Choice("action", s_actions, required: true);
        var setsOwner = action == "owner";
        var privilege = setsOwner ? null : reader.Choice("privilege", s_privileges, required: true);
        var type = Enum.Parse<SecurableType>(reader.Choice("type", s_types) ?? "table", ignoreCase: true);
        var name = reader.Text("name", required: true);
        var principals = reader.Texts("principals");
        if (principals.Count == 0 || (setsOwner && principals.Count > 1))
            reader.Fault("principals", setsOwner ? "Name one user." : "Name at least one user or group.");
        reader.End();
        if (faults.Count > 0) throw new SpecException(faults);

        var on = new Securable(type, name!);
        return setsOwner ? new AccessStatement(AccessStatement.SetOwner, on, [], principals)
            : new AccessStatement(action!.ToUpperInvariant(), on, [Enum.Parse<Privilege>(privilege!, ignoreCase: true)], principals);
    }

    [GeneratedRegex(@"\A[a-z0-9][a-z0-9-]{0,60}-[0-9a-f]{16}\z")]
    private static partial Regex CopyName();
}

/// <summary>The caller.</summary>
/// <param name="Name">As grants and the audit log have it, such as <c>user:anna</c>.</param>
/// <param name="CurrentUser">The value of <c>current_user</c> in SQL.</param>
/// <param name="Role">The role.</param>
/// <param name="Groups">The groups for which <c>is_member</c> is true.</param>
internal sealed record CallerView(string Name, string CurrentUser, string Role, IReadOnlyList<string> Groups);

/// <summary>A change of grants.</summary>
/// <param name="Action"><c>grant</c>, <c>revoke</c>, or <c>owner</c> to set the owner.</param>
/// <param name="Name">The object's name.</param>
/// <param name="Principals">Users and groups, such as <c>anna</c>, <c>group:hr</c> or <c>public</c>.</param>
/// <param name="Privilege"><c>select</c>, <c>modify</c> or <c>all</c>; absent with <c>owner</c>.</param>
/// <param name="Type"><c>table</c> (the default, for views too), <c>schema</c>, <c>model</c> or <c>connection</c>.</param>
internal sealed record GrantRequest(
    string Action, string Name, IReadOnlyList<string> Principals, string? Privilege = null, string? Type = null);

/// <summary>The outcome of a change of grants.</summary>
/// <param name="Notices">What else it has closed or opened, and what it has left as it was.</param>
internal sealed record GrantResult(IReadOnlyList<string> Notices);
