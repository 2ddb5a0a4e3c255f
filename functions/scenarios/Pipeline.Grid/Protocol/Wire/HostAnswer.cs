namespace Pipeline.Grid.Wire;

/// <summary>A host's account.</summary>
/// <param name="HostId">The host id.</param>
/// <param name="Token">Authenticates the host. It is shown only once: the app stores only its hash.</param>
/// <param name="ProjectKey">The project's public key, which the client stores and verifies all work against.</param>
internal sealed record HostAnswer(string HostId, string Token, ProjectKeyAnswer ProjectKey);
