using System.Buffers;
using System.Text;
using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>
/// Events that say how the rows of a table change, as Debezium sends them: with the row before and the row after. Totals over the row after are to be those of the
/// table as it is now, so what was there before has to be taken away from them. Each event becomes a record for either row, which looks like an event
/// whose row after it is, with a mark.
/// </summary>
internal sealed class RowChanges
{
    private const string Before = "before";
    private const string After = "after";
    private const string Payload = "payload";

    private static readonly byte[] s_gone = Encoding.UTF8.GetBytes($"\"{Retractions.Gone}\":true,");
    private static readonly byte[] s_new = Encoding.UTF8.GetBytes($"\"{Retractions.Gone}\":false,");
    private static readonly byte[] s_before = "\"before\":"u8.ToArray();
    private static readonly byte[] s_after = "\"after\":"u8.ToArray();

    // Where the change is in an event: at the top, or beside its schema.
    private readonly bool _hasSchema;

    private RowChanges(bool hasSchema) => _hasSchema = hasSchema;

    /// <summary>The spec of a stream whose totals follow rows that change; null where its columns are not those of such rows, or it looks at the row before by itself.</summary>
    public static StreamSpec? Follow(StreamSpec spec)
    {
        if (spec.Format.IsCsv) return null;
        foreach (var hasSchema in (bool[])[false, true])
        {
            if (!Has(After) || Has(Before)) continue;
            return spec with
            {
                Format = spec.Format with { Rows = new RowChanges(hasSchema) },
                Columns = [.. spec.Columns, new StreamColumn(Retractions.Gone, "BOOLEAN", [Retractions.Gone])],
                Deduplicate = spec.Deduplicate is { } deduplicate ? deduplicate with { By = [.. deduplicate.By, Retractions.Gone] } : null,
            };

            bool Has(string row) => spec.Columns.Any(c => hasSchema ? c.Path is [Payload, var inner, _, ..] && inner == row : c.Path is [var first, _, ..] && first == row);
        }

        return null;
    }

    /// <summary>Where the row before has the value that a path finds in the row after; null for paths to other places.</summary>
    public IReadOnlyList<string>? PathBefore(IReadOnlyList<string> path)
    {
        var at = _hasSchema ? 1 : 0;
        return path.Count > at + 1 && path[at] == After ? [.. path.Take(at), Before, .. path.Skip(at + 1)] : null;
    }

    /// <summary>The records of an event, each with the reason if it cannot be followed. There are none where no row has changed.</summary>
    public IReadOnlyList<(ReadOnlyMemory<byte> Body, string? Fault)> Of(ReadOnlyMemory<byte> body)
    {
        // A row that is deleted is followed by an event without a body, for Kafka to clean up by.
        var text = body.Span.Trim(" \r\n\t"u8);
        if (text.IsEmpty || text.SequenceEqual("null"u8)) return [];
        Change change;
        try
        {
            change = Read(body.Span);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return [(body, null)]; // Whoever reads it next says what is wrong with it.
        }

        return (change.HasBefore, change.HasAfter, change.Operation) switch
        {
            _ when change.IsMarked => [(body, null)],
            (true, true, _) => [(Record(body, change, isGone: true), null), (Record(body, change, isGone: false), null)],
            (true, false, _) => [(Record(body, change, isGone: true), null)],
            (false, true, "u") => [(body,
                "the row was updated, but the event does not contain its previous values. "
                + "With PostgreSQL, set REPLICA IDENTITY FULL for the table")],
            (false, true, _) => [(body, null)],
            (_, _, "m") => [], // A message of the database's users.
            (_, _, "t") => [(body, "the table was truncated (TRUNCATE), and the event does not list the deleted rows")],
            _ => [(body, $"the event has no {Before} or {After} row")],
        };
    }

    private Change Read(ReadOnlySpan<byte> body)
    {
        var change = new Change();
        var reader = new Utf8JsonReader(body);
        if (reader.Read() && reader.TokenType == JsonTokenType.StartObject)
        {
            change.Start = (int)reader.BytesConsumed;
            ReadFields(ref reader, ref change, !_hasSchema);
        }

        return change;
    }

    private static void ReadFields(ref Utf8JsonReader reader, ref Change change, bool isChange)
    {
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = (int)reader.TokenStartIndex..(int)reader.BytesConsumed;
            var isBefore = isChange && reader.ValueTextEquals(Before);
            var isAfter = isChange && reader.ValueTextEquals(After);
            var isOperation = isChange && reader.ValueTextEquals("op");
            var isPayload = !isChange && reader.ValueTextEquals(Payload);
            change.IsMarked |= reader.ValueTextEquals(Retractions.Gone);
            reader.Read();
            if (isPayload && reader.TokenType == JsonTokenType.StartObject)
            {
                ReadFields(ref reader, ref change, isChange: true);
                continue;
            }

            if (isBefore) (change.Before, change.HasBefore) = (name, reader.TokenType != JsonTokenType.Null);
            if (isAfter) (change.After, change.HasAfter) = (name, reader.TokenType != JsonTokenType.Null);
            if (isOperation && reader.TokenType == JsonTokenType.String) change.Operation = reader.GetString()!;
            reader.Skip();
        }
    }

    // The event with a mark. Of a row that is gone, the two rows have each other's names.
    private static ReadOnlyMemory<byte> Record(ReadOnlyMemory<byte> body, Change change, bool isGone)
    {
        var record = new ArrayBufferWriter<byte>(body.Length + 32);
        var text = body.Span;
        var copied = change.Start;
        record.Write(text[..copied]);
        record.Write(isGone ? s_gone : s_new);
        if (isGone)
        {
            (Range Name, byte[] Other)[] names = [(change.Before, s_after), (change.After, s_before)];
            foreach (var (name, other) in names.Where(n => n.Name.End.Value > 0).OrderBy(n => n.Name.Start.Value))
            {
                record.Write(text[copied..name.Start.Value]);
                record.Write(other);
                copied = name.End.Value;
            }
        }

        record.Write(text[copied..]);
        return record.WrittenMemory;
    }

    // Where its parts are. Names are with their colons.
    private struct Change()
    {
        public int Start;
        public Range Before;
        public Range After;
        public bool HasBefore;
        public bool HasAfter;
        public string Operation = "";
        public bool IsMarked;
    }
}
