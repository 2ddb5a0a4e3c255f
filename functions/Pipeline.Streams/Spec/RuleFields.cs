using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>The spec fields <c>primaryKey</c>, <c>emptyWindows</c>, <c>keepStaleRows</c> and <c>allowDataLoss</c>.</summary>
internal sealed class RuleFields(SpecTable table, bool isJoined = false)
{
    private readonly SpecField<IReadOnlyList<string>> _primaryKey = table.Texts(
        "primaryKey", "The columns that identify a row. An event replaces the row with its key, and a tombstone deletes it.", maxCount: 16);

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
            EmptyWindows = _emptyWindows is not null && reader.Read(_emptyWindows),
            AllowsDataLoss = _allowDataLoss is not null && reader.Read(_allowDataLoss),
            KeepsStaleRows = _keepStaleRows is not null && reader.Read(_keepStaleRows),
        };
    }
}
