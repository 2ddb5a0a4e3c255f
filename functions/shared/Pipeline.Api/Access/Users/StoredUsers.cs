using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Api;

/// <summary>The people who have a key of their own, as one document.</summary>
/// <param name="Salt">The key of the hashes, random for each app, in Base64.</param>
/// <param name="Users">The people, by name.</param>
internal sealed record StoredUsers(string Salt, IReadOnlyList<StoredUser> Users)
{
    private const int MaxRemovedKeys = 1_000;

    /// <summary>The keys of removed users, newest first, so that the audit log can name who still uses one; null for none.</summary>
    public IReadOnlyList<RemovedKey>? RemovedKeys { get; init; }

    /// <summary>The names of all removed users; null for none.</summary>
    public IReadOnlyList<string>? RemovedNames { get; init; }

    /// <summary>Nobody yet.</summary>
    public static StoredUsers Nobody() => new(Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)), []);

    /// <summary>Somebody by name, without regard to case; null where there is nobody.</summary>
    public StoredUser? Find(string name) => Users.FirstOrDefault(user => user.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>The list with a user added or changed.</summary>
    public StoredUsers With(StoredUser user) => this with { Users = [.. Without(user.Name).Users.Append(user).OrderBy(one => one.Name, StringComparer.OrdinalIgnoreCase)] };

    /// <summary>The list without a user.</summary>
    public StoredUsers Without(string name) => this with { Users = [.. Users.Where(user => !user.Name.Equals(name, StringComparison.OrdinalIgnoreCase))] };

    /// <summary>The list after a user's removal, which records the name and the keys.</summary>
    public StoredUsers Remove(StoredUser user) => Without(user.Name) with
    {
        RemovedKeys = [.. user.Keys.Select(key => new RemovedKey(key.Hash, user.Name)).Concat(RemovedKeys ?? []).Take(MaxRemovedKeys)],
        RemovedNames = [.. (RemovedNames ?? []).Append(user.Name).Distinct(StringComparer.OrdinalIgnoreCase)],
    };

    /// <summary>Whether a removed user had a name, without regard to case.</summary>
    public bool WasRemoved(string name) => RemovedNames?.Contains(name, StringComparer.OrdinalIgnoreCase) == true;

    /// <summary>The name of the removed user whose key this was; null if there is none.</summary>
    public string? RemovedUserOf(string key)
    {
        var hash = Hash(key);
        return RemovedKeys?.FirstOrDefault(removed => removed.Hash == hash)?.User;
    }

    /// <summary>What is kept of a key. A key has 256 random bits, so that one fast hash is enough.</summary>
    public string Hash(string key) => Convert.ToHexStringLower(HMACSHA256.HashData(Convert.FromBase64String(Salt), Encoding.UTF8.GetBytes(key)));

    /// <summary>Whose a key is, or was; null where it is nobody's. What the comparison's time tells of a keyed hash is worth nothing.</summary>
    public (StoredUser User, StoredKey Key)? Whose(string key)
    {
        var hash = Hash(key);
        foreach (var user in Users)
        {
            if (user.Keys.FirstOrDefault(one => one.Hash == hash) is { } found)
                return (user, found);
        }
        return null;
    }
}

/// <summary>Somebody with a key.</summary>
/// <param name="Name">The name, for the audit log.</param>
/// <param name="Role">What the person may do, as settings write it.</param>
/// <param name="CreatedAt">When the person was added.</param>
/// <param name="Keys">The keys, newest first.</param>
internal sealed record StoredUser(string Name, string Role, DateTimeOffset CreatedAt, IReadOnlyList<StoredKey> Keys);

/// <summary>What is kept of a key.</summary>
/// <param name="Hash">Its hash.</param>
/// <param name="CreatedAt">When it was made.</param>
/// <param name="Expires">Its end; null for none.</param>
internal sealed record StoredKey(string Hash, DateTimeOffset CreatedAt, DateTimeOffset? Expires);

/// <summary>The hash of a removed user's key.</summary>
internal sealed record RemovedKey(string Hash, string User);
