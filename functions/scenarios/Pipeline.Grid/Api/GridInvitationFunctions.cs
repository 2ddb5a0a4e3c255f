using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Grid.Joining;
using Pipeline.Grid.Volunteers;
using Pipeline.Grid.Wire;

namespace Pipeline.Grid;

/// <summary>Invitations of volunteers.</summary>
public sealed class GridInvitationFunctions(VolunteerRegistry registry)
{
    /// <summary>Invites one volunteer, under a name that the person can change.</summary>
    [Function("InviteGridVolunteer")]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(VolunteerRequest))]
    [Answers(201, typeof(Invitation))]
    [MayFail(ProblemTypes.StorageFull)]
    public async Task<IActionResult> InviteAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/grid/invitations")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var wish = await GridGate.ReadAsync<VolunteerRequest>(request, WireChecks.Check, cancellationToken);
        var (id, token) = await registry.RegisterVolunteerAsync(wish, isInvited: true, cancellationToken);
        // A browser sends no fragment, so the token reaches no access log.
        var link = $"{Visitor.Of(request).AppAddress}join#invitation={token}";
        return GridGate.Ok(new Invitation(id, token, link), StatusCodes.Status201Created);
    }
}
