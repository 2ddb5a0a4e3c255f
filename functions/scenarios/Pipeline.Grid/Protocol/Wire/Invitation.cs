namespace Pipeline.Grid.Wire;

/// <summary>An invitation. All hosts that join with it belong to one volunteer.</summary>
/// <param name="VolunteerId">That volunteer.</param>
/// <param name="Token">The value for <c>--invitation</c>. It is shown only once: the app stores only its hash.</param>
/// <param name="Link">The page <c>/join</c> with the token, to send to the person.</param>
internal sealed record Invitation(string VolunteerId, string Token, string Link);
