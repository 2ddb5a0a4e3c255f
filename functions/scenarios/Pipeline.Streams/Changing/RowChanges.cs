using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>
/// Turns Debezium's change events into records for the JSON decoder: one that retracts the row before, and one that adds the row after.
/// Each looks like an event with its row under <c>after</c>, and has a mark that says which it is. Safe for use by several threads.
/// </summary>
internal sealed class RowChanges
{
    /// <summary>The field of a record that is true if its row is retracted.</summary>
    public const string Mark = SplitNames.Prefix + "gone";

    public const string Before = "before";
    public const string After = "after";

    /// <summary>The fault of a TRUNCATE. Streams that can apply one look for it.</summary>
    public const string Truncate = "the table was truncated (TRUNCATE), which a temporal join cannot apply";

    private const string Payload = "payload";

    private const string FullImages = "With PostgreSQL, set REPLICA IDENTITY FULL for the table";
    private const string FullImagesOrKey = $"{FullImages}; or use the format debezium with a 'primaryKey'";

    private static readonly byte[] s_gone = Encoding.UTF8.GetBytes($"\"{Mark}\":true,");
    private static readonly byte[] s_new = Encoding.UTF8.GetBytes($"\"{Mark}\":false,");

    private readonly bool _isWrapped;
    private readonly ChangelogKind _kind;
    private readonly bool _hasKey;
    private readonly List<string> _fields;
    private readonly List<string> _keyFields;
    private readonly DebeziumValues _values;

    /// <param name="spec">The stream, with paths from the top of a record.</param>
    /// <param name="isWrapped">Whether these paths start with <c>payload</c>.</param>
    public RowChanges(StreamSpec spec, bool isWrapped)
    {
        (_isWrapped, _kind, _hasKey) = (isWrapped, spec.Rules.Changelog, spec.Rules.PrimaryKey.Count > 0);
        var depth = isWrapped ? 2 : 1;
        var columns = spec.Columns.Where(c => ImageOf(c.Path, isWrapped) is not null)
            .Select(c => c with { Path = [.. c.Path.Skip(depth)] }).ToList();
        _fields = [.. columns.Select(c => c.Path[0]).Distinct(StringComparer.OrdinalIgnoreCase)];
        _keyFields = [.. columns.Where(c => spec.Rules.PrimaryKey.Contains(c.Name, StringComparer.OrdinalIgnoreCase))
            .Select(c => c.Path[0])];
        _values = new DebeziumValues(columns, spec.Pseudonyms, isDeclared: _kind == ChangelogKind.Declared, _hasKey);
    }

    /// <summary>The row image that a path leads into; null for paths to other places.</summary>
    public static string? ImageOf(IReadOnlyList<string> path, bool isWrapped) => (isWrapped, path) switch
    {
        (true, [Payload, Before or After, _, ..]) => path[1],
        (false, [Before or After, _, ..]) => path[0],
        _ => null,
    };

    /// <summary>All places in an event from which a column's value may come, or which hold another version of it.</summary>
    public IEnumerable<IReadOnlyList<string>> PathsOf(IReadOnlyList<string> path)
    {
        if (ImageOf(path, _isWrapped) is null) return [];
        var inRow = path.Skip(_isWrapped ? 2 : 1).ToList();
        return [[Before, .. inRow], [After, .. inRow], [Payload, Before, .. inRow], [Payload, After, .. inRow]];
    }

    /// <summary>The records of an event, or the event with the reason why it cannot be applied. None if no row has changed.</summary>
    public IReadOnlyList<(ReadOnlyMemory<byte> Body, string? Fault)> Of(ReadOnlyMemory<byte> body)
    {
        // A delete is followed by a tombstone, for Kafka's log compaction.
        if (PrimaryKey.IsTombstone(body.Span)) return [];
        try
        {
            using var document = JsonDocument.Parse(body);
            return document.RootElement.ValueKind == JsonValueKind.Object ? Of(body, document.RootElement) : [(body, null)];
        }
        catch (InvalidDataException e)
        {
            return [(body, e.Message)];
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return [(body, e is JsonException || _kind == ChangelogKind.None ? null : "the event contains invalid Unicode")];
        }
    }

    private IReadOnlyList<(ReadOnlyMemory<byte> Body, string? Fault)> Of(ReadOnlyMemory<byte> body, JsonElement root)
    {
        var payload = default(JsonElement);
        var hasPayload = (_isWrapped || _kind == ChangelogKind.Declared) && root.TryGetProperty(Payload, out payload);
        if (hasPayload && payload.ValueKind == JsonValueKind.Null) return [];
        var change = hasPayload ? payload : _isWrapped ? default : root;
        var (before, after) = (Field(change, Before), Field(change, After));
        var (hasBefore, hasAfter) = (before.ValueKind == JsonValueKind.Object, after.ValueKind == JsonValueKind.Object);
        var encodings = _values.EncodingsOf(hasPayload ? Field(root, "schema") : default);
        var operation = Field(change, "op") is { ValueKind: JsonValueKind.String } op ? op.GetString() : null;

        if (_kind == ChangelogKind.None) return encodings.Count > 0 && (hasBefore || hasAfter) ? [Record([], false)] : [(body, null)];
        // A dead letter that was sent again.
        if (root.TryGetProperty(Mark, out var mark) && hasAfter)
            return [Record(mark.ValueKind == JsonValueKind.True ? s_gone : s_new, false)];
        return (hasBefore, hasAfter, operation) switch
        {
            (true, true, _) when _hasKey && !ChangesKey(before, after) => [Record(s_new, false)],
            (true, _, _) when !_hasKey && !hasAfter && HasOnlyKey(before) =>
                [(body, $"the row was deleted, but the event seems to contain only its key. {FullImagesOrKey}")],
            (true, true, _) => [Record(s_gone, true), Record(s_new, false)],
            (true, false, _) => [Record(s_gone, true)],
            (false, true, "u") when !_hasKey =>
                [(body, $"the row was updated, but the event does not contain its previous values. {FullImagesOrKey}")],
            (false, true, _) => [Record(s_new, false)],
            (_, _, "m") => [], // A logical decoding message.
            (_, _, "d") when _hasKey && _keyFields.Count == 0 => [], // Its tombstone follows.
            (_, _, "t") => [(body, Truncate)],
            _ => [(body, $"the event has no {Before} or {After} row")],
        };

        (ReadOnlyMemory<byte>, string?) Record(byte[] start, bool isSwapped)
        {
            var record = new ArrayBufferWriter<byte>(JsonMarshal.GetRawUtf8Value(_isWrapped ? root : change).Length + 128);
            record.Write("{"u8);
            record.Write(start);
            if (_isWrapped)
            {
                CopyFields(root, Payload, Payload, record);
                record.Write("\"payload\":{"u8);
            }

            CopyFields(change, Before, After, record);
            record.Write("\"after\":"u8);
            _values.Write(isSwapped ? before : after, isSwapped ? default : before, encodings, record);
            record.Write(",\"before\":"u8);
            if (_kind == ChangelogKind.None) _values.Write(before, default, encodings, record);
            else record.Write(DebeziumValues.Raw(isSwapped ? after : before));
            record.Write(_isWrapped ? "}}"u8 : "}"u8);
            return (record.WrittenMemory, null);
        }
    }

    /// <summary>A field of an object; undefined if it is no object or has no such field.</summary>
    public static JsonElement Field(JsonElement parent, string name)
    {
        if (parent.ValueKind != JsonValueKind.Object) return default;
        if (parent.TryGetProperty(name, out var exact)) return exact;
        return parent.EnumerateObject().Where(p => p.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
            .Select(p => p.Value).FirstOrDefault();
    }

    private static void CopyFields(JsonElement parent, string except, string alsoExcept, ArrayBufferWriter<byte> record)
    {
        foreach (var field in parent.EnumerateObject())
        {
            if (IsNamed(field, except) || IsNamed(field, alsoExcept) || field.NameEquals(Mark)) continue;
            DebeziumValues.WriteName(field, record);
            record.Write(DebeziumValues.Raw(field.Value));
            record.Write(","u8);
        }

        static bool IsNamed(JsonProperty field, string name) => Ascii.EqualsIgnoreCase(JsonMarshal.GetRawUtf8PropertyName(field), name);
    }

    private bool ChangesKey(JsonElement before, JsonElement after) =>
        _keyFields.TrueForAll(name => Field(before, name).ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null))
        && _keyFields.Exists(name => !DebeziumValues.Raw(Field(before, name)).SequenceEqual(DebeziumValues.Raw(Field(after, name))));

    // By default PostgreSQL logs only the key of a deleted row. Debezium fills in the rest: null, or 0 and "" in NOT NULL columns. Which
    // fields are the key is not in the event, so this goes by how few have a value.
    private bool HasOnlyKey(JsonElement row)
    {
        var read = _fields.ConvertAll(name => Field(row, name));
        var all = row.EnumerateObject().Select(p => p.Value).Concat(read.Where(v => v.ValueKind == JsonValueKind.Undefined)).ToList();
        var (blank, filled) = (all.Count(IsBlank), all.Count(v => !IsBlank(v)));
        var isSuspect = read.Exists(IsNull) || (blank > 1 && read.Exists(IsBlank));
        return isSuspect && (filled <= 1 || (filled <= blank && read.TrueForAll(IsBlank)));

        static bool IsNull(JsonElement value) => value.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null;

        static bool IsBlank(JsonElement value) => IsNull(value) || DebeziumValues.Raw(value) is var raw && (raw.SequenceEqual("0"u8)
            || raw.SequenceEqual("0.0"u8) || raw.SequenceEqual("\"\""u8) || raw.SequenceEqual("false"u8) || raw.SequenceEqual("\"AA==\""u8)
            || raw.StartsWith("\"1970-01-01T00:00:00"u8));
    }
}
