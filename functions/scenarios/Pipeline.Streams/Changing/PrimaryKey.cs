using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>The columns of a batch that identify a row of a keyed table, and the tombstones that delete one.</summary>
internal sealed class PrimaryKey
{
    private readonly EventBatch _batch;
    private readonly EventColumn[] _columns;
    private readonly EventColumn _deleted;
    private readonly int _bodyColumns;

    /// <param name="spec">A stream with a primary key.</param>
    /// <param name="batch">The partition's batch.</param>
    public PrimaryKey(StreamSpec spec, EventBatch batch)
    {
        (_batch, _bodyColumns) = (batch, spec.Columns.Count);
        _columns = [.. batch.Columns.Where(c => spec.Rules.PrimaryKey.Contains(c.Name, StringComparer.OrdinalIgnoreCase))];
        _deleted = batch.Columns.Last(c => c.Name == Retractions.Gone);
        IsInProperties = !batch.Columns.Take(_bodyColumns).Intersect(_columns).Any();
    }

    /// <summary>Whether an event without a body has a key.</summary>
    public bool IsInProperties { get; }

    /// <summary>Whether the event that was appended last deletes its row.</summary>
    public bool IsDelete => _deleted.BytesOf(_batch.Count) is var value && (value is [1] || value.SequenceEqual("true"u8));

    /// <summary>Whether a body is empty, or JSON's null.</summary>
    public static bool IsTombstone(ReadOnlySpan<byte> body) =>
        body.IsEmpty || body.Trim(" \r\n\t"u8) is var text && text.SequenceEqual("null"u8);

    /// <summary>Appends nulls for the body of a tombstone.</summary>
    /// <returns>Null, or why it cannot be applied.</returns>
    public string? AppendTombstone()
    {
        for (var i = 0; i < _bodyColumns; i++) _batch.Columns[i].AppendNull();
        return IsInProperties ? null
            : "the event is a tombstone, but the primary key is read from the body. Read it from 'properties', such as x-opt-kafka-key";
    }

    /// <summary>Checks the event whose body and properties were appended last, and marks it if it is a tombstone.</summary>
    /// <returns>Null, or why it cannot be applied.</returns>
    public string? Complete(bool isTombstone)
    {
        foreach (var column in _columns)
        {
            if (!column.IsValid(_batch.Count)) return $"the event has no value for '{column.Name}', which is in the primary key";
        }

        if (isTombstone) MarkTombstone();
        return null;
    }

    /// <summary>Marks the event whose body and properties were appended last as a delete.</summary>
    public void MarkTombstone()
    {
        _deleted.Truncate(_batch.Count);
        if (_deleted.Type == EventColumnType.Boolean) _deleted.Append(true);
        else _deleted.Append("true"u8);
    }
}
