using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Reads the fields of a stream's spec, except for its sinks, and finds everything that can be found without looking elsewhere.</summary>
internal static class StreamSpecReader
{
    /// <summary>How many sinks a stream may have.</summary>
    public const int MaxSinks = 16;

    private const int MaxJoins = 15;
    private const int MaxColumns = 300;

    // The names under which the engine offers what is not in the events.
    public static readonly string[] Reserved = ["enqueued_time", "sequence_number", "window_start", "window_end"];

    // Computed, as the fields below read it while they are made, perhaps before this class.
    private static string[] Types =>
        ["BOOLEAN", "BIGINT", "DOUBLE", "DECIMAL", "VARCHAR", "TIMESTAMP", "DATE", "JSON", "VARCHAR[]", "BIGINT[]", "STRUCT(a BIGINT)"];

    private static readonly Fields Own = new(new SpecTable());

    /// <summary>The fields of a stream's spec.</summary>
    /// <param name="sinks">The fields of its sinks.</param>
    public static SpecTable TableOf(SpecTable sinks)
    {
        var table = SpecTable.OfDocument("A stream: a continuous query over the events of a hub.");
        _ = new Fields(table);
        DefinedBy.Declare(table);
        table.Sections("sinks", sinks, "The destinations for results.", MaxSinks);
        return table;
    }

    /// <summary>Reads the name that a spec may repeat.</summary>
    public static string? ReadName(SpecReader reader) => reader.Read(Own.Name);

    /// <summary>Reads a spec.</summary>
    /// <param name="reader">The document.</param>
    /// <param name="hubs">The hubs that the app listens to; null where it can read any.</param>
    /// <returns>The spec; where the reader has faults, with gaps that nobody may rely on.</returns>
    public static StreamSpec Read(SpecReader reader, IReadOnlyCollection<string>? hubs)
    {
        var events = ReadEvents(reader, Own.Events, hubs);
        var names = events.Columns.Select(c => c.Name).Concat(events.Properties.Select(p => p.Key)).ToList();
        var partitionKey = reader.Read(Own.PartitionKey);
        CheckColumns(reader, "partitionKey", partitionKey, names);
        var joins = ReadJoins(reader, hubs);
        var tables = ReadTables(reader);
        foreach (var joined in joins.Where(j => tables.Any(t => t.Key.Equals(j.Name, StringComparison.OrdinalIgnoreCase))))
            reader.Fault("join", $"'{joined.Name}' is also a name in 'tables'. Rename one of them.");
        var rules = Own.Rules.Read(reader, names);
        // A table is the sum of all its changes.
        var changesRows = joins.Select(j => j.Events).Append(events with { Rules = rules })
            .Any(source => source.Format.IsDebezium || source.Rules.PrimaryKey.Count > 0);
        return new StreamSpec(
            events.Hub, events.Format, events.Columns, events.EventTime, partitionKey,
            tables,
            reader.Read(Own.Query) ?? "",
            ScoreSpec.Read(reader.Read(Own.Score), isStream: true),
            ReadStart(reader, Own.From, isEarliestByDefault: changesRows),
            ReadWatermark(reader),
            ReadLate(reader),
            ReadDeduplicate(reader, names),
            Own.State.Read(reader))
        {
            TimeExpression = events.TimeExpression,
            Properties = events.Properties,
            PropertyTypes = events.PropertyTypes,
            Registry = events.Registry,
            Pseudonyms = events.Pseudonyms,
            DefinedBy = DefinedBy.Read(reader),
            Joins = joins,
            Latency = reader.Read(Own.Latency),
            Rules = rules,
        };
    }

    /// <summary>Reads where a stream begins again.</summary>
    public static StreamStart ReadRestart(SpecReader reader) => ReadStart(reader, new StartField(new SpecTable(), "to", "Where to restart: earliest, now, a time, or sequence numbers by partition.", required: true));

    private static EventsSpec ReadEvents(SpecReader reader, EventFields fields, IReadOnlyCollection<string>? hubs)
    {
        var (hub, registry) = fields.Source.Read(reader, hubs);
        var format = ReadFormat(reader, fields);
        var columns = ReadColumns(reader, fields, format, isView: ViewHub.Is(hub));
        var properties = fields.Properties.Read(reader, [.. Reserved, EventTimes.Column, .. columns.Select(c => c.Name)]);
        var (eventTime, timeExpression) = ReadEventTime(reader, fields, [.. columns, .. properties.Select(p => p.ToColumn())]);
        return new EventsSpec(
            hub, format, columns, eventTime, timeExpression, [.. properties.Select(p => KeyValuePair.Create(p.Name, p.Property))])
        {
            Pseudonyms = EventPseudonyms.Check(reader, reader.Read(fields.Pseudonyms), columns),
            PropertyTypes = properties.DistinctBy(p => p.Name).ToDictionary(p => p.Name, p => p.Type),
            Registry = registry is null ? null : registry with { Columns = ColumnTree.Of(columns, format.IsDebezium) },
        };
    }

    private static List<JoinedEvents> ReadJoins(SpecReader reader, IReadOnlyCollection<string>? hubs)
    {
        if (reader.Read(Own.Join) is not { } section)
            return [];
        if (section.Names.Count is 0 or > MaxJoins)
            reader.Fault("join", $"Must have 1 to {MaxJoins} sources; got {section.Names.Count}.");
        var joins = new List<JoinedEvents>();
        foreach (var name in section.Names.Take(MaxJoins))
        {
            if (name.Length > 100 || name.Any(char.IsControl) || name.Equals(StreamSource.Table, StringComparison.OrdinalIgnoreCase))
                section.Fault(name, $"A table name must be 1 to 100 characters without control characters, and must not be '{StreamSource.Table}'.");
            if (section.Read(Fields.JoinedHub, name) is not { } entry)
                continue;
            if (joins.Exists(other => other.Name.Equals(name, StringComparison.OrdinalIgnoreCase)))
                section.Fault(name, $"'{name}' is listed twice; SQL names are case-insensitive.");
            var events = ReadEvents(entry, Fields.JoinedEvents, hubs);
            List<string> names = [.. events.Columns.Select(c => c.Name), .. events.Properties.Select(p => p.Key)];
            joins.Add(new JoinedEvents(name, events with { Rules = Fields.JoinedRules.Read(entry, names) }));
            entry.End();
        }
        section.End();
        return joins;
    }

    private static StreamStart ReadStart(SpecReader reader, StartField field, bool isEarliestByDefault = false)
    {
        var name = field.Word.Name;
        if (!reader.IsObject(name))
        {
            var text = reader.Read(field.Word) ?? (isEarliestByDefault ? "earliest" : "now");
            if (text == "now")
                return new StreamStart();
            if (text == "earliest")
                return new StreamStart(Earliest: true);
            if (DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, out var time))
                return new StreamStart(Time: time);
            reader.Fault(name, $"Must be \"earliest\", \"now\", a time such as \"2026-01-31T12:00:00Z\", or an object of starting sequence numbers by partition; got '{text}'.");
            return new StreamStart();
        }
        var after = new Dictionary<int, long>();
        var section = reader.Read(field.Partitions)!;
        foreach (var partition in section.Names)
        {
            var sequence = section.Read(StartField.Sequence, partition);
            if (!int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number > 1023)
                section.Fault(partition, $"'{partition}' is not a partition number.");
            else if (sequence is { } first)
                after[number] = first - 1;
        }
        return new StreamStart(After: after);
    }

    private static StreamFormat ReadFormat(SpecReader reader, EventFields fields)
    {
        if (!reader.IsObject("format"))
        {
            return StreamFormat.Named(reader.Read(fields.Format));
        }
        var section = reader.Read(fields.FormatOptions)!;
        var csv = section.Read(EventFields.Csv);
        if (csv is null)
            section.Fault(null, "Must be \"json\", \"csv\", \"debezium\" or { \"csv\": { … } }.");
        var delimiter = csv?.Read(EventFields.Delimiter) ?? ",";
        if (delimiter[0] is '"' or '\n' or '\r' || !char.IsAscii(delimiter[0]))
            csv?.Fault("delimiter", "Must be one ASCII character other than a quote or line break.");
        var header = csv?.Read(EventFields.Header) ?? false;
        csv?.End();
        section.End();
        return new StreamFormat(delimiter[0], header);
    }

    private static List<StreamColumn> ReadColumns(SpecReader reader, EventFields own, StreamFormat format, bool isView)
    {
        var columns = new List<StreamColumn>();
        var section = reader.Read(own.Columns);
        if (section is null)
            return columns;
        if (section.Names.Count == 0)
            reader.Fault("columns", "Specify the names and types of the events' columns.");
        if (section.Names.Count > MaxColumns)
            reader.Fault("columns", $"Must have at most {MaxColumns} entries; got {section.Names.Count}.");
        foreach (var name in section.Names.Take(MaxColumns))
        {
            var fields = section.IsObject(name) ? section.Read(EventFields.Column, name) : null;
            var type = fields is null ? section.Read(EventFields.ColumnType, name) : fields.Read(EventFields.TypeOfColumn);
            var path = fields?.Read(EventFields.PathOfColumn);
            fields?.End();
            if (name.Length > 100 || name.Any(char.IsControl))
                section.Fault(name, "A column name must be 1 to 100 characters without control characters.");
            if (Reserved.Contains(name, StringComparer.OrdinalIgnoreCase) && !(isView && name is "window_start" or "window_end"))
                section.Fault(name, $"'{name}' is a built-in column of every stream. Rename the column, and set 'path' to its field.");
            if (columns.Exists(c => c.Name.Equals(name, StringComparison.OrdinalIgnoreCase)))
                section.Fault(name, $"'{name}' is listed twice; SQL names are case-insensitive.");
            var normal = type is null ? null : EventColumnSchema.Read(name, type)?.SqlType;
            if (type is not null && normal is null)
            {
                var hint = NearestName.Hint(type.ToUpperInvariant(), Types);
                (fields ?? section).Fault(fields is null ? name : "type",
                    $"'{type}' is not a column type. Use {string.Join(", ", Types)} (DECIMAL(p,s) with p up to 38).{hint}");
            }
            if (normal == "JSON" && format.IsDebezium)
                section.Fault(name, "Debezium sends JSON as a string. Make the column VARCHAR, which the JSON functions accept.");
            var steps = path is null ? [name] : format.IsCsv ? [path] : ReadPath(path);
            if (steps is null)
                fields!.Fault("path", $"'{path}' is not a path such as $.order.size or $['order no'].size (at most 16 levels).");
            columns.Add(new StreamColumn(name, normal ?? "VARCHAR", steps ?? [name]));
        }
        return columns;
    }

    private static List<string>? ReadPath(string path)
    {
        var steps = new List<string>();
        if (path[0] != '$')
            return null;
        for (var at = 1; at < path.Length;)
        {
            int end;
            if (path[at] == '.')
            {
                end = path.AsSpan(at + 1).IndexOfAny('.', '[') is var next and >= 0 ? at + 1 + next : path.Length;
                steps.Add(path[(at + 1)..end]);
            }
            else if (path.AsSpan(at).StartsWith("['", StringComparison.Ordinal) && path.IndexOf("']", at + 2, StringComparison.Ordinal) is var close and >= 0)
            {
                steps.Add(path[(at + 2)..close]);
                end = close + 2;
            }
            else
            {
                return null;
            }
            at = end;
        }
        return steps.Count is >= 1 and <= 16 && steps.TrueForAll(s => s.Length > 0) ? steps : null;
    }

    private static (string? Column, string? Expression) ReadEventTime(SpecReader reader, EventFields fields, List<StreamColumn> columns)
    {
        var section = reader.Read(fields.EventTime);
        var (time, format) = (section?.Read(EventFields.TimeOfEvent), section?.Read(EventFields.FormatOfTime));
        section?.End();
        if (time is null)
            return (null, null);
        var column = columns.Find(c => c.Name.Equals(time, StringComparison.OrdinalIgnoreCase));
        if (format is null && (column is not null || time.All(c => char.IsLetterOrDigit(c) || c == '_')))
        {
            CheckEventTime(reader, time, column, columns);
            return (time, null);
        }
        if (columns.Exists(c => c.Name.Equals(EventTimes.Column, StringComparison.OrdinalIgnoreCase)))
            reader.Fault("eventTime", $"The expression's value becomes the column '{EventTimes.Column}', which already exists.");
        var value = column is null ? $"({time}\n)" : SqlText.Name(column.Name);
        return (EventTimes.Column, format is null ? time : $"strptime({value}, {SqlText.Literal(format)})");
    }

    private static void CheckEventTime(SpecReader reader, string eventTime, StreamColumn? column, List<StreamColumn> columns)
    {
        if (column is null)
            reader.Fault("eventTime", $"There is no column '{eventTime}'.{NearestName.Hint(eventTime, columns.Select(c => c.Name))}");
        else if (column.Type != "TIMESTAMP")
            reader.Fault("eventTime", $"Column '{eventTime}' is {column.Type}; the event time must be a TIMESTAMP.");
    }

    private static void CheckColumns(SpecReader reader, string field, IReadOnlyList<string> named, List<string> columns)
    {
        foreach (var name in named.Where(n => !columns.Contains(n, StringComparer.OrdinalIgnoreCase)))
            reader.Fault(field, $"There is no column '{name}'.{NearestName.Hint(name, columns)}");
    }

    private static IReadOnlyList<KeyValuePair<string, string>> ReadTables(SpecReader reader)
    {
        var tables = reader.Read(Own.Tables);
        foreach (var (table, dataset) in tables)
            CheckDataset(reader, "tables", dataset);
        if (tables.GroupBy(t => t.Key, StringComparer.OrdinalIgnoreCase).FirstOrDefault(g => g.Count() > 1) is { } twice)
            reader.Fault("tables", $"'{twice.Key}' is listed twice; SQL names are case-insensitive.");
        return tables;
    }

    private static WatermarkSpec ReadWatermark(SpecReader reader)
    {
        if (reader.Read(Own.Watermark) is not { } section)
            return WatermarkSpec.Default;
        var spec = new WatermarkSpec(section.Read(Fields.Delay), section.Read(Fields.Idle), section.Read(Fields.MaxAhead));
        section.End();
        return spec;
    }

    private static LateSpec ReadLate(SpecReader reader)
    {
        if (reader.Read(Own.Late) is not { } section)
            return LateSpec.Default;
        var allowed = section.Read(Fields.Allowed);
        var then = section.Read(Fields.Then);
        var dataset = section.Read(Fields.LateDataset);
        if (dataset is not null)
            CheckDataset(section, "dataset", dataset);
        if (then == "side-output" && dataset is null)
            section.Fault("dataset", "A side output needs a dataset for the late events.");
        else if (then != "side-output" && dataset is not null)
            section.Fault("dataset", "Late events go to a dataset only if 'then' is \"side-output\".");
        section.End();
        return new LateSpec(allowed, then == "side-output" ? dataset : null) { Drops = then == "drop" };
    }

    private static DeduplicateSpec? ReadDeduplicate(SpecReader reader, List<string> columns)
    {
        if (reader.Read(Own.Deduplicate) is not { } section)
            return null;
        var by = section.Read(Fields.By);
        if (by.Count == 0)
            section.Fault("by", "Specify the columns that identify an event.");
        CheckColumns(section, "by", by, columns);
        var within = section.Read(Fields.Within) ?? TimeSpan.MaxValue;
        section.End();
        return new DeduplicateSpec(by, within);
    }

    private static void CheckDataset(SpecReader reader, string field, string dataset)
    {
        try
        {
            ObjectName.CheckSegment(dataset);
        }
        catch (InvalidObjectNameException e)
        {
            reader.Fault(field, e.Message);
        }
    }

    // What is said of the events of a hub.
    private sealed class EventFields(SpecTable table)
    {
        private const string FormatAbout = "The event format.";

        private static readonly string TypeAbout = $"The column's type: {string.Join(", ", Types)} (DECIMAL(p,s) with p up to 38).";

        private static readonly SpecTable CsvTable = new();
        public static readonly SpecField<string?> Delimiter = CsvTable.Text("delimiter", "The delimiter: one ASCII character, a comma by default.", maxLength: 1);
        public static readonly SpecField<bool> Header = CsvTable.Flag("header", false, "Whether the first line of an event is a header row.");
        private static readonly SpecTable FormatTable = new();
        public static readonly SpecField<SpecReader?> Csv = FormatTable.Section("csv", CsvTable, "Delimited text (CSV).");

        private static readonly SpecTable ColumnTable = new();
        public static readonly SpecField<string?> TypeOfColumn = ColumnTable.Text("type", TypeAbout, required: true,
            maxLength: NestedTypes.MaxLength);
        public static readonly SpecField<string?> PathOfColumn = ColumnTable.Text("path", "The value's path in the event, such as $.order.size; for CSV, the column header.", maxLength: 500);
        private static readonly SpecTable ColumnsTable = new();
        private static readonly SpecTable AnyColumn = ColumnsTable.OfAnyName();
        public static readonly SpecField<string?> ColumnType = AnyColumn.Text("column", TypeAbout, maxLength: NestedTypes.MaxLength);
        public static readonly SpecField<SpecReader?> Column = AnyColumn.Section("column", ColumnTable);

        private static readonly SpecTable EventTimeTable = new();
        public static readonly SpecField<string?> TimeOfEvent = EventTimeTable.Text("column", "The column, or an expression.", required: true);
        public static readonly SpecField<string?> FormatOfTime = EventTimeTable.Text("format", "The time format, as in strptime: %d.%m.%Y %H:%M:%S.", maxLength: 100);

        public SourceFields Source { get; } = new(table);

        public SpecField<string> Format { get; } = table.Choice("format", ["json", "csv", "debezium"], "json", FormatAbout);

        public SpecField<SpecReader?> FormatOptions { get; } = table.Section("format", FormatTable, FormatAbout);

        public SpecField<SpecReader?> Columns { get; } = table.Section("columns", ColumnsTable,
            "The event columns: maps each name to a type, or to a type and a path. Default with a registry: the fields of the schema.");

        public PropertyFields Properties { get; } = new(table);

        public SpecField<IReadOnlyList<string>> Pseudonyms { get; } = table.Texts("pseudonyms",
            "Event columns that are pseudonymised before any other processing.", maxCount: 50);

        public SpecField<SpecReader?> EventTime { get; } = table.Section("eventTime", EventTimeTable,
            "The event time column, or an expression whose value becomes the column event_time. Default: enqueued_time, when the hub received the event.", shorthand: "column");
    }

    private sealed class Fields(SpecTable table)
    {
        private static readonly SpecTable JoinTable = new();
        private static readonly SpecTable JoinedTable = new();
        public static readonly EventFields JoinedEvents = new(JoinedTable);
        public static readonly RuleFields JoinedRules = new(JoinedTable, isJoined: true);
        public static readonly SpecField<SpecReader?> JoinedHub = JoinTable.OfAnyName().Section("hub", JoinedTable);

        private static readonly SpecTable WatermarkTable = new();
        public static readonly SpecField<TimeSpan> Delay = WatermarkTable.Time("delay", TimeSpan.Zero, TimeSpan.FromDays(7), WatermarkSpec.Default.Delay, "Maximum out-of-orderness.");
        public static readonly SpecField<TimeSpan> Idle = WatermarkTable.Time("idle", TimeSpan.FromSeconds(1), TimeSpan.FromDays(7), WatermarkSpec.Default.Idle,
            "Idle timeout after which a partition without events no longer holds back the watermark.");
        public static readonly SpecField<TimeSpan> MaxAhead = WatermarkTable.Time("maxAhead", TimeSpan.FromSeconds(1), TimeSpan.FromDays(36_500), WatermarkSpec.Default.MaxAhead,
            "How far an event's time may be ahead of the time the hub received it.");

        private static readonly SpecTable LateTable = new();
        public static readonly SpecField<TimeSpan> Allowed = LateTable.Time("allowed", TimeSpan.Zero, TimeSpan.FromDays(30), TimeSpan.Zero,
            "Allowed lateness: how long after its end a window accepts late events and is emitted again.");
        public static readonly SpecField<string> Then = LateTable.Choice("then", ["correct", "drop", "side-output"], "correct",
            "What to do with later events. If they cannot correct the result, they are stored as dead letters, and FLUSH fails.");
        public static readonly SpecField<string?> LateDataset = LateTable.Text("dataset", "The side output dataset.", maxLength: 200);

        private static readonly SpecTable DeduplicateTable = new();
        public static readonly SpecField<IReadOnlyList<string>> By = DeduplicateTable.Texts("by", "The columns that identify an event.", maxCount: 16);
        public static readonly SpecField<TimeSpan?> Within = DeduplicateTable.Time("within", TimeSpan.FromMilliseconds(1),
            TimeSpan.FromDays(30), "The deduplication window, in event time. Default: keys are never forgotten.");

        public SpecField<string?> Name { get; } = table.Text("name", "The stream's name, as in its URL.", maxLength: 200);

        public EventFields Events { get; } = new(table);

        public RuleFields Rules { get; } = new(table);

        public SpecField<IReadOnlyList<string>> PartitionKey { get; } = table.Texts("partitionKey",
            "The columns that senders use as the partition key; groups that include them need no shuffle.", maxCount: 16);

        public SpecField<SpecReader?> Join { get; } = table.Section("join", JoinTable,
            "Further sources: maps their names in the query to the same fields that describe the stream's own events.");

        public SpecField<IReadOnlyList<KeyValuePair<string, string>>> Tables { get; } = table.TextMap("tables",
            "Reference datasets to join: maps table names in the query to datasets. They are reloaded when they change.", maxCount: 20);

        public SpecField<string?> Query { get; } = table.Lines("query",
            "One SELECT over the hub's events: per-event rows, or aggregates with tumble, hop, cumulate, sliding or session in GROUP BY.", required: true);

        public SpecField<SpecReader?> Score { get; } = ScoreSpec.Declare(table, "A model that scores each row before it goes to the sinks.");

        public StartField From { get; } = new(table, "from", "Where to start: earliest, now, a time, or sequence numbers by partition. "
            + "Default: earliest with a primary key or the format debezium, and otherwise now.", required: false);

        public SpecField<SpecReader?> Watermark { get; } = table.Section("watermark", WatermarkTable, "How the watermark advances.");

        public SpecField<SpecReader?> Late { get; } = table.Section("late", LateTable, "Handling of late events.");

        public SpecField<SpecReader?> Deduplicate { get; } = table.Section("deduplicate", DeduplicateTable, "How to detect duplicate events.");

        public StateFields State { get; } = new(table);

        public SpecField<TimeSpan?> Latency { get; } = table.Time("latency", TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(8),
            "How often a live view publishes its changes while it is followed. A longer time makes fewer writes.");
    }

    // A place in the hub: a word or time, or a sequence number for each partition.
    private sealed class StartField(SpecTable table, string name, string about, bool required)
    {
        private static readonly SpecTable PartitionTable = new();
        public static readonly SpecField<long?> Sequence = PartitionTable.OfAnyName().Integer("partition", 0, long.MaxValue, "The partition's first sequence number.");

        public SpecField<string?> Word { get; } = table.Text(name, about, required);

        public SpecField<SpecReader?> Partitions { get; } = table.Section(name, PartitionTable, about);
    }
}
