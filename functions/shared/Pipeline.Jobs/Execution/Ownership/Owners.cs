using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>
/// Runs schedules and subscriptions as their owners. A user, a named key or an Entra account has its current role. An owner that cannot
/// be looked up keeps the role that it had at submission.
/// </summary>
/// <param name="users">The users; null in an app without any.</param>
/// <param name="settings">The keys of the settings; null for none.</param>
/// <param name="entra">The accounts of Microsoft Entra; null if lookups are off.</param>
internal sealed class Owners(UserStore? users, AccessSettings? settings = null, EntraDirectory? entra = null)
{
    /// <summary>The current caller as the owner of something that runs later; null if there is no caller.</summary>
    public async Task<Owner?> OfCallerAsync(CancellationToken ct) => Owner.OfCaller() is { } owner ? await PinAsync(owner, ct) : null;

    /// <summary>An owner with what identifies their user or key later.</summary>
    public async Task<Owner> PinAsync(Owner owner, CancellationToken ct)
    {
        if (FindNamedKey(owner) is not null)
            return owner with { IsNamedKey = true };
        if (!IsUser(owner))
            return owner;
        return owner with { UserCreatedAt = (await FindUserAsync(owner, UserStore.KeptFor, ct))?.CreatedAt };
    }

    /// <summary>Why an owner may no longer start jobs; null if they may, or there is no owner.</summary>
    public async Task<string?> FindPauseReasonAsync(Owner? owner, CancellationToken ct)
    {
        try
        {
            return owner is null ? null : PauseReasonOf(owner, await FindCallerAsync(owner, ct));
        }
        catch (EntraLookupException)
        {
            // An outage pauses nothing. A run that is due fails with this error, and is retried.
            return null;
        }
    }

    /// <summary>Submits a job as an owner; without one, as the app.</summary>
    /// <exception cref="OwnerDeniedException">The owner was removed, or has lost the role that the job needs.</exception>
    public async Task RunAsAsync(Owner? owner, Func<Task> submit, CancellationToken ct)
    {
        if (owner is null)
        {
            await submit();
            return;
        }

        var caller = await FindCallerAsync(owner, ct);
        if (PauseReasonOf(owner, caller) is { } reason)
            throw new OwnerDeniedException(reason);
        caller!.Enter();
        try
        {
            await submit();
        }
        catch (DataPolicyException e) when (e.Rule == DataAccess.Rule)
        {
            throw new OwnerDeniedException($"Its owner {owner.Name} lost a privilege. {e.Message}");
        }
        catch (SpecException e) when (e.Type == ProblemTypes.Forbidden && !caller.Has(owner.Role))
        {
            throw new OwnerDeniedException(LostRole(owner, owner.Role));
        }
    }

    private static string? PauseReasonOf(Owner owner, Caller? caller)
    {
        if (caller is null)
            return $"Its owner {owner.Name} was removed.";
        return caller.Has(Role.Submitter) ? null : LostRole(owner, Role.Submitter);
    }

    private static string LostRole(Owner owner, Role role) => $"Its owner {owner.Name} lost the role {AccessSettings.Word(role)}.";

    // Null for a user who was removed.
    private async Task<Caller?> FindCallerAsync(Owner owner, CancellationToken ct)
    {
        if (owner.IsNamedKey)
            return FindNamedKey(owner);
        if (entra is not null && owner.EntraObjectId is { } objectId)
            return await FindAccountAsync(entra, owner, objectId, ct);
        if (!IsUser(owner))
            return owner.ToCaller();
        // Nothing pauses because of the cache: another instance may just have added or promoted the user.
        return await FindAsync(UserStore.KeptFor) is { } cached && cached.Has(owner.Role) ? cached : await FindAsync(TimeSpan.Zero);

        async Task<Caller?> FindAsync(TimeSpan maxAge) =>
            await FindUserAsync(owner, maxAge, ct) is { } user && user.CreatedAt == owner.UserCreatedAt
                ? new Caller(AccessSettings.RoleOf(user.Role)!.Value, owner.Name)
                : null;
    }

    // An account only loses rights here: a key may have lowered its role at submission, and its claims may have left out groups.
    private static async Task<Caller?> FindAccountAsync(EntraDirectory directory, Owner owner, Guid objectId, CancellationToken ct)
    {
        var submitted = owner.ToCaller();
        var groups = owner.EntraGroups?.Split(' ') ?? [];
        return await FindAsync(EntraDirectory.CacheDuration) == submitted ? submitted : await FindAsync(TimeSpan.Zero);

        async Task<Caller?> FindAsync(TimeSpan maxAge)
        {
            if (await directory.FindAsync(objectId, maxAge, ct) is not { } account)
                return null;
            var kept = string.Join(' ', groups.Where(id => account.Groups.Contains(Guid.Parse(id))));
            return submitted with
            {
                Role = submitted.Has(account.Role) ? account.Role : submitted.Role,
                EntraGroups = kept.Length > 0 ? kept : null,
            };
        }
    }

    // Several keys may have one name. The owner gains nothing by that.
    private Caller? FindNamedKey(Owner owner)
    {
        var roles = settings?.Keys.Where(key => $"key:{key.Name}" == owner.Name).Select(key => key.Role).ToList() ?? [];
        if (roles.Count == 0)
            return null;
        return new Caller(roles.Contains(owner.Role) ? owner.Role : roles.Append(owner.Role).MinBy(AccessSettings.Rank), owner.Name);
    }

    private bool IsUser(Owner owner) => users is not null && owner.Name.StartsWith(UserStore.Prefix, StringComparison.Ordinal);

    private ValueTask<StoredUser?> FindUserAsync(Owner owner, TimeSpan maxAge, CancellationToken ct) =>
        users!.FindByNameAsync(owner.Name[UserStore.Prefix.Length..], maxAge, ct);
}

/// <summary>A schedule or subscription must pause, because its owner may no longer start its job.</summary>
internal sealed class OwnerDeniedException(string reason) : Exception(reason);
