using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Storage;

/// <summary>
/// The names of datasets and views. Folders are case-sensitive and SQL is not, so SQL finds a name in any case, and no second name may
/// differ from an existing one only by case. Pairs that are stored already keep working under their exact names.
/// </summary>
internal sealed class DatasetNames(IObjectStore store)
{
    // A listing that is longer than this is split by the next letter of the name.
    private const int MaxListed = 1_000;
    private const int ClaimAttempts = 12;

    // A claim that is older was left by a process that died.
    private static readonly TimeSpan s_claimLifetime = TimeSpan.FromMinutes(1);

    /// <summary>The stored name that a name stands for; null if there is none.</summary>
    /// <exception cref="AmbiguousNameException">Several names equal it in another case, and none exactly.</exception>
    public async Task<string?> ResolveAsync(string name, CancellationToken ct)
    {
        if (!ObjectName.IsSegment(name)) return null;
        if (await ExistsAsync(name, ct)) return name;
        var others = await OtherSpellingsAsync(name, ct);
        return others.Count <= 1 ? others.FirstOrDefault() : throw new AmbiguousNameException(
            $"'{name}' is ambiguous: there are the datasets '{string.Join("' and '", others)}'. Write the name exactly as it is stored.");
    }

    /// <summary>Checks that a name exists, or could be created.</summary>
    /// <exception cref="StorageException">It exists only in another case.</exception>
    public async Task EnsureIsAvailableAsync(string name, CancellationToken ct)
    {
        if (ObjectName.IsSegment(name) && !await ExistsAsync(name, ct)) await EnsureNoOtherSpellingAsync(name, ct);
    }

    /// <summary>
    /// Runs a write that may create a name, while nobody can create it in another case. Each creator stores a claim and then looks for
    /// those of others, so of two at least one sees the other. It withdraws and tries again, and then finds the other's dataset.
    /// </summary>
    /// <exception cref="StorageException">The name exists, or is being created, in another case.</exception>
    public async Task<T> CreateAsync<T>(string name, Func<Task<T>> write, CancellationToken ct)
    {
        ObjectName.CheckSegment(name);
        if (await ExistsAsync(name, ct)) return await write();
        // Without a slash, a claim belongs to no dataset.
        var anySpelling = $".claim-{Hash(name.ToUpperInvariant())}-";
        var thisSpelling = $"{anySpelling}{Hash(name)}-";
        for (var attempt = 1; attempt <= ClaimAttempts; attempt++)
        {
            var path = $"{thisSpelling}{Guid.NewGuid():N}";
            var claim = await store.WriteAsync(DatasetFolders.Container, path, Stream.Null, WriteCondition.None, ct);
            try
            {
                var claims = await LiveClaimsAsync(anySpelling, claim.LastModified, ct);
                await EnsureNoOtherSpellingAsync(name, ct);
                if (claims.TrueForAll(other => other.StartsWith(thisSpelling, StringComparison.Ordinal))) return await write();
            }
            finally
            {
                await WithdrawAsync(path);
            }

            await Task.Delay(Random.Shared.Next(attempt * 50), ct);
        }

        throw new StorageException($"A dataset whose name differs from '{name}' only by case is being created. Choose another name.");
    }

    // Tables and views are found without a listing.
    private async Task<bool> ExistsAsync(string name, CancellationToken ct)
    {
        foreach (var path in (string[])[DeltaPath.Commit(name, 0), ViewFiles.PathOf(name), DeltaPath.LastCheckpoint(name)])
        {
            if (await store.FindAsync(DatasetFolders.Container, path, ct) is not null) return true;
        }

        return await store.ListAsync(DatasetFolders.Container, $"{name}/", ct).AnyAsync(file => TakesName(file.Path), ct);
    }

    // Files that wait for a commit do not, but settings do: a policy may be set before its dataset is written.
    private static bool TakesName(string path)
    {
        var isInHiddenFolder = path.Split('/') is [_, var folder, _, ..] && DatasetFolders.IsHidden(folder);
        return DeltaPath.IsOfLog(path) || !(isInHiddenFolder || DatasetFolders.IsTableFile(path));
    }

    private async Task EnsureNoOtherSpellingAsync(string name, CancellationToken ct)
    {
        if (await OtherSpellingsAsync(name, ct) is not [var other, ..]) return;
        throw new StorageException(
            $"Cannot create '{name}': '{other}' exists, and SQL cannot tell names apart by case. Write '{other}', or choose another name.");
    }

    // A store lists only by exact prefixes. So this lists both cases of the first letter, and of further ones where those have many files.
    private async Task<List<string>> OtherSpellingsAsync(string name, CancellationToken ct)
    {
        var folder = $"{name}/";
        var found = new SortedSet<string>(StringComparer.Ordinal);
        var prefixes = new Queue<string>(Longer("", folder));
        while (prefixes.TryDequeue(out var prefix))
        {
            var paths = store.ListAsync(DatasetFolders.Container, prefix, ct).Select(file => file.Path);
            var listed = await (prefix.Length < folder.Length ? paths : paths.Where(TakesName)).Take(MaxListed).ToListAsync(ct);
            found.UnionWith(listed.Where(path => path.StartsWith(folder, StringComparison.OrdinalIgnoreCase) && TakesName(path))
                .Select(path => path[..name.Length]));
            if (listed.Count < MaxListed || prefix.Length == folder.Length) continue;
            foreach (var longer in Longer(prefix, folder)) prefixes.Enqueue(longer);
        }

        found.Remove(name);
        return [.. found];
    }

    private static IEnumerable<string> Longer(string prefix, string folder)
    {
        var next = Rune.GetRuneAt(folder, prefix.Length);
        return new[] { next, Rune.ToUpperInvariant(next), Rune.ToLowerInvariant(next) }.Distinct().Select(letter => $"{prefix}{letter}");
    }

    private async Task<List<string>> LiveClaimsAsync(string prefix, DateTimeOffset now, CancellationToken ct)
    {
        var live = new List<string>();
        foreach (var claim in await store.ListAsync(DatasetFolders.Container, prefix, ct).ToListAsync(ct))
        {
            if (now - claim.LastModified < s_claimLifetime) live.Add(claim.Path);
            else await WithdrawAsync(claim.Path);
        }

        return live;
    }

    private async Task WithdrawAsync(string claim)
    {
        try
        {
            await store.DeleteAsync(DatasetFolders.Container, claim, CancellationToken.None);
        }
        catch (StorageException)
        {
            // It expires, and the write that it guarded stands.
        }
    }

    private static string Hash(string name) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)))[..16];
}

/// <summary>A name may mean several datasets, whose names differ only by case.</summary>
internal sealed class AmbiguousNameException(string message) : StorageException(message);
