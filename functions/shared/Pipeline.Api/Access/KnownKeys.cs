namespace Pipeline.Api;

/// <summary>Whose a key is.</summary>
/// <param name="Caller">The caller; null where the key is not accepted.</param>
/// <param name="Why">Why it is not, and what to do; null where nothing more is known.</param>
/// <param name="Revoked">Whose it was; null if it is accepted, or was never a user's.</param>
internal readonly record struct KeyFinding(Caller? Caller, string? Why, RevokedKey? Revoked = null);

/// <summary>A user's key that is no longer valid.</summary>
/// <param name="Who">The user, as the audit log names them.</param>
/// <param name="Rule">The rule that denies it.</param>
internal sealed record RevokedKey(string Who, string Rule);

/// <summary>Tells whose a key is: one of the settings, a user's own, or one that only the Functions host knows.</summary>
/// <param name="settings">The keys of the settings.</param>
/// <param name="users">The people with keys of their own; null in an app without a store.</param>
internal sealed class KnownKeys(AccessSettings settings, UserStore? users)
{
    /// <summary>Finds out.</summary>
    /// <param name="key">The key that the request shows; null where it shows none.</param>
    /// <param name="hostHasChecked">Whether the Functions host lets only valid keys come as far as this.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async ValueTask<KeyFinding> FindAsync(string? key, bool hostHasChecked, CancellationToken cancellationToken)
    {
        if (RoleKeys.Find(settings, key, hostHasChecked: false) is { } listed)
            return new KeyFinding(listed, null);
        if (key is not null && users is not null && await users.FindAsync(key, cancellationToken) is { } own)
            return own;
        if (RoleKeys.Find(settings, key, hostHasChecked) is { } unlisted)
            return new KeyFinding(unlisted, null);
        return new KeyFinding(null, null, key is null || users is null ? null : await users.FindRemovedAsync(key, cancellationToken));
    }
}
