using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Pipeline.Streams;

/// <summary>Finds the partition key of a posted event.</summary>
internal interface IPostedKey
{
    /// <summary>The key of an event, given with its number in the request; empty if its value is null or empty.</summary>
    /// <exception cref="SpecException">The event needs a key, and has none.</exception>
    string Of(JsonElement body, int number);
}

/// <summary>A field that the request names, and that no source declares.</summary>
internal sealed record RequestedKey(string Field) : IPostedKey
{
    public string Of(JsonElement body, int number) =>
        RowChanges.Field(body, Field) is { ValueKind: JsonValueKind.String or JsonValueKind.Number } value
        && value.ToString() is { Length: > 0 and <= EventHubSender.LongestPartitionKey } key
            ? key
            : throw PostedEvents.Invalid($"Event {number} needs a string or a number of 1 to {EventHubSender.LongestPartitionKey} "
                + $"characters in its field '{Field}'.");
}

/// <summary>The partition key that a source or a stream declares. Events with equal values in its columns get equal keys.</summary>
/// <param name="Owner">The source or the stream, as messages call it.</param>
/// <param name="Columns">Those of its columns that are in the bodies of events.</param>
/// <param name="IsDebezium">Whether the columns are those of a changed row.</param>
internal sealed record DeclaredKey(string Owner, IReadOnlyList<StreamColumn> Columns, bool IsDebezium) : IPostedKey
{
    private readonly List<(StreamColumn Column, EventColumnType Type)> _parts =
    [
        .. Columns.OrderBy(FieldOf, StringComparer.OrdinalIgnoreCase)
            .Select(column => (column, EventColumnSchema.Read(column.Name, column.Type)!.Type)),
    ];

    /// <summary>Whether one of its columns is the partition key that the sender has given an event.</summary>
    public bool IsChosenBySender { get; private init; }

    /// <summary>Its fields, as messages list them.</summary>
    public string Fields => string.Join(", ", _parts.Select(part => FieldOf(part.Column)));

    /// <summary>Where its values are in an event, in their order in the key.</summary>
    public IEnumerable<IReadOnlyList<string>> Paths => _parts.Select(part => part.Column.Path);

    /// <summary>That of a spec; null if it has none, or cannot read JSON.</summary>
    public static DeclaredKey? Of(string owner, StreamSpec spec) => spec.Format.IsCsv ? null : Of(owner, spec, spec.PartitionKey);

    /// <summary>The key that some columns of a spec make; null for no columns.</summary>
    public static DeclaredKey? Of(string owner, StreamSpec spec, IReadOnlyList<string> columns)
    {
        if (columns.Count == 0) return null;
        // Posted events have no other properties, so those are null in all of them.
        return new DeclaredKey(owner, [.. spec.Columns.Where(column => IsInKey(column.Name))], spec.Format.IsDebezium)
        {
            IsChosenBySender = spec.Properties.Any(property => IsInKey(property.Key) && property.Value == EventProperties.PartitionKey),
        };

        bool IsInKey(string column) => columns.Contains(column, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>The key that keeps the promises of all who read a hub; null if there is none to keep.</summary>
    /// <param name="declared">What they declare.</param>
    /// <param name="field">The field that the request names; empty for none.</param>
    /// <param name="option">What names that field, for messages.</param>
    /// <exception cref="SpecException">The field would split a declared key, or they disagree.</exception>
    public static IPostedKey? Choose(IReadOnlyList<DeclaredKey> declared, string field, string option = "?partitionKey")
    {
        if (field.Length > 0) return ChooseField([.. declared.Where(key => !key.IsChosenBySender)], field, option);
        if (declared.FirstOrDefault(key => key.IsChosenBySender) is { } open)
            throw PostedEvents.Invalid($"The {open.Owner} reads each event's partition key. Name its field with {option}.");
        if (declared is not [var first, ..]) return null;
        return declared.FirstOrDefault(key => !key.IsSameAs(first)) is not { } other ? first : throw PostedEvents.Invalid(
            $"The {first.Owner} has the partition key ({first.Describe()}), but the {other.Owner} has ({other.Describe()}). "
            + $"Give both the same partition key or remove one, or name a field of both with {option}.");
    }

    public string Of(JsonElement body, int number)
    {
        var row = IsDebezium ? ChangedRow(body) : body;
        return Of([.. Paths.Select(path => TextOf(path.Aggregate(row, RowChanges.Field)))]);
    }

    /// <summary>The key of an event, given the text of its value at each of the <see cref="Paths"/>. It overwrites them.</summary>
    public string Of(Span<string> values)
    {
        for (var i = 0; i < values.Length; i++) values[i] = Spell(values[i], _parts[i].Type);
        var key = string.Join('|', values);
        return key.Length <= EventHubSender.LongestPartitionKey ? key
            : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)));
    }

    private static IPostedKey ChooseField(List<DeclaredKey> declared, string field, string option)
    {
        if (declared.Count == 0) return new RequestedKey(field);
        var parts = declared.ConvertAll(key => key.Only(field) ?? throw PostedEvents.Invalid(
            $"The {key.Owner} has the partition key ({key.Fields}), which '{field}' would split. Remove {option}."));
        // Sources that read the field with different types agree on its text.
        return parts.TrueForAll(parts[0].IsSameAs) ? parts[0] : new RequestedKey(field);
    }

    private static string FieldOf(StreamColumn column) => string.Join('.', column.Path);

    private static JsonElement ChangedRow(JsonElement body)
    {
        var change = RowChanges.Field(body, "payload") is { ValueKind: JsonValueKind.Object } payload ? payload : body;
        return RowChanges.Field(change, "after") is { ValueKind: JsonValueKind.Object } after ? after : RowChanges.Field(change, "before");
    }

    private static string TextOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null or JsonValueKind.Undefined => "",
        JsonValueKind.String => value.GetString()!,
        _ => value.GetRawText(),
    };

    // 7, 7.0 and "7" are one value of a BIGINT. Its key is the usual spelling, which other senders use too.
    private static string Spell(string text, EventColumnType type) => type switch
    {
        EventColumnType.BigInt when EventValues.TryWhole(Encoding.UTF8.GetBytes(text), out var whole) =>
            whole.ToString(CultureInfo.InvariantCulture),
        EventColumnType.Boolean when bool.TryParse(text, out var truth) => truth ? "true" : "false",
        EventColumnType.Decimal when decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var exact) =>
            exact.ToString("0.############################", CultureInfo.InvariantCulture),
        EventColumnType.Double or EventColumnType.Decimal when double.TryParse(text, CultureInfo.InvariantCulture, out var number) =>
            (number + 0.0).ToString(CultureInfo.InvariantCulture),
        EventColumnType.Timestamp when Encoding.UTF8.GetBytes(text) is var time
            && (EventValues.TryTimestamp(time, out var micros) || EpochTime.TryRead(time, out micros, out _)) =>
            micros.ToString(CultureInfo.InvariantCulture),
        _ => text,
    };

    private DeclaredKey? Only(string field) =>
        Columns.FirstOrDefault(column => FieldOf(column).Equals(field, StringComparison.OrdinalIgnoreCase)) is { } named
            ? new DeclaredKey(Owner, [named], IsDebezium) : null;

    private bool IsSameAs(DeclaredKey other) =>
        IsDebezium == other.IsDebezium && Describe().Equals(other.Describe(), StringComparison.OrdinalIgnoreCase);

    private string Describe() =>
        string.Join(", ", _parts.Select(part => $"{FieldOf(part.Column)} {part.Type.ToString().ToUpperInvariant()}"));
}
