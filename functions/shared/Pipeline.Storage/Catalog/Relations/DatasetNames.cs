using System.Text;

namespace Pipeline.Storage;

/// <summary>
/// The names of datasets and views. Folders are case-sensitive and SQL is not, so SQL finds a name in any case, and no second name may
/// differ from an existing one only by case. Pairs that are stored already keep working under their exact names.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="relations">Has the probes of a statement; null to probe at each call.</param>
internal sealed class DatasetNames(IObjectStore store, RelationCatalog? relations = null)
{
    private const int ClaimAttempts = 12;

    // A claim that is older was left by a process that died.
    private static readonly TimeSpan s_claimLifetime = TimeSpan.FromMinutes(1);

    /// <summary>The stored name that a name stands for; null if there is none.</summary>
    /// <exception cref="AmbiguousNameException">Several names equal it in another case, and none exactly.</exception>
    public async Task<string?> ResolveAsync(string name, CancellationToken ct)
    {
        if (!ObjectName.IsSegment(name)) return null;
        if (await ExistsAsync(name, ct)) return name;
        var others = await OtherSpellingsOnceAsync(name, ct);
        return others.Count <= 1 ? others.FirstOrDefault() : throw new AmbiguousNameException(
            $"'{name}' is ambiguous: there are the datasets '{string.Join("' and '", others)}'. Write the name exactly as it is stored.");
    }

    /// <summary>Checks that a name exists, or could be created.</summary>
    /// <exception cref="StorageException">It exists only in another case.</exception>
    public async Task EnsureIsAvailableAsync(string name, CancellationToken ct)
    {
        if (ObjectName.IsSegment(name) && !await ExistsAsync(name, ct))
            EnsureNoOtherSpelling(name, await OtherSpellingsOnceAsync(name, ct));
    }

    /// <summary>Whether a table, a view or a folder has exactly this name.</summary>
    public Task<bool> ExistsAsync(string name, CancellationToken ct) => ExistsAsync(name, countsFiles: true, ct);

    /// <summary>The stored names that differ from a name only by case. A statement asks this early for a name that it creates.</summary>
    public Task<List<string>> OtherSpellingsOnceAsync(string name, CancellationToken ct) =>
        OnceAsync(name, nameof(OtherSpellingsAsync), () => OtherSpellingsAsync(name, ct));

    /// <summary>
    /// Runs a write that may create a name, while nobody can create it in another case. Each creator stores a claim and then looks for
    /// those of others, so of two at least one sees the other. It withdraws and tries again, and then finds the other's dataset.
    /// </summary>
    /// <param name="name">The name.</param>
    /// <param name="write">The write.</param>
    /// <param name="ct">Stops the work.</param>
    /// <param name="isStaged">
    /// Whether it writes a file that waits for a commit. Thousands may wait beside it, so their folder is listed only if that matters.
    /// </param>
    /// <exception cref="StorageException">The name exists, or is being created, in another case.</exception>
    public async Task<T> CreateAsync<T>(string name, Func<Task<T>> write, CancellationToken ct, bool isStaged = false)
    {
        ObjectName.CheckSegment(name);
        if (await ExistsAsync(name, countsFiles: !isStaged, ct)) return await write();
        // Without a slash, a claim belongs to no dataset.
        var anySpelling = $".claim-{Hash(name.ToUpperInvariant())}-";
        var thisSpelling = $"{anySpelling}{Hash(name)}-";
        for (var attempt = 1; attempt <= ClaimAttempts; attempt++)
        {
            var path = $"{thisSpelling}{Guid.NewGuid():N}";
            var claim = await store.WriteAsync(DatasetFolders.Container, path, Stream.Null, WriteCondition.None, ct);
            try
            {
                // In this order: a rival withdraws its claim only after it has created its name.
                var claims = await LiveClaimsAsync(anySpelling, claim.LastModified, ct);
                var others = await OtherSpellingsAsync(name, ct);
                if (isStaged && others.Count > 0 && await ExistsAsync(name, ct)) return await write();
                EnsureNoOtherSpelling(name, others);
                if (claims.TrueForAll(other => other.StartsWith(thisSpelling, StringComparison.Ordinal))) return await write();
            }
            finally
            {
                var withdrawing = WithdrawAsync(path);
                await (relations?.AwaitOrDeferAsync(withdrawing) ?? withdrawing);
            }

            await Backoff.JitterAsync(attempt * 50, ct);
        }

        throw new StorageException($"A dataset whose name differs from '{name}' only by case is being created. Choose another name.");
    }

    private async Task<bool> ExistsAsync(string name, bool countsFiles, CancellationToken ct)
    {
        if (!ObjectName.IsSegment(name)) return false;
        var probe = await (relations?.ProbeAsync(name, ct) ?? RelationProbe.ReadAsync(store, name, ct));
        if (probe.IsOnlyReserved) return false;
        if (probe.HasLog || probe.ViewFile is not null) return true;
        return countsFiles && probe.HasObjects && await OnceAsync(name, nameof(IsTakenByFilesAsync), () => IsTakenByFilesAsync(name, ct));
    }

    private Task<T> OnceAsync<T>(string name, string question, Func<Task<T>> ask) => relations?.OnceAsync(name, question, ask) ?? ask();

    private async Task<bool> IsTakenByFilesAsync(string name, CancellationToken ct) =>
        await store.ListAsync(DatasetFolders.Container, $"{name}/", ct).AnyAsync(file => TakesName(file.Path), ct);

    // Files that wait for a commit do not, but settings do: a policy may be set before its dataset is written.
    private static bool TakesName(string path)
    {
        var isInHiddenFolder = path.Split('/') is [_, var folder, _, ..] && DatasetFolders.IsHidden(folder);
        return !(isInHiddenFolder || DatasetFolders.IsTableFile(path));
    }

    private static void EnsureNoOtherSpelling(string name, List<string> others)
    {
        if (others is not [var other, ..]) return;
        throw new StorageException(
            $"Cannot create '{name}': '{other}' exists, and SQL cannot tell names apart by case. Write '{other}', or choose another name.");
    }

    // A store lists only by exact prefixes, so this lists the folders for each case of the first letter.
    private async Task<List<string>> OtherSpellingsAsync(string name, CancellationToken ct)
    {
        var first = Rune.GetRuneAt(name, 0);
        var letters = new[] { first, Rune.ToUpperInvariant(first), Rune.ToLowerInvariant(first) }.Distinct();
        var folders = await Task.WhenAll(letters.Select(letter => store.ListFoldersAsync(DatasetFolders.Container, $"{letter}", ct)));
        var others = new List<string>();
        foreach (var other in folders.SelectMany(names => names).Order(StringComparer.Ordinal))
        {
            if (other != name && other.Equals(name, StringComparison.OrdinalIgnoreCase)
                && await new DatasetNames(store).ExistsAsync(other, ct))
                others.Add(other);
        }

        return others;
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

    private static string Hash(string name) => HexDigest.Of(name, 16);
}

/// <summary>A name may mean several datasets, whose names differ only by case.</summary>
internal sealed class AmbiguousNameException(string message) : StorageException(message);
