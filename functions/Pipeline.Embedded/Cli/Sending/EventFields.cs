using System.Globalization;
using System.Text;
using System.Text.Json;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>Finds an event's partition key and time in its fields.</summary>
internal sealed class EventFields
{
    private readonly IPostedKey? _key;
    private readonly string? _time;
    private readonly StreamFormat _format;
    private readonly EventDecoder? _decoder;
    private readonly EventBatch _batch;
    private readonly int[] _columns;
    private readonly string[] _values;

    /// <param name="key">Where the key is; null for none.</param>
    /// <param name="time">The field with the time; null for none.</param>
    /// <param name="format">The format of the events.</param>
    /// <param name="names">For CSV, its columns in their order.</param>
    /// <exception cref="CliException">CSV lacks one of the fields.</exception>
    public EventFields(IPostedKey? key, string? time, StreamFormat format, List<string> names)
    {
        (_key, _time, _format) = (key, time, format);
        List<IReadOnlyList<string>> paths = key switch
        {
            DeclaredKey { IsDebezium: false } declared => [.. declared.Paths],
            RequestedKey requested => [PathOf(requested.Field)],
            _ => [],
        };
        _values = new string[paths.Count];
        if (time is not null) paths.Add(PathOf(time));
        if (format.Header) names = [.. paths.Select(path => path[0])];
        _columns = [.. paths.Select((path, index) => format.IsCsv ? Find(path[0]) : index)];
        var decoded = format.IsCsv ? names : paths.ConvertAll(path => path[^1]);
        var schema = decoded.ConvertAll(name => new EventColumnSchema(name, EventColumnType.Varchar));
        _batch = new EventBatch(schema);
        if (paths.Count == 0) return;
        _decoder = format.Delimiter is { } delimiter
            ? new CsvEventDecoder(schema, -1, names, (byte)delimiter, format.Header) : new JsonEventDecoder(schema, -1, paths);

        string[] PathOf(string field) => format.IsCsv ? [field] : field.Split('.');

        int Find(string field) => names.FindIndex(name => name.Equals(field, StringComparison.OrdinalIgnoreCase)) is >= 0 and var at ? at
            : throw new CliException(CliFault.InvalidInput($"The events have no column '{field}'.{NearestName.Hint(field, names)}"));
    }

    /// <summary>An event with its key and time. One that cannot be read has no key.</summary>
    /// <exception cref="CliException">It has no time, and needs one.</exception>
    public EventToSend Of(ReadOnlyMemory<byte> body, EventPlace where)
    {
        if (_key is null && _time is null) return new EventToSend(body, null);
        _batch.Discard();
        if (_decoder?.Decode(body.Span, _batch) is not { } fault) return new EventToSend(body, KeyOf(body), TimeOf(where));
        return _time is null ? new EventToSend(body, null)
            : throw new CliException(CliFault.InvalidInput($"{where} has no time '{_time}': {fault}."));
    }

    /// <summary>The events of a line. If it has several records, each may need another partition.</summary>
    public IEnumerable<EventToSend> OfLine(ReadOnlyMemory<byte> line, EventPlace where) =>
        _key is not null && line.Span is [(byte)'[', ..] && !_format.IsCsv && EventBodies.Records(line, _format) is [_, ..] records
            ? records.Select(record => Of(record, where)) : [Of(line, where)];

    private static string Shown(string text) => Rendering.Shown.Text(text.Length > 40 ? text[..40] + "…" : text);

    private static string? KeyOfChange(DeclaredKey key, ReadOnlyMemory<byte> body)
    {
        try
        {
            using var change = JsonDocument.Parse(body);
            return key.Of(change.RootElement, number: 0);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private string Text(int field) => Encoding.UTF8.GetString(_batch.Column(_columns[field]).BytesOf(0));

    private string? KeyOf(ReadOnlyMemory<byte> body)
    {
        if (_key is not DeclaredKey declared) return _key is not null && Text(0) is { Length: > 0 } requested ? requested : null;
        if (declared.IsDebezium) return KeyOfChange(declared, body);
        for (var i = 0; i < _values.Length; i++) _values[i] = Text(i);
        return declared.Of(_values);
    }

    private DateTimeOffset? TimeOf(EventPlace where)
    {
        if (_time is null) return null;
        var text = Text(_values.Length);
        const DateTimeStyles InUtc = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;
        if (DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, InUtc, out var time)) return time;
        // Numbers are milliseconds, as most programs write them that write no text.
        if (long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var milliseconds)
            && milliseconds is > -62_000_000_000_000 and < 62_000_000_000_000)
            return DateTimeOffset.FromUnixTimeMilliseconds(milliseconds);
        var what = text.Length == 0 ? $"no '{_time}'" : $"'{Shown(text)}' as its '{_time}', which is not a time";
        throw new CliException(CliFault.InvalidInput($"{where} has {what}; --speed needs it."));
    }
}

/// <summary>Where an event stands in its input. It becomes a string only for an error.</summary>
internal readonly record struct EventPlace(string Kind, long Number, string Input)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Kind} {Number} of {Input}";
}
