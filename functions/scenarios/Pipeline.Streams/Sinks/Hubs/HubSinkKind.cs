namespace Pipeline.Streams;

/// <summary><c>{ "hub": "bars", "key": "symbol" }</c>: sends rows to another event hub.</summary>
internal sealed class HubSinkKind(HubSenders senders) : IStreamSinkKind
{
    private static readonly SinkFields Own = new(new SpecTable(), required: true);

    public string Field => "hub";

    public SpecTable Fields => Own.Table;

    public IStreamSink? Read(SpecReader reader, StreamSinkContext context)
    {
        var (hub, key, idField, setting) = (reader.Read(Own.Hub), reader.Read(Own.Key), reader.Read(Own.IdField), reader.Read(Own.ConnectionSetting));
        var revisionField = reader.Read(Own.RevisionField);
        var sound = hub is not null;
        if (setting is null && hub is not null && hub.Equals(context.Hub, StringComparison.OrdinalIgnoreCase))
            Fault(Field, "The stream reads this hub, so its results would loop back as events forever. Use another hub.");
        if (setting is not null && senders.Fault(setting) is { } fault)
            Fault("connectionSetting", fault);
        sound &= CheckColumns(reader, context, key, idField, revisionField);
        var leavesBy = setting is null ? null : $"the hub {hub} of {setting}";
        return sound ? new HubSink(hub!, key, (idField, revisionField), senders.Of(setting)) { LeavesBy = leavesBy } : null;

        void Fault(string field, string detail)
        {
            reader.Fault(field, detail);
            sound = false;
        }
    }

    /// <summary>Whether the key and the added fields of a sink that sends events fit the query's result.</summary>
    internal static bool CheckColumns(SpecReader reader, StreamSinkContext context, string? key, string? idField, string? revisionField)
    {
        var sound = true;
        if (context.Result is { } result)
        {
            if (key is not null && !result.Any(c => c.Name.Equals(key, StringComparison.OrdinalIgnoreCase)))
                Fault("key", $"The query's result has no column '{key}'.{NearestName.Hint(key, result.Select(c => c.Name))}");
            if (idField is not null && result.Any(c => c.Name.Equals(idField, StringComparison.OrdinalIgnoreCase)))
                Fault("idField", $"The query's result already has a column '{idField}'. Choose another name.");
            if (revisionField is not null && (revisionField == idField || result.Any(c => c.Name.Equals(revisionField, StringComparison.OrdinalIgnoreCase))))
                Fault("revisionField", $"The event already has a field '{revisionField}'. Choose another name.");
        }

        return sound;

        void Fault(string field, string detail)
        {
            reader.Fault(field, detail);
            sound = false;
        }
    }

    /// <summary>The fields, in a table of their own or of a sink that sends events as well.</summary>
    internal sealed class SinkFields(SpecTable table, bool required)
    {
        public SpecTable Table => table;

        public SpecField<string?> Hub { get; } = table.Text("hub", "An event hub to send the rows to, as events.", required, maxLength: 256);

        public SpecField<string?> Key { get; } = table.Text("key", "The column to use as the partition key.", maxLength: 200);

        public SpecField<string?> IdField { get; } = table.Text("idField", "The event field in which to put an id; a resent row has the same id.", maxLength: 200);

        public SpecField<string?> RevisionField { get; } = table.Text("revisionField", "The event field in which to put the window's revision; a higher revision replaces earlier rows.", maxLength: 200);

        public SpecField<string?> ConnectionSetting { get; } = table.Text("connectionSetting", "The app setting with the connection to another namespace.", maxLength: 200);
    }
}
