using BitFaster.Caching.Lru;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Finds the policies of data, and remembers them for a moment, as every read of a range asks.</summary>
/// <param name="store">The store without the rules.</param>
/// <param name="region">Where the app runs, and its event hubs are.</param>
/// <param name="time">The clock.</param>
internal sealed class PolicyStore(IObjectStore store, AppRegion region, TimeProvider time)
{
    /// <summary>For how long a policy is taken to be as it was. A change counts after that everywhere.</summary>
    public static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(2);

    private readonly ConcurrentLru<string, (PolicyFinding Found, long At)> _kept = new(capacity: 10_000);
    private readonly SharedRefreshes<(string Subject, long Changes), PolicyFinding> _refreshes = new(time, KeptFor);
    private readonly Lock _keeping = new();
    private long _changes;

    /// <summary>The policy of a subject, such as <c>datasets/flights</c>.</summary>
    /// <param name="subject">Container and name.</param>
    /// <param name="fresh">Whether to look even if it was looked at a moment ago.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async ValueTask<PolicyFinding> FindAsync(string subject, bool fresh, CancellationToken cancellationToken)
    {
        if (!fresh && _kept.TryGet(subject, out var kept) && time.GetElapsedTime(kept.At) < KeptFor)
            return kept.Found;
        if (!fresh && subject.Split('/', 2) is [DatasetFolders.Container, var dataset]
            && LakeListing.Of(dataset)?.ContainsKey($"{dataset}/{ResidencyPolicy.FileName}") == false)
            return PolicyFinding.None;
        return fresh ? await RefreshAsync(subject, cancellationToken) : await _refreshes.GetAsync(
            (subject, Volatile.Read(ref _changes)), () => RefreshAsync(subject, cancellationToken), cancellationToken);
    }

    private async Task<PolicyFinding> RefreshAsync(string subject, CancellationToken cancellationToken)
    {
        // The moment before the look: what is written during it may have been missed.
        var (at, changes) = (time.GetTimestamp(), Volatile.Read(ref _changes));
        var found = await ReadAsync(subject, cancellationToken);
        lock (_keeping)
        {
            // What this host has changed counts here at once, and a slow look does not undo a later one.
            if (changes == _changes && (!_kept.TryGet(subject, out var kept) || kept.At <= at))
                _kept.AddOrUpdate(subject, (found, at));
        }
        return found;
    }

    /// <summary>Whether there is anything of a subject besides its policy.</summary>
    public async Task<bool> HoldsDataAsync(string subject, CancellationToken cancellationToken)
    {
        var (container, name) = Split(subject);
        var hasVacantLog = container == DatasetFolders.Container
            && (await RelationProbe.ReadAsync(store, name, cancellationToken)).Unused is NameState.Vacant;
        var objects = hasVacantLog ? (await CopyPins.Of(store).ListOwnAsync(name, null, cancellationToken)).ToAsyncEnumerable()
            : store.ListAsync(container, $"{name}/", cancellationToken);
        await foreach (var found in objects)
        {
            if (hasVacantLog && DeltaPath.IsInLogFolder(found.Path))
                continue;
            if (found.Path != $"{name}/{ResidencyPolicy.FileName}" && found.Length > 0)
                return true;
        }
        return false;
    }

    /// <summary>Writes a policy.</summary>
    /// <exception cref="ConditionFailedException">There is another version than was asked for.</exception>
    public async Task<ObjectInfo> WriteAsync(string subject, ResidencyPolicy policy, WriteCondition condition, CancellationToken ct)
    {
        var (container, name) = Split(subject);
        using var json = new MemoryStream(policy.ToJson());
        var written = await store.WriteAsync(container, $"{name}/{ResidencyPolicy.FileName}", json, condition, ct);
        Forget(subject);
        return written;
    }

    /// <summary>Gives a subject the policy of its sources.</summary>
    /// <exception cref="ConditionFailedException">It has one.</exception>
    public async Task InheritAsync(string subject, ResidencyPolicy policy, CancellationToken ct)
    {
        var written = await WriteAsync(subject, policy, WriteCondition.IfAbsent, ct);
        if (written.Container == DatasetFolders.Container) await InheritedPolicy.MarkAsync(store, written, ct);
    }

    /// <summary>Takes a policy away.</summary>
    public async Task DeleteAsync(string subject, CancellationToken cancellationToken)
    {
        var (container, name) = Split(subject);
        await store.DeleteAsync(container, $"{name}/{ResidencyPolicy.FileName}", cancellationToken);
        Forget(subject);
    }

    private void Forget(string subject)
    {
        lock (_keeping)
        {
            _changes++;
            _kept.TryRemove(subject, out _);
        }
    }

    private async Task<PolicyFinding> ReadAsync(string subject, CancellationToken cancellationToken)
    {
        var (container, name) = Split(subject);
        var path = $"{name}/{ResidencyPolicy.FileName}";
        if (await LookAsync(container, path, cancellationToken) is not { } file)
            return PolicyFinding.None;
        if (file.Length > ResidencyPolicy.MaxBytes)
            return new PolicyFinding(null, file.ETag, $"it is {ByteSize.Format(file.Length)}; the limit is {ByteSize.Format(ResidencyPolicy.MaxBytes)}");
        try
        {
            return await store.TryReadAllAsync(container, path, cancellationToken) is { } json ? new PolicyFinding(ResidencyPolicy.Parse(json), file.ETag, null) : PolicyFinding.None;
        }
        catch (SpecException e)
        {
            return new PolicyFinding(null, file.ETag, e.Message.TrimEnd('.'));
        }
    }

    private async Task<ObjectInfo?> LookAsync(string container, string path, CancellationToken cancellationToken)
    {
        try
        {
            return await store.FindAsync(container, path, cancellationToken);
        }
        catch (InvalidObjectNameException)
        {
            return null; // What cannot be named is not there; whoever reads the spec says so.
        }
    }

    // Apps that share a store have hubs of their own, which may have the same names.
    private (string Container, string Name) Split(string subject)
    {
        var slash = subject.IndexOf('/', StringComparison.Ordinal);
        var (container, name) = (subject[..slash], subject[(slash + 1)..]);
        return (container, DataUse.IsHub(subject) ? $"{region.Name ?? "unknown"}/{name}" : name);
    }
}
