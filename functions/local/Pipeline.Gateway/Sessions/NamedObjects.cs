namespace Pipeline.Gateway;

/// <summary>The prepared statements or the portals of a session. A new one without a name replaces the last.</summary>
/// <param name="kind">What they are called in errors.</param>
/// <param name="maxCount">How many there may be.</param>
/// <param name="unknown">The code for a name that is missing.</param>
/// <param name="duplicate">The code for a name that is taken.</param>
internal sealed class NamedObjects<T>(string kind, int maxCount, string unknown, string duplicate)
{
    private const long MaxSize = 128 << 20;

    private readonly Dictionary<string, (T Value, long Size)> _all = new(StringComparer.Ordinal);
    private long _size;

    public IEnumerable<string> Names => _all.Keys;

    public T Get(string name) =>
        _all.TryGetValue(name, out var found) ? found.Value : throw new PgException(unknown, $"There is no {kind} \"{name}\".");

    /// <summary>Adds one that takes about <paramref name="size"/> bytes.</summary>
    public void Add(string name, T value, long size)
    {
        if (name.Length == 0) Remove(name);
        size += name.Length;
        // The length of the one without a name is limited by that of a message.
        if (name.Length == 0) size = 0;
        if (_all.Count >= maxCount || _size + size > MaxSize)
            throw new PgException(SqlState.LimitExceeded, $"The session has too many {kind}s. Close some.");
        if (!_all.TryAdd(name, (value, size))) throw new PgException(duplicate, $"The {kind} \"{name}\" already exists.");
        _size += size;
    }

    public void Remove(string name)
    {
        if (!_all.Remove(name, out var found)) return;
        _size -= found.Size;
        (found.Value as IDisposable)?.Dispose();
    }

    public void RemoveAll(Func<T, bool> matches) => _all.Keys.Where(name => matches(_all[name].Value)).ToList().ForEach(Remove);

    public void Clear() => RemoveAll(_ => true);
}
