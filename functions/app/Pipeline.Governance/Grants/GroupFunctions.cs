using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Sql;

namespace Pipeline.Governance;

/// <summary>The HTTP API of groups.</summary>
public sealed class GroupFunctions(IServiceProvider services)
{
    private const int MaxBodyBytes = 1 << 20;
    private const int MaxChanges = 1_000;

    private readonly GrantStore _grants = services.GetRequiredService<GrantStore>();

    /// <summary>Lists the groups with their members.</summary>
    [Function("ListGroups")]
    [RequiresRole(Role.Submitter)]
    [Answers(200, typeof(IReadOnlyList<GroupView>))]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/groups")] HttpRequest request, CancellationToken cancellationToken)
    {
        var groups = (await _grants.ReadAsync(cancellationToken)).Groups.Select(group => new GroupView(group.Key, group.Value));
        return Responses.Ok(groups.OrderBy(group => group.Name, StringComparer.OrdinalIgnoreCase).ToList());
    }

    /// <summary>Adds and removes members of a group, which is created if it does not exist.</summary>
    [Function("ChangeGroup")]
    [DefersAudit]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(GroupChange))]
    [Answers(200, typeof(GroupView))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.StorageFull)]
    public async Task<IActionResult> ChangeAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/groups/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        if (!AccessSettings.IsName(name) || SqlNames.Same(name, Grant.Public))
            throw Invalid($"A group name has 1 to {AccessSettings.LongestName} letters, digits, '.', '-', '_' or '@', and is not public.");
        var faults = new List<SpecFault>();
        var body = await Responses.ReadBodyAsync(request, MaxBodyBytes, cancellationToken);
        var reader = SpecReader.Open(SpecJson.Parse(body, MaxBodyBytes), faults);
        var add = reader.Texts("add", MaxChanges);
        var remove = reader.Texts("remove", MaxChanges);
        reader.End();
        if (faults.Count > 0) throw new SpecException(faults);
        request.HttpContext.Features.Set(new AuditNote($"add [{string.Join(", ", add)}], remove [{string.Join(", ", remove)}]"));

        SortedSet<string> members = [];
        await _grants.ChangeAsync(async rules =>
        {
            members = new SortedSet<string>(rules.Groups.GetValueOrDefault(name) ?? [], StringComparer.OrdinalIgnoreCase);
            foreach (var member in add) members.Add(await MemberAsync(member, rules, cancellationToken));
            foreach (var member in remove)
            {
                if (!members.Remove(await MemberAsync(member, rules, cancellationToken)))
                    throw Invalid($"'{member}' is not a member of group '{name}', so nothing was changed.");
            }

            return rules.WithMembers(name, members, services.GetRequiredService<TimeProvider>().GetUtcNow());
        }, cancellationToken);
        return Responses.Ok(new GroupView(name, [.. members]));
    }

    /// <summary>Deletes a group and its grants. The objects stay closed.</summary>
    [Function("DeleteGroup")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    [MayFail(ProblemTypes.StorageFull)]
    public async Task<IActionResult> DeleteAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/groups/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        await _grants.ChangeAsync(rules => rules.Groups.ContainsKey(name)
            ? Task.FromResult((rules.WithMembers(name, [], default) with { Groups = rules.Groups.Remove(name) })
                .Without(Grant.GroupPrefix + name))
            : throw new NotFoundException("group", name, "/api/groups"), cancellationToken);
        return new NoContentResult();
    }

    private static SpecException Invalid(string message) => new("", message, ProblemTypes.InvalidRequest);

    private async Task<string> MemberAsync(string written, AccessRules rules, CancellationToken ct)
    {
        var member = await services.GetRequiredService<Principals>().ResolveAsync(written, rules, ct);
        return member.Split(':') is [Grant.Public] or ["group", _]
            ? throw Invalid($"'{written}' cannot be a member. A group contains users, and groups of Microsoft Entra.") : member;
    }
}

/// <summary>A group.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Members">Such as <c>user:anna</c>, <c>entra:anna@example.com</c>, or <c>group:entra:</c> and an object id.</param>
internal sealed record GroupView(string Name, IReadOnlyList<string> Members);

/// <summary>A change of a group's members.</summary>
/// <param name="Add">Those who join.</param>
/// <param name="Remove">Those who leave.</param>
internal sealed record GroupChange(IReadOnlyList<string>? Add = null, IReadOnlyList<string>? Remove = null);
