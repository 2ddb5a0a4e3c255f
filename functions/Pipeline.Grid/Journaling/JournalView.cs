using Pipeline.Grid.Log;
using Pipeline.Grid.State;

namespace Pipeline.Grid.Journaling;

/// <summary>What a busy instance decides on: a recent state of the log, with the entries of its own journal on top.</summary>
internal sealed class JournalView(string id, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly GridState _state = new();
    private readonly List<ReadOnlyMemory<byte>> _lines = [];
    private DateTimeOffset _now;
    private long _first;
    private long _version;
    private bool _isClosed;

    /// <summary>The size of the entries that the log may lack.</summary>
    public long PendingBytes { get; private set; }

    /// <summary>The position after the last entry.</summary>
    public long End
    {
        get { lock (_gate) return _first + _lines.Count; }
    }

    /// <summary>The entries that the log may lack.</summary>
    public JournalFile ToFile()
    {
        lock (_gate) return new JournalFile(new JournalHeader(_first), [.. _lines]);
    }

    /// <summary>Runs a query, which must emit nothing.</summary>
    /// <exception cref="JournalClosedException">It is closed.</exception>
    public T Read<T>(Func<GridTransaction, T> query)
    {
        lock (_gate) return query(Begin());
    }

    /// <summary>Runs a host's command, and appends its entries.</summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public T Execute<T>(string hostId, Func<GridTransaction, T> decide)
    {
        lock (_gate)
        {
            var transaction = Begin();
            var decided = decide(transaction);
            foreach (var entry in transaction.Events.Select(e => JournalEntry.Of(e, hostId, _state)).OfType<JournalEntry>()) Append(entry);
            return decided;
        }
    }

    /// <summary>Applies an entry, and appends it if it has an effect.</summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public void Add(JournalEntry entry)
    {
        lock (_gate)
        {
            var transaction = Begin();
            entry.Apply(transaction);
            if (transaction.Events.Count > 0) Append(entry);
        }
    }

    /// <summary>Moves to a state of the log, unless it has one of a higher version.</summary>
    public void Rebase(Snapshot log, long version)
    {
        lock (_gate)
        {
            if (version < _version || _isClosed) return;
            _version = version;
            log.CopyTo(_state);
            if (_state.Journals.Find(id) is not { IsRevoked: false } journal)
            {
                _isClosed = true;
                return;
            }
            _lines.RemoveRange(0, (int)(journal.Merged - _first));
            (_first, PendingBytes) = (journal.Merged, _lines.Sum(line => (long)line.Length));
            JournalCommands.Merge(Begin(), id, ToFile());
        }
    }

    /// <summary>Takes no more entries.</summary>
    public void Close()
    {
        lock (_gate) _isClosed = true;
    }

    private GridTransaction Begin()
    {
        if (_isClosed) throw new JournalClosedException();
        if (time.GetUtcNow() is var now && now > _now) _now = now;
        return new GridTransaction(_state, _now) { Journal = id };
    }

    private void Append(JournalEntry entry)
    {
        _lines.Add(JournalFile.LineOf(entry));
        PendingBytes += _lines[^1].Length;
    }
}
