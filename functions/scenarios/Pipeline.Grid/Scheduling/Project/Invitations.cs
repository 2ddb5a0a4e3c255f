using Microsoft.Extensions.Configuration;
using Pipeline.Grid.Scheduling;

namespace Pipeline.Grid.Volunteers;

/// <summary>
/// An invitation is the token of a volunteer whom the operator has registered. So all hosts that join with one invitation belong to one
/// volunteer, and cannot form a quorum.
/// </summary>
internal static class Invitations
{
    private const string Setting = "PipelineGridInvitations";

    /// <exception cref="InvalidOperationException">The setting is not a boolean.</exception>
    public static bool AreRequired(IConfiguration configuration)
    {
        if (configuration[Setting] is not { Length: > 0 } text)
            return false;
        return bool.TryParse(text, out var required)
            ? required
            : throw new InvalidOperationException($"The setting {Setting} is '{text}'. It must be true or false.");
    }

    public static GridRefusedException Missing() => new(GridRefusal.Banned,
        "This project takes only invited volunteers. Ask its operator for an invitation, and open its link or pass it as --invitation.");
}
