namespace Pipeline.Api;

/// <summary>Knows volunteers by the tokens that they were given.</summary>
internal interface IVolunteerTokens
{
    /// <summary>The id of the volunteer whose token this is; null where it is nobody's, or no longer anybody's.</summary>
    /// <param name="token">What came behind <c>Authorization: Bearer</c>: untrusted, at most 512 characters.</param>
    /// <param name="cancellationToken">Gives up.</param>
    Task<string?> FindAsync(string token, CancellationToken cancellationToken);
}

/// <summary>The volunteers of an app that has none.</summary>
internal sealed class NoVolunteers : IVolunteerTokens
{
    public Task<string?> FindAsync(string token, CancellationToken cancellationToken) => Task.FromResult<string?>(null);
}
