using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>The spec fields that become <see cref="StreamRules"/>.</summary>
internal sealed class RuleFields(SpecTable table, bool isJoined = false)
{
    private static readonly SpecTable s_process = new();
    private static readonly SpecField<string?> s_function = s_process.Text("function", "Its name in the app.", required: true);
    private static readonly SpecField<IReadOnlyList<string>> s_key = s_process.Texts("key", "The source's key columns.", maxCount: 16);

    private readonly SpecField<SpecReader?>? _process = isJoined ? null : table.Section(
        "process", s_process, "A C# class that takes the query's rows by key, in event time, with state and timers.");

    private readonly SpecField<IReadOnlyList<string>> _primaryKey = table.Texts(
        "primaryKey", "The columns that identify a row. An event replaces the row with its key, and a tombstone deletes it.", maxCount: 16);

    private readonly SpecField<bool> _appendOnly = table.Flag(
        "appendOnly", false, "Whether the 'view' only gains rows. If it loses any, the stream reads all of it again.");

    private readonly SpecField<bool>? _emptyWindows = isJoined ? null : table.Flag(
        "emptyWindows", false, "Whether windows without events are emitted too. The query must group by the window alone.");

    private readonly SpecField<bool>? _keepStaleRows = isJoined ? null : table.Flag(
        "keepStaleRows", false, "Allows updates and rewinds that may leave rows of an earlier query in a sink with a key.");

    private readonly SpecField<bool>? _allowDataLoss = isJoined ? null : table.Flag(
        "allowDataLoss", false, "Allows updates and rewinds that compute the state again although the hub has deleted some of its events.");

    /// <summary>Reads the fields.</summary>
    public StreamRules Read(SpecReader reader, IReadOnlyList<string> columns)
    {
        var key = reader.Read(_primaryKey);
        foreach (var name in key.Where(name => !columns.Contains(name, StringComparer.OrdinalIgnoreCase)))
            reader.Fault("primaryKey", $"There is no column '{name}'.{NearestName.Hint(name, columns)}");
        return new StreamRules
        {
            PrimaryKey = key,
            Process = ReadProcess(reader),
            Changelog = reader.Has("view") && !reader.Read(_appendOnly) ? ChangelogKind.Declared : ChangelogKind.None,
            EmptyWindows = _emptyWindows is not null && reader.Read(_emptyWindows),
            AllowsDataLoss = _allowDataLoss is not null && reader.Read(_allowDataLoss),
            KeepsStaleRows = _keepStaleRows is not null && reader.Read(_keepStaleRows),
        };
    }

    private ProcessCall? ReadProcess(SpecReader reader)
    {
        if (_process is null || reader.Read(_process) is not { } section) return null;
        var call = new ProcessCall(section.Read(s_function) ?? "", [.. section.Read(s_key).Distinct(StringComparer.OrdinalIgnoreCase)]);
        if (call.Key.Count == 0) section.Fault("key", "Specify the columns whose values have a state each.");
        section.End();
        return call;
    }
}
