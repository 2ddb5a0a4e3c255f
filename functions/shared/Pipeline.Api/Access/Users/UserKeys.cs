using System.Globalization;

namespace Pipeline.Api;

/// <summary>Gives people keys of their own, and takes them away.</summary>
public sealed class UserKeys
{
    /// <summary>How long a renewed key's former one is accepted, unless somebody says otherwise.</summary>
    internal static readonly TimeSpan UsualGrace = TimeSpan.FromDays(1);

    private const int MostUsers = 10_000;
    private const int ToldOf = 3;
    private const int MostFormerKeys = 50;

    private readonly AccessSettings _settings;
    private readonly UserStore _store;
    private readonly TimeProvider _time;

    internal UserKeys(AccessSettings settings, UserStore store, TimeProvider time) => (_settings, _store, _time) = (settings, store, time);

    /// <summary>Everybody, without the keys.</summary>
    internal async Task<UserList> ListAsync(CancellationToken cancellationToken) => new([.. (await _store.ReadAsync(cancellationToken)).Users.Select(View)]);

    /// <summary>Adds somebody.</summary>
    /// <exception cref="ConflictException">A user has the name, or had it.</exception>
    internal async Task<UserKey> AddAsync(string name, string role, DateTimeOffset? expires, CancellationToken cancellationToken)
    {
        if (_settings.HostKnowsNoUsers)
            throw new ConflictException("The Functions host accepts only its own keys, so a user key would be rejected. Set PipelineSignIn to app (azd env set PIPELINE_SIGN_IN app).");
        if (!AccessSettings.IsName(name))
            throw new SpecException("",
                $"A user name must be 1 to {AccessSettings.LongestName} letters, digits, '.', '-', '_' or '@'.",
                ProblemTypes.InvalidRequest);
        var (now, key) = (_time.GetUtcNow(), RoleKeys.NewKey());
        await _store.ChangeAsync(
            users =>
            {
                EnsureCanAdd(users, name);
                return users.With(new StoredUser(name, role, now, [new StoredKey(users.Hash(key), now, expires)]));
            },
            cancellationToken);
        return new UserKey(name, role, key, expires, null);
    }

    /// <summary>Gives somebody another role.</summary>
    /// <exception cref="NotFoundException">There is nobody of that name.</exception>
    internal async Task<UserView> ChangeRoleAsync(string name, string role, CancellationToken cancellationToken)
    {
        StoredUser? changed = null;
        await _store.ChangeAsync(users => users.With(changed = Existing(users, name) with { Role = role }), cancellationToken);
        return View(changed!);
    }

    /// <summary>Gives somebody a new key.</summary>
    /// <param name="name">Who.</param>
    /// <param name="expires">When the new key ends; null for never.</param>
    /// <param name="grace">How long the former one is still accepted.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="NotFoundException">There is nobody of that name.</exception>
    internal async Task<UserKey> RenewAsync(string name, DateTimeOffset? expires, TimeSpan grace, CancellationToken cancellationToken)
    {
        var (now, key) = (_time.GetUtcNow(), RoleKeys.NewKey());
        StoredUser? renewed = null;
        await _store.ChangeAsync(
            users =>
            {
                var user = Existing(users, name);
                // The latest former keys stay in the list when they have ended, so that their owner is told what has become of them.
                var former = user.Keys.Select(old => old with { Expires = old.Expires < now + grace ? old.Expires : now + grace })
                    .Where((old, i) => i < ToldOf || old.Expires > now).Take(MostFormerKeys);
                return users.With(renewed = user with { Keys = [new StoredKey(users.Hash(key), now, expires), .. former] });
            },
            cancellationToken);
        return new UserKey(renewed!.Name, renewed.Role, key, expires, View(renewed).FormerKeyExpires);
    }

    /// <summary>Takes somebody's keys away.</summary>
    /// <exception cref="NotFoundException">There is nobody of that name.</exception>
    internal async Task RemoveAsync(string name, CancellationToken cancellationToken)
    {
        await _store.Access.BeforeRemoveUserAsync(UserStore.Prefix + name, cancellationToken);
        await _store.ChangeAsync(users => users.Remove(Existing(users, name)), cancellationToken);
    }

    /// <summary>When a key ends: after a time such as <c>90d</c>, or at a date such as <c>2027-01-31</c>.</summary>
    /// <exception cref="SpecException">It is neither, or is past.</exception>
    internal DateTimeOffset? End(string? text)
    {
        if (string.IsNullOrEmpty(text))
            return null;
        var now = _time.GetUtcNow();
        DateTimeOffset end;
        if (Duration.TryParse(text, out var length) && length < TimeSpan.FromDays(36_500))
            end = now + length;
        else if (!DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, out end) || !char.IsAsciiDigit(text[0]))
            throw new SpecException("", $"'expires' must be a date such as 2027-01-31 (UTC), or a duration such as 90d; got '{text}'.", ProblemTypes.InvalidRequest);
        return end > now ? end : throw new SpecException("", $"'expires' is {end:yyyy-MM-dd HH:mm} UTC, which is not in the future.", ProblemTypes.InvalidRequest);
    }

    private static void EnsureCanAdd(StoredUsers users, string name)
    {
        if (users.Find(name) is { } taken)
            throw new ConflictException($"User '{taken.Name}' already exists. Change the role, renew the key, or choose another name.");
        // Commits, jobs, the query history, the audit log and row filters on current_user all know a user only by name.
        if (users.WasRemoved(name))
        {
            throw new ConflictException(
                $"The name '{name}' belonged to a removed user, and still marks that user's queries, jobs and rows. Choose another name.");
        }

        if (users.Users.Count >= MostUsers)
            throw new ConflictException($"The limit of {MostUsers} users has been reached. Remove users who have left.");
    }

    private static StoredUser Existing(StoredUsers users, string name) => users.Find(name) ?? throw new NotFoundException("user", name, "/api/users");

    private UserView View(StoredUser user)
    {
        var now = _time.GetUtcNow();
        return new UserView(
            user.Name, user.Role, user.CreatedAt, user.Keys[0].CreatedAt, user.Keys[0].Expires, user.Keys.Skip(1).Select(key => key.Expires).Where(end => end > now).Max());
    }
}
