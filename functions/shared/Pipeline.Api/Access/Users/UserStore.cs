using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using BitFaster.Caching.Lru;
using Pipeline.Storage;

namespace Pipeline.Api;

/// <summary>Keeps the people who have a key of their own. All instances see a change after <see cref="KeptFor"/>.</summary>
internal sealed class UserStore(IObjectStore store, TimeProvider time)
{
    /// <summary>For how long the list is taken to be as it was.</summary>
    public static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(2);

    /// <summary>The container of what the app knows of its callers.</summary>
    internal const string Container = "access";

    /// <summary>What precedes a user's name in <see cref="Caller.Name"/>.</summary>
    internal const string Prefix = "user:";

    private const string Document = "users.json";

    // Somebody may have got a key a moment ago from another instance. Guesses must not cost a look each.
    private static readonly TimeSpan s_keptForStrangers = TimeSpan.FromMilliseconds(200);

    // When each key that is no user's, such as one of the host's own, was first shown.
    private readonly ConcurrentLru<string, long> _strangers = new(capacity: 1_000);

    private volatile Kept? _kept;

    /// <summary>The grants of the users.</summary>
    public DataAccess Access => DataAccess.Of(store);

    /// <summary>All people.</summary>
    public async Task<StoredUsers> ReadAsync(CancellationToken cancellationToken) => (await LookAsync(cancellationToken))?.Value ?? StoredUsers.Nobody();

    /// <summary>Whose a key is.</summary>
    /// <returns>The caller, or why the key is no longer valid; null where it is nobody's.</returns>
    public async ValueTask<KeyFinding?> FindAsync(string key, CancellationToken cancellationToken)
    {
        var found = (await ListAsync(KeptFor, cancellationToken))?.Whose(key);
        if (found is null && MayBeNew(key))
            found = (await ListAsync(s_keptForStrangers, cancellationToken))?.Whose(key);
        if (found is null)
            return null;
        var (user, known) = found.Value;
        return known.Expires <= time.GetUtcNow()
            ? new KeyFinding(null,
                $"This key for {user.Name} expired at {known.Expires:yyyy-MM-dd HH:mm} UTC. "
                + "Use the newer key, or ask an operator for a new one.",
                new RevokedKey(Prefix + user.Name, "access/expired-key"))
            : new KeyFinding(new Caller(AccessSettings.RoleOf(user.Role)!.Value, Prefix + user.Name), null);
    }

    /// <summary>A user by name; null if there is none.</summary>
    /// <param name="name">The name, without <see cref="Prefix"/>.</param>
    /// <param name="maxAge">How old the cached list may be.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    public async ValueTask<StoredUser?> FindByNameAsync(string name, TimeSpan maxAge, CancellationToken cancellationToken) =>
        (await ListAsync(maxAge, cancellationToken))?.Find(name);

    /// <summary>The removed user whose key this was; null if there is none.</summary>
    public async ValueTask<RevokedKey?> FindRemovedAsync(string key, CancellationToken cancellationToken) =>
        (await ListAsync(KeptFor, cancellationToken))?.RemovedUserOf(key) is { } name
            ? new RevokedKey(Prefix + name, "access/removed-user")
            : null;

    /// <summary>Changes the list, whoever else does so at the same time.</summary>
    /// <param name="change">Gives the new list for the present one.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task ChangeAsync(Func<StoredUsers, StoredUsers> change, CancellationToken cancellationToken)
    {
        while (true)
        {
            var found = await LookAsync(cancellationToken);
            var changed = change(found?.Value ?? StoredUsers.Nobody());
            try
            {
                await store.WriteAsync(
                    Container, Document, new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(changed, StoredJson.Options)),
                    found is { ETag: var etag } ? WriteCondition.IfMatch(etag) : WriteCondition.IfAbsent, cancellationToken);
                _kept = new Kept(changed, time.GetTimestamp());
                return;
            }
            catch (ConditionFailedException)
            {
                // The change is made to what is there now.
            }
        }
    }

    // A user gets a key only after the list has it. So a list that was read after the key was shown settles that it is nobody's.
    private bool MayBeNew(string key) =>
        _strangers.GetOrAdd(Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(key))), _ => time.GetTimestamp()) >= _kept?.At;

    private Task<(StoredUsers Value, string ETag)?> LookAsync(CancellationToken cancellationToken) =>
        store.FindJsonAsync<StoredUsers>(Container, Document, StoredJson.Options, cancellationToken);

    private async ValueTask<StoredUsers?> ListAsync(TimeSpan keptFor, CancellationToken cancellationToken)
    {
        var kept = _kept;
        if (kept is not null && time.GetElapsedTime(kept.At) < keptFor)
            return kept.Users;
        // The moment before the look: what is written during it may have been missed.
        var at = time.GetTimestamp();
        var users = (await LookAsync(cancellationToken))?.Value;
        // Unless somebody has changed it here meanwhile.
        Interlocked.CompareExchange(ref _kept, new Kept(users, at), kept);
        return users;
    }

    private sealed record Kept(StoredUsers? Users, long At);
}
