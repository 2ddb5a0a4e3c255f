namespace Pipeline.Grid.State;

/// <summary>
/// Immutable rows by key. Every change goes through <see cref="Set"/>, which keeps the table's indexes and, within a transaction, what
/// the row was before: taking a transaction back is setting the old rows again.
/// </summary>
internal sealed class Table<TKey, TRow>(Action<TRow?, TRow?>? changed = null)
    where TKey : notnull
    where TRow : class
{
    private readonly Dictionary<TKey, TRow> _rows = [];

    // Every merge of a journal resets its tables, and would allocate a set of all their keys.
    private readonly HashSet<TKey> _retained = [];
    private Dictionary<TKey, TRow?>? _before;

    public int Count => _rows.Count;

    public IReadOnlyCollection<TRow> Rows => _rows.Values;

    public TRow? Find(TKey key) => _rows.GetValueOrDefault(key);

    /// <summary>Puts a row, or removes it where <paramref name="row"/> is null.</summary>
    public void Set(TKey key, TRow? row)
    {
        var old = Find(key);
        _before?.TryAdd(key, old);
        Put(key, old, row);
    }

    /// <summary>Makes these its only rows. The indexes are updated only for those that differ.</summary>
    public void Reset(IReadOnlyCollection<TRow> rows, Func<TRow, TKey> keyOf)
    {
        foreach (var row in rows.Where(row => !ReferenceEquals(row, Find(keyOf(row)))))
            Set(keyOf(row), row);
        if (Count == rows.Count) return;
        _retained.UnionWith(rows.Select(keyOf));
        foreach (var key in _rows.Keys.Where(key => !_retained.Contains(key)).ToList())
            Set(key, null);
        _retained.Clear();
    }

    public void Begin() => _before = [];

    public void Commit() => _before = null;

    public void Undo()
    {
        var before = _before ?? [];
        _before = null;
        foreach (var (key, row) in before)
            Put(key, Find(key), row);
    }

    private void Put(TKey key, TRow? old, TRow? row)
    {
        if (row is null)
            _rows.Remove(key);
        else
            _rows[key] = row;
        changed?.Invoke(old, row);
    }
}
