using System.Globalization;
using System.Text;
using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>How the events of a hub are written, and the columns that they have.</summary>
/// <param name="Format">JSON or CSV.</param>
/// <param name="Columns">The columns.</param>
internal sealed record EventShape(StreamFormat Format, IReadOnlyList<StreamColumn> Columns)
{
    private const int MostColumns = 300;

    /// <summary>What the events themselves show. A column takes every value that they have: a text where nothing else does.</summary>
    /// <param name="events">Some events, at least one.</param>
    /// <param name="known">What earlier ones have shown: its columns stay, with types that take the new values too.</param>
    public static EventShape Of(IEnumerable<StreamEvent> events, EventShape? known = null)
    {
        var bodies = events.Select(e => e.Body).ToList();
        if (known?.Format.IsCsv != true && ReadJson(bodies, known) is { Columns.Count: > 0 } json) return json;
        return ReadCsv(bodies, known);
    }

    /// <summary>The spec of a stream that reads such events.</summary>
    public StreamSpec ToSpec(string hub) =>
        new(hub, Format, Columns, null, [], [], "", null, new StreamStart(), WatermarkSpec.Default, LateSpec.Default, null, StreamStateSpec.Default);

    private static EventShape ReadJson(List<ReadOnlyMemory<byte>> bodies, EventShape? known)
    {
        var types = new Types(known);
        foreach (var record in bodies.SelectMany(b => EventBodies.Records(b, StreamFormat.Json) ?? [b]))
        {
            try
            {
                using var document = JsonDocument.Parse(record);
                if (document.RootElement.ValueKind != JsonValueKind.Object) continue;
                foreach (var field in document.RootElement.EnumerateObject()) types.Add(field.Name, TypeOf(field.Value));
            }
            catch (JsonException)
            {
                // Others say what the columns are.
            }
        }

        return new EventShape(StreamFormat.Json, types.Columns);
    }

    private static EventShape ReadCsv(List<ReadOnlyMemory<byte>> bodies, EventShape? known)
    {
        var delimiter = known?.Format.Delimiter ?? CsvQuoting.DetectSeparator(CsvRecords(bodies, ',').FirstOrDefault() ?? "");
        var records = CsvRecords(bodies, delimiter).ToList();
        if (records.Count == 0) return known ?? new EventShape(new StreamFormat(',', false), [new StreamColumn("column0", "VARCHAR", ["column0"])]);
        var first = CsvQuoting.Split(records[0], delimiter);
        // Each event of a sender that writes names begins with the same line of them.
        var header = known?.Format.Header ?? (records.Count > bodies.Count && first.TrueForAll(f => TypeOf(f) == "VARCHAR"));
        var names = known?.Columns.Select(c => c.Name).ToList() ?? (header ? first : [.. first.Select((_, i) => $"column{i}")]);
        var types = new Types(known);
        foreach (var record in records.Where(r => !header || r != records[0]))
        {
            foreach (var (name, value) in names.Zip(CsvQuoting.Split(record, delimiter)))
                types.Add(name, value.Length == 0 ? null : TypeOf(value));
        }

        return new EventShape(new StreamFormat(delimiter, header), types.Columns);
    }

    private static IEnumerable<string> CsvRecords(List<ReadOnlyMemory<byte>> bodies, char delimiter) =>
        from body in bodies
        from record in EventBodies.Records(body, new StreamFormat(delimiter, false)) ?? [body]
        select Encoding.UTF8.GetString(record.Span).TrimEnd('\r', '\n');

    private static string? TypeOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => null,
        JsonValueKind.True or JsonValueKind.False => "BOOLEAN",
        JsonValueKind.Number => value.TryGetInt64(out _) ? "BIGINT" : "DOUBLE",
        JsonValueKind.String => OfTime(Encoding.UTF8.GetBytes(value.GetString()!)) ?? "VARCHAR",
        _ => "VARCHAR",
    };

    private static string TypeOf(string value) =>
        long.TryParse(value, CultureInfo.InvariantCulture, out _) ? "BIGINT"
        : double.TryParse(value, CultureInfo.InvariantCulture, out _) ? "DOUBLE"
        : OfTime(Encoding.UTF8.GetBytes(value)) ?? "VARCHAR";

    private static string? OfTime(ReadOnlySpan<byte> text) => EventValues.TryDate(text, out _) ? "DATE" : EventValues.TryTimestamp(text, out _) ? "TIMESTAMP" : null;

    /// <summary>Names in the order in which they came, each with the type that takes all of its values.</summary>
    private sealed class Types(EventShape? known)
    {
        private readonly List<string> _names = [.. known?.Columns.Select(c => c.Name) ?? []];
        private readonly Dictionary<string, string?> _types = known?.Columns.ToDictionary(c => c.Name, c => (string?)c.Type, StringComparer.OrdinalIgnoreCase) ?? new(StringComparer.OrdinalIgnoreCase);

        public IReadOnlyList<StreamColumn> Columns => [.. _names.Select(n => new StreamColumn(n, _types[n] ?? "VARCHAR", [n]))];

        public void Add(string name, string? type)
        {
            if (_types.TryGetValue(name, out var before)) _types[name] = Common(before, type);
            else if (known is null && _names.Count < MostColumns && !IsTaken(name))
            {
                _names.Add(name);
                _types.Add(name, type);
            }
        }

        private static string? Common(string? a, string? b) =>
            a is null || a == b ? b : b is null ? a : (a, b) is ("BIGINT", "DOUBLE") or ("DOUBLE", "BIGINT") ? "DOUBLE" : "VARCHAR";

        // Every stream has columns of these names, and the planner some of its own.
        private static bool IsTaken(string name) => name.Length == 0 || name.StartsWith(SplitNames.Prefix, StringComparison.OrdinalIgnoreCase)
            || string.Equals(name, EventBatch.EnqueuedTimeColumn, StringComparison.OrdinalIgnoreCase) || string.Equals(name, EventBatch.SequenceNumberColumn, StringComparison.OrdinalIgnoreCase);
    }
}
