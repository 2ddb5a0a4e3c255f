using Pipeline.Grid.State;

namespace Pipeline.Grid.Journaling;

/// <summary>What an instance decides on: a recent state of the log, with the entries and the leases of its journal on top.</summary>
internal sealed class JournalView
{
    private readonly Lock _gate = new();
    private readonly GridState _state = new();
    private readonly List<(JournalEntry Entry, ReadOnlyMemory<byte> Line)> _pending = [];
    private readonly LeaseTable _leases;
    private readonly TimeProvider _time;
    private DateTimeOffset _now;
    private long _first;
    private long _logPosition;

    public JournalView(TimeProvider time) => (_time, _leases) = (time, new LeaseTable(_state));

    /// <summary>The size of the entries that the log may lack.</summary>
    public long PendingBytes { get; private set; }

    public bool IsClosed { get; private set; }

    /// <summary>Grows with each entry, and with each change of its leases and claims.</summary>
    public long Revision
    {
        get { lock (_gate) return _first + _pending.Count + _leases.Revision; }
    }

    public bool IsEmpty
    {
        get { lock (_gate) return _pending.Count + _leases.Leases.Count + _leases.Claims.Count == 0; }
    }

    public bool SeesOtherLeases
    {
        get { lock (_gate) return _leases.SeesOtherLeases; }
    }

    /// <summary>What its file should have, the position after its last entry, and its <see cref="Revision"/>.</summary>
    /// <exception cref="JournalClosedException">It is closed.</exception>
    public (JournalFile File, long End, long Revision) ToFile()
    {
        lock (_gate)
        {
            var header = new JournalHeader(Begin().Now, _logPosition)
            {
                Leases = JournalHeader.ByJob(_leases.Leases),
                Claims = JournalHeader.ByJob(_leases.Claims),
            };
            return (new JournalFile(header, [.. _pending.Select(one => one.Line)]), _first + _pending.Count, Revision);
        }
    }

    /// <summary>Runs a query, which must emit nothing.</summary>
    /// <inheritdoc cref="ToFile" path="/exception"/>
    public T Read<T>(Func<GridTransaction, T> query) => UseLeases((transaction, _) => query(transaction));

    /// <summary>Reads or changes the leases. It must emit nothing.</summary>
    /// <inheritdoc cref="ToFile" path="/exception"/>
    public T UseLeases<T>(Func<GridTransaction, LeaseTable, T> use)
    {
        lock (_gate) return use(Begin(), _leases);
    }

    /// <summary>Changes the leases. Once it is closed, that has no effect.</summary>
    public void UpdateLeases(Action<LeaseTable> update)
    {
        lock (_gate) update(_leases);
    }

    /// <summary>Runs a host's command, and appends its entries.</summary>
    /// <inheritdoc cref="ToFile" path="/exception"/>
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

    /// <summary>Applies an entry of another journal, and appends it if it has an effect.</summary>
    /// <inheritdoc cref="ToFile" path="/exception"/>
    public void Add(JournalEntry entry)
    {
        lock (_gate)
        {
            var transaction = Begin();
            entry.Apply(transaction);
            if (transaction.Events.Count > 0) Append(entry);
        }
    }

    /// <summary>Moves to a later state of the log.</summary>
    /// <inheritdoc cref="ToFile" path="/exception"/>
    public void Rebase(GridState log, long position)
    {
        lock (_gate)
        {
            var transaction = Begin();
            if (position == _logPosition) return;
            _logPosition = position;
            _state.Reset(log.Jobs.Rows, log.Units.Rows, log.Hosts.Rows, log.Versions.Rows, log.Shares.Rows, log.Bans.Rows);
            JournalEntry.Merge(transaction, _pending.ConvertAll(one => one.Entry));
            _leases.MarkAll();
        }
    }

    /// <summary>The pending entries before a position.</summary>
    public List<JournalEntry> EntriesBefore(long position)
    {
        lock (_gate) return [.. _pending.Take((int)(position - _first)).Select(one => one.Entry)];
    }

    /// <summary>Forgets entries that its state of the log has.</summary>
    public void RemoveEntriesBefore(long position)
    {
        lock (_gate)
        {
            _pending.RemoveRange(0, (int)(position - _first));
            (_first, PendingBytes) = (position, _pending.Sum(one => (long)one.Line.Length));
        }
    }

    /// <summary>Takes no more entries.</summary>
    public void Close()
    {
        lock (_gate) IsClosed = true;
    }

    private GridTransaction Begin()
    {
        if (IsClosed) throw new JournalClosedException();
        if (_time.GetUtcNow() is var now && now > _now) _now = now;
        return new GridTransaction(_state, _now) { Journal = LeaseTable.Own };
    }

    private void Append(JournalEntry entry)
    {
        _pending.Add((entry, JournalFile.LineOf(entry)));
        PendingBytes += _pending[^1].Line.Length;
    }
}
